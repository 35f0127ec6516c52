#include "actors/api/access/auth.hpp"

#include "actors/api/access/owner_token.hpp"
#include "actors/api/access/signed_link.hpp"
#include "actors/api/http/client_address.hpp"
#include "actors/runtime/clock.hpp"
#include "crypto/digest.hpp"
#include "crypto/random.hpp"
#include "objects/access/password_hash.hpp"
#include "objects/model/model.hpp"
#include "store/cluster_records.hpp"
#include "store/derived/outline.hpp"
#include "util/hex.hpp"
#include "util/ip_text.hpp"
#include "util/log_line.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/this_coro.hpp>

#include <algorithm>
#include <limits>

namespace holdfast::api {

namespace {

constexpr std::size_t most_waiting = 64;
constexpr std::size_t key_size = 32;

/// These requests show the state of this node, or open a session for that. A token is checked again at each use.
bool asks_for_status(const net::http_head& head) {
  constexpr std::string_view consensus = "/api/v3/system/consensus/";
  constexpr std::array reports{"id", "leader", "active", "peers", "state", "fullstate", "health", "files", "verify"};
  constexpr std::array others{"/api/v3/info", "/metrics", "/api/v3/system/standby", "/api/v3/system/vip",
                              "/api/v3/system/actors", "/api/v3/system/actors/inspection", "/api/v3/system/console"};
  const std::string_view path = head.path;
  return head.method == net::http_method::get &&
         (std::ranges::count(others, path) > 0 || (path.starts_with("/api/v3/users/") && path.ends_with("/token")) ||
          (path.starts_with(consensus) && std::ranges::count(reports, path.substr(consensus.size())) > 0));
}

/// What makes one checked password: user, password and the very hash it matched.
std::string verified_text(const basic_credential& given, const std::string& hash) {
  std::string text = given.user;
  text += '\0';
  text += given.password;
  text += '\0';
  text += hash;
  return text;
}

} // namespace

api_auth::api_auth(first_loop_services& shared, bool remote_default_password)
    : shared_(shared), remote_default_password_(remote_default_password), cache_key_(net::random_bytes(key_size)),
      gate_([this] { return shared_.now().ms; }, 1) {
  // No password has this hash. Checking one against it takes as long as for a known user, so the time does
  // not tell which names exist.
  decoy_hash_ =
      "16384$8$1$" + msg::to_hex(net::random_bytes(16)) + "$" + msg::to_hex(net::random_bytes(key_size));
}

api_auth::~api_auth() {
  worker_.join();
}

const api_auth::entry* api_auth::known(const net::http_head& head) {
  const auto header = head.header("authorization");
  if (header.empty() || shared_.held() || shared_.changes.ended()) // a revocation would go unnoticed
    return nullptr;
  const auto key = cache_key_.sign(header);
  const auto* found = identities_.use(key);
  if (!found)
    found = large_identities_.use(key);
  if (found && found->local_only && !net::is_loopback(net::without_port(client_of(head))))
    return nullptr;
  return found && found->expires_ms > shared_.now().ms ? found : nullptr;
}

identity_ptr api_auth::cached(const net::http_head& head) {
  const auto* found = known(head);
  if (!found)
    return nullptr;
  ++counters_.hits;
  return found->who;
}

void api_auth::forget() {
  identities_.clear();
  large_identities_.clear();
  ++shared_.rights_changes;
}

namespace {

/// A machine's tokens end with the machine and with its secret. Its other changes are frequent and change no
/// right.
bool ends_agent_tokens(const msg::change& one) {
  if (one.prefix != installed_model().agents.kind || one.what == msg::change::action::create)
    return false;
  if (one.what == msg::change::action::remove)
    return true;
  return !one.original || !one.object ||
         msg::field_text(*one.original, "Secret") != msg::field_text(*one.object, "Secret");
}

/// Other secrets change every day and open nothing here (store/cluster_records.hpp). These two are also written
/// anew, with equal contents, when the log's secrets get another key: then streams end once too often.
bool signs_tokens(const msg::change& one) {
  return one.prefix == secrets_prefix &&
         (one.key == msg::base_token_secret || one.key == msg::system_grantor_secret);
}

void note_change(rights_change& out, const msg::change& one, bool agents) {
  if (one.prefix == users_prefix || one.prefix == passwords_prefix)
    out.names.push_back(one.key);
  else if (agents && ends_agent_tokens(one))
    out.names.push_back(std::string(installed_model().agents.name_prefix) + one.key);
  else if (one.prefix == secrets_prefix && one.key == msg::token_key)
    out.names.emplace_back(net::cluster_holder);
  if (const auto& model = installed_model().agents;
      model.changed_grants && one.original && (agents || one.prefix != model.kind))
    for (auto& grant : model.changed_grants(one))
      out.grants.push_back(std::move(grant));
  out.by_roles = out.by_roles || one.prefix == "roles";
  out.everybody = out.everybody || signs_tokens(one) || one.prefix == "tenants";
}

} // namespace

bool rights_change::touches(const identity& who) const {
  const auto* holder = grants.empty() ? nullptr : dynamic_cast<const user_identity*>(&who);
  return everybody || (by_roles && !who.superuser()) ||
         (holder && std::ranges::find_first_of(grants, holder->grants()) != grants.end()) ||
         std::find(names.begin(), names.end(), who.name()) != names.end();
}

rights_change rights_changed(const std::vector<msg::change>& batch, bool agents) {
  rights_change out;
  for (const auto& one : batch)
    note_change(out, one, agents);
  return out;
}

bool changes_rights(const msg::mutation& put, const msg::object_view& before) {
  msg::change made{msg::change::action::update, put.prefix, put.key, {}, {}, nullptr, nullptr};
  const auto& agents = installed_model().agents;
  if (put.prefix == agents.kind || put.prefix == agents.owned_kind) { // nothing else is judged by its content
    made.original = before.get(put.prefix, put.key);
    made.object = msg::outlined_record(put.json.value(), {}, made.original.get());
  }
  rights_change out;
  note_change(out, made, true);
  return !out.none();
}

rights_change api_auth::on_changes(const std::vector<msg::change>& batch) {
  auto changed = rights_changed(batch, agents_known_);
  if (!agents_known_ &&
      std::ranges::any_of(batch, [](const auto& one) { return one.prefix == installed_model().agents.kind; }))
    ++uncounted_batches_;
  if (!changed.none())
    forget();
  return changed;
}

void api_auth::remember(std::string_view header, entry made) {
  // A machine's token stays below both bounds; such an identity takes about 3 KiB.
  constexpr std::size_t few_names = 64;
  constexpr std::size_t short_header = 1024;
  const bool small = made.who->names_held() <= few_names && header.size() <= short_header;
  (small ? identities_ : large_identities_).put(cache_key_.sign(header), std::move(made));
}

bool api_auth::is_local_only(const basic_credential& login) const {
  return !remote_default_password_ && login.user == default_user && login.password == default_password;
}

bool api_auth::refuses_default_password(const net::http_head& head, const basic_credential& login) const {
  return is_local_only(login) && !net::is_loopback(net::without_port(client_of(head)));
}

boost::asio::awaitable<identity_ptr> api_auth::authenticate(const net::http_head& head, bool token_in_query) {
  ++counters_.misses;
  const auto header = head.header("authorization");
  std::optional<credential> given;
  if (!header.empty()) {
    given = parse_authorization(header);
    if (!given)
      throw api_error(access_denied());
  } else if (const auto signature = link_signature(head)) {
    given = bearer_credential{std::string(*signature)};
  } else if (token_in_query) {
    auto value = head.query_value("token");
    if (!value)
      value = head.query_value("Token");
    if (value)
      given = parse_query_token(*value);
  }
  if (!given)
    throw api_error(credentials_missing());
  if (const auto* presented = std::get_if<bearer_credential>(&*given)) {
    // Never cached, because the cache ignores the client's address.
    if (auto owner = owner_identity(head, presented->token, shared_.instance))
      co_return owner;
  }
  const auto* login = std::get_if<basic_credential>(&*given);
  if (login != nullptr && refuses_default_password(head, *login)) {
    ++counters_.refused;
    auto error = access_denied();
    error.messages.emplace_back("The default password is not accepted over the network. To set another one, "
                                "run as root on a member: holdfast users password rocketskates");
    throw api_error(error);
  }
  const auto how = co_await shared_.node.await_decision(asks_for_status(head) ? serving::need::status : serving::need::accounts);
  if (how == serving::decision::wait)
    throw api_error(still_starting(head));
  // Rights may change while this coroutine waits. An identity made from an older view is used once and not
  // kept.
  const std::uint64_t changes = shared_.rights_changes;
  const auto uncounted = uncounted_batches_;
  const bool caught_up = shared_.node.store->phase() == msg::store_phase::ready;
  entry made;
  identity_ptr who;
  if (login != nullptr)
    who = co_await basic(head, *login, made);
  else
    who = co_await bearer(head, std::get<bearer_credential>(*given), made);
  made.who = who;
  made.local_only = login != nullptr && is_local_only(*login);
  if (who->name().starts_with(installed_model().agents.name_prefix)) {
    agents_known_ = true;
    if (uncounted != uncounted_batches_) // it may have been of this machine
      ++shared_.rights_changes;
  }
  if (!header.empty() && caught_up && changes == shared_.rights_changes)
    remember(header, std::move(made));
  co_return who;
}

boost::asio::awaitable<msg::view_ptr> api_auth::local_view(const net::http_head& head) {
  auto result = co_await shared_.store.read(msg::consistency::local);
  if (!result.view) {
    auto refusal = unavailable(head.method_name, "Not serving: " + result.reason);
    refusal.cause = result.diverged ? "state-differs" : "";
    throw api_error(refusal);
  }
  co_return std::move(result.view);
}

boost::asio::awaitable<identity_ptr> api_auth::basic(const net::http_head& head,
                                                     const basic_credential& given, entry& made) {
  const auto view = co_await local_view(head);
  // No user at all: the first active node has not filled the store yet, or this member has not caught up.
  // That is no wrong password.
  if (view->count("users") == 0)
    throw api_error(unavailable(head.method_name, "the node has no users yet: it is still starting"));
  const auto user = read_user(*view, given.user);
  const auto hash = user ? read_password_hash(*view, given.user) : std::string();
  const login_source from{std::string(client_of(head)), given.user};
  const bool good = co_await check_password(given, hash.empty() ? decoy_hash_ : hash, from);
  if (!good || !user || hash.empty()) {
    // Root's CLI tries the default password before its own token, and proves that it has that token.
    if (given.user == default_user && given.password == default_password &&
        owner_identity(head, owner_token(), shared_.instance) &&
        net::same_secret(head.header("x-holdfast-owner-digest"), net::sha256_hex(owner_token())))
      throw api_error(access_denied());
    ++counters_.refused;
    co_await gate_.failed(from);
    throw api_error(access_denied());
  }
  gate_.succeeded(from);
  shared_.announce("login", given.user, given.user);
  made.expires_ms = std::numeric_limits<std::int64_t>::max();
  co_return std::make_shared<const user_identity>(*view, *user, restriction{});
}

boost::asio::awaitable<identity_ptr> api_auth::bearer(const net::http_head& head,
                                                      const bearer_credential& given, entry& made) {
  constexpr std::int64_t ms_per_s = 1000;
  const auto view = co_await local_view(head);
  const auto secrets = msg::read_system_secrets(*view);
  // The token may be good: this member has not caught up, or cannot open the cluster's secrets.
  if (secrets.base_token.empty())
    throw api_error(
        unavailable(head.method_name, "this member does not have the secrets needed to verify tokens"));
  const auto claims = net::open_token(link_signature(head) ? link_secrets(secrets, head.path) : secrets,
                                      given.token, shared_.now().ms / ms_per_s);
  if (!claims) {
    ++counters_.refused;
    throw api_error(invalid_token(claims.error()));
  }
  auto found = identity_of(*view, secrets, *claims);
  if (!found) {
    ++counters_.refused;
    throw api_error(invalid_token(found.error()));
  }
  made.expires_ms = claims->expires_s * ms_per_s;
  co_return std::move(*found);
}

boost::asio::awaitable<bool> api_auth::check_password(const basic_credential& given, const std::string& hash,
                                                      const login_source& from) {
  const auto key = cache_key_.sign(verified_text(given, hash));
  if (verified_.use(key))
    co_return true;
  // After a restart all clients log in at once. Equal credentials share one check, and one place in the queue.
  if (const auto running = checks_.find(key); running != checks_.end()) {
    const auto other = running->second;
    runtime::note_wait("a password check", true);
    co_await other->changed(0, runtime::clock::time_point::max());
    if (const auto verdict = other->get())
      co_return *verdict;
  }
  const bool first = checks_.try_emplace(key, std::make_shared<password_check>()).second;
  std::optional<bool> result;
  const std::shared_ptr<void> publish(nullptr, [&, this](void*) {
    if (first)
      checks_.extract(key).mapped()->set(result);
  });
  const auto turn = co_await gate_.turn(from);
  bool good = verified_.use(key) != nullptr;
  if (!good) {
    ++counters_.scrypts;
    auto compare = [password = given.password, hash] { return password_matches(password, hash); };
    good = co_await on_worker(std::move(compare));
  }
  if (good)
    verified_.put(key, {});
  result = good;
  co_return good;
}

boost::asio::awaitable<api_auth::turn_ptr> api_auth::worker_turn() {
  if (worker_busy_) {
    if (waiting_.size() >= most_waiting)
      throw api_error(unavailable("", "Too many logins at once; try again"));
    runtime::timer timer(co_await boost::asio::this_coro::executor);
    timer.expires_at(runtime::timer::time_point::max());
    const auto place = waiting_.insert(waiting_.end(), &timer);
    // However this coroutine ends, its place in the line ends with it.
    const std::shared_ptr<void> leave(nullptr, [this, place](void*) {
      waiting_.erase(place);
      if (!worker_busy_)
        end_turn(); // a wake-up this one no longer needs goes to the next
    });
    while (worker_busy_) {
      boost::system::error_code woken;
      runtime::note_wait("its turn for a password check", true);
      co_await timer.async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, woken));
    }
  }
  worker_busy_ = true;
  co_return turn_ptr(nullptr, [this](void*) { end_turn(); });
}

void api_auth::end_turn() {
  worker_busy_ = false;
  if (!waiting_.empty())
    waiting_.front()->cancel();
}

} // namespace holdfast::api
