#include "actors/api/access/signed_link.hpp"
#include "actors/api/http/client_address.hpp"
#include "actors/api/http/first_loop.hpp"
#include "actors/api/objects/conditions/conditional_write.hpp"
#include "actors/api/system/system_json.hpp"
#include "actors/api/system/system_services.hpp"
#include "crypto/random.hpp"
#include "net/http/http_target.hpp"
#include "objects/access/grants.hpp"
#include "objects/access/password_hash.hpp"
#include "objects/access/token_issuer.hpp"
#include "objects/file_lists.hpp"
#include "objects/model/model.hpp"
#include "objects/object_defaults.hpp"
#include "objects/object_records.hpp"
#include "objects/object_sight.hpp"
#include "objects/text/go_time.hpp"
#include "objects/text/time_span.hpp"
#include "objects/write_plans.hpp"
#include "util/http_status.hpp"
#include "util/json_text.hpp"
#include "util/json_value.hpp"
#include "util/limit_values.hpp"
#include "util/work_meter.hpp"

#include <algorithm>
#include <charconv>
#include <stdexcept>

namespace holdfast::api {

namespace {

using boost::asio::awaitable;

constexpr std::int64_t ms_per_s = 1000;
constexpr int most_attempts = 8;
constexpr std::size_t user_secret_size = 32;

std::vector<std::string> split_list(std::string_view text) {
  std::vector<std::string> out;
  while (!text.empty()) {
    const auto comma = text.find(',');
    if (comma != 0)
      out.emplace_back(text.substr(0, comma));
    text.remove_prefix(comma == std::string_view::npos ? text.size() : comma + 1);
  }
  return out;
}

std::int64_t life_seconds(const request_context& ctx, const msg::object_view& view) {
  const auto given = ctx.head().query_value("ttl");
  if (!given || given->empty()) {
    constexpr std::int64_t hour = 3600;
    const auto pref = pref_value(view, "knownTokenTimeout", "");
    std::int64_t seconds = hour;
    std::from_chars(pref.data(), pref.data() + pref.size(), seconds);
    return seconds;
  }
  const auto span = parse_span(*given, std::chrono::seconds(1));
  if (!span)
    throw api_error({std::string(ctx.path.substr(0, ctx.path.find('/'))),
                     std::string(ctx.param("id")),
                     ctx.head().method_name,
                     {"strconv.ParseInt: parsing " + json::quoted(*given) + ": invalid syntax"},
                     http_status::bad_request});
  return std::chrono::ceil<std::chrono::seconds>(*span).count();
}

/// The restriction of the new token. A restricted token can only get tokens that are at least as restricted.
restriction wanted_restriction(const request_context& ctx) {
  const auto query = [&](std::string_view name) {
    return std::string(ctx.head().query_value(name).value_or(""));
  };
  restriction out{query("scope"), query("action"), query("specific"), split_list(query("roles"))};
  const auto* asker = dynamic_cast<const user_identity*>(ctx.who.get());
  if (asker == nullptr || asker->limits().none())
    return out;
  const auto& limits = asker->limits();
  const auto narrow = [&](std::string& mine, const std::string& theirs, const char* what) {
    if (theirs.empty() || mine == theirs)
      return;
    if (!mine.empty())
      throw api_error(claim_missing(ctx.head().target, what, "*", "*"));
    mine = theirs;
  };
  narrow(out.scope, limits.scope, "scope");
  narrow(out.action, limits.action, "action");
  narrow(out.specific, limits.specific, "specific");
  if (!limits.roles.empty()) {
    if (out.roles.empty())
      out.roles = limits.roles;
    std::erase_if(out.roles, [&](const std::string& role) {
      return std::find(limits.roles.begin(), limits.roles.end(), role) == limits.roles.end();
    });
    if (out.roles.empty())
      throw api_error(claim_missing(ctx.head().target, "roles", "*", "*"));
  }
  return out;
}

/// A token for another user gives that user's rights, so the asker must have them already.
awaitable<void> require_rights_of(request_context& ctx, const msg::object_view& view,
                                  const user_record& holder, const restriction& limits) {
  if (ctx.who->superuser() || ctx.who->name() == holder.name)
    co_return;
  auto compare = [&] {
    const bool agent = holder.name.starts_with(installed_model().agents.name_prefix);
    const auto claims =
        agent ? installed_model().agents.claims(
                    std::string_view(holder.name).substr(installed_model().agents.name_prefix.size()))
              : user_identity(view, holder, limits).claims();
    return overreach(view, *ctx.who, holder.name, claims);
  };
  if (const auto lack = co_await ctx.made(std::move(compare)))
    throw api_error(overreach_refused(ctx.head().target, *lack));
}

/// Issues a token for its holder: a user, or a machine.
awaitable<net::http_response> issue(request_context& ctx, system_services& with, msg::view_ptr view,
                                    user_record holder, restriction limits) {
  co_await require_rights_of(ctx, *view, holder, limits);
  token_terms terms{with.shared.now(), life_seconds(ctx, *view), std::move(limits)};
  if (!can_obtain_tokens(*ctx.who))
    throw api_error({"users",
                     holder.name,
                     ctx.head().method_name,
                     {"Only a user can obtain tokens: log in with -U and -P. Root on a node can set a lost "
                      "password with: holdfast users password rocketskates"},
                     http_status::forbidden});
  const auto& agents = installed_model().agents;
  if (agents.default_grants && holder.name.starts_with(agents.name_prefix))
    terms.grants = agents.default_grants(*ctx.who);
  const auto token = sign_token(*view, *ctx.who, holder, std::move(terms));
  const auto info = co_await collect_info(ctx, with, view);
  co_return json_response(msg::json_object().text("Token", token).raw("Info", info).take());
}

awaitable<net::http_response> get_token(request_context& ctx, system_services& with) {
  const auto name = ctx.param("id");
  // A login must work on every member, also without a quorum, so it writes nothing and reads the local view.
  // Whether the token is good is judged where it is used.
  auto view = co_await ctx.view(msg::consistency::local);
  auto user = read_user(*view, name);
  if (!user || ctx.who->hidden(users_prefix, name))
    throw api_error(not_found(ctx.head().method_name, users_prefix, name));
  auto limits = wanted_restriction(ctx);
  auto answer = co_await issue(ctx, with, std::move(view), std::move(*user), std::move(limits));
  ctx.first_loop().announce("token", name, ctx.who->name());
  co_return answer;
}

/// Contract §1.2: the token that the agent on a machine works with. It has the machine's rights, whatever
/// rights the asker has.
awaitable<net::http_response> get_agent_token(request_context& ctx, system_services& with) {
  const auto id = ctx.param("id");
  auto view = co_await ctx.view();
  const auto key = locate(*find_kind(installed_model().agents.kind), id, *view);
  auto agent = key ? read_agent(*view, *key) : std::nullopt;
  if (!agent || ctx.who->hidden(installed_model().agents.kind, *key))
    throw api_error(not_found(ctx.head().method_name, installed_model().agents.kind, id));
  auto limits = wanted_restriction(ctx);
  co_return co_await issue(ctx, with, std::move(view), std::move(*agent), std::move(limits));
}

/// A link is a small token, so it needs the right to a token of one's own. Contract §4.
awaitable<net::http_response> get_signed_link(request_context& ctx, std::string prefix) {
  constexpr std::int64_t longest_life_s = 7 * 24 * 3600;
  const std::string file(ctx.param("path"));
  const auto& asker = ctx.who->name();
  ctx.require(prefix, "get", shown_key(prefix, file));
  if (asker.starts_with(installed_model().agents.name_prefix) || !ctx.may(users_prefix, "token", asker))
    throw api_error(claim_missing(ctx.head().target, users_prefix, "token", asker));
  const auto view = co_await ctx.view();
  const auto user = read_user(*view, asker);
  const auto secrets = msg::read_system_secrets(*view);
  if (!user || secrets.base_token.empty())
    throw api_error(claim_missing(ctx.head().target, users_prefix, "token", asker));
  net::token_claims claims;
  claims.user = claims.grantor = asker;
  claims.issued_s = ctx.shared.now().ms / ms_per_s;
  claims.expires_s = claims.issued_s + std::min(life_seconds(ctx, *view), longest_life_s);
  claims.user_ref = net::secret_reference(secrets, asker, user->secret);
  claims.grantor_ref = net::grantor_reference(secrets, asker, user->secret);
  claims.scope = prefix;
  claims.action = "get";
  const auto path = "/api/v3/" + prefix + '/' + file;
  const auto link =
      net::encode_path(path) + "?signature=" + net::issue_token(link_secrets(secrets, path), claims);
  co_return json_response(msg::json_object()
                              .text("Path", link)
                              .text("Expires", to_text(msg::log_time{claims.expires_s * ms_per_s}))
                              .take());
}

std::string read_password(const request_context& ctx, std::string_view body) {
  auto doc = json::parse(body);
  if (!doc)
    throw api_error(undecodable(ctx.head().method_name, doc.error()));
  auto* value = json::member_folded(*doc, "Password");
  const auto password = value == nullptr ? std::string_view() : json::text(*value);
  const auto least = msg::limit_of::password_shortest;
  const auto most = msg::limit_of::password_longest;
  if (password.size() < least || password.size() > most)
    throw api_error({"users",
                     std::string(ctx.param("id")),
                     "ValidationError",
                     {"Password must have " + std::to_string(least) + " to " + std::to_string(most) +
                      " bytes, not " + std::to_string(password.size())},
                     http_status::unprocessable_content});
  return std::string(password);
}

/// One attempt over one view. The user gets the new hash, and a new secret, which ends every token.
msg::transaction password_transaction(const msg::object_view& view, const user_record& user,
                                      const std::string& hash, const identity& asker, std::string& answer) {
  auto doc = json::parse(user.object->json);
  if (!doc)
    throw std::runtime_error("a stored user does not parse");
  json::set_member(*doc, "Secret", json::make_text(net::random_text(user_secret_size), doc->GetAllocator()),
                   doc->GetAllocator());
  auto changed = json::compact(*doc);
  answer = shown_after_change(&asker, *find_kind(users_prefix), user.name, changed);
  const auto old_hash = view.get(passwords_prefix, user.name);
  msg::transaction tx;
  tx.preconditions.push_back(
      {std::string(users_prefix), user.name, msg::expectation::revision, user.object->rev});
  tx.preconditions.push_back({std::string(passwords_prefix), user.name,
                              old_hash ? msg::expectation::revision : msg::expectation::absent,
                              old_hash ? old_hash->rev : msg::revision{}});
  tx.mutations.push_back({std::string(users_prefix), user.name, std::move(changed)});
  tx.mutations.push_back({std::string(passwords_prefix), user.name, password_json(hash)});
  tx.answer = {http_status::ok, answer};
  return tx;
}

/// The hash of a new password. With an Idempotency-Key it also sets the digest that tells this request from
/// others. Users take turns on the workers: every account may change its own password, and none may keep
/// others from it.
awaitable<std::string> hash_new(request_context& ctx, const std::string& password) {
  constexpr std::uint64_t cost = std::chrono::milliseconds(50) / msg::work_meter::unit;
  const auto key = ctx.idempotency_key();
  std::string hash;
  std::function<void()> derive = [&] {
    msg::work_meter::spend(cost);
    hash = hash_password(password);
    if (key.empty())
      return;
    msg::work_meter::spend(cost);
    ctx.body_digest = slow_digest(password, ctx.who->name() + '/' + key);
  };
  co_await ctx.do_elsewhere(std::move(derive));
  co_return hash;
}

struct password_change {
  basic_credential login;
  login_source from;
  std::string hash;
  bool only_if_different = false;
  bool guessed_wrong = false; ///< it was compared with the current password, and differs
};

awaitable<net::http_response> write_password(request_context& ctx, system_services& with, password_change& wanted) {
  const auto& name = wanted.login.user;
  for (int attempt = 0; attempt < most_attempts; ++attempt) {
    const auto view = co_await ctx.view();
    const auto user = read_user(*view, name);
    if (!user)
      throw api_error(not_found(ctx.head().method_name, users_prefix, name));
    std::string answer;
    auto change = password_transaction(*view, *user, wanted.hash, *ctx.who, answer);
    co_await ctx.refuse_overreach(change, *view); // before the comparison, which such a user must not get
    bool same = false;
    if (const auto current = read_password_hash(*view, name); wanted.only_if_different && !current.empty()) {
      same = co_await with.auth.check_password(wanted.login, current, wanted.from);
      wanted.guessed_wrong = wanted.guessed_wrong || !same;
    }
    if (same) // still committed, which proves that it is the current password
      change.mutations.clear();
    if (wanted.only_if_different)
      change.answer.body = answer = msg::json_object().flag("Changed", !same).take();
    enforce_preconditions(ctx, *view, change);
    const auto result = co_await ctx.write(std::move(change), view);
    if (result.status == msg::write_status::conflict)
      continue;
    // The change feed does this too, but the client may use its new password before that.
    if (!same)
      with.auth.forget();
    if (result.status == msg::write_status::repeated)
      co_return json_response(result.answer.body, result.answer.status);
    co_return json_response(std::move(answer));
  }
  throw api_error(unavailable(ctx.head().method_name, "The user keeps changing; try again"));
}

/// POST keeps a password that is the current one. It is no option of PUT, which earlier releases would ignore.
awaitable<net::http_response> set_password(request_context& ctx, system_services& with) {
  const std::string name(ctx.param("id"));
  constexpr std::size_t largest_body = 8192;
  const auto view = co_await ctx.view();
  const auto known = read_user(*view, name);
  if (!known || ctx.who->hidden(users_prefix, name))
    throw api_error(not_found(ctx.head().method_name, users_prefix, name));
  const restriction unlimited;
  co_await require_rights_of(ctx, *view, *known, unlimited);
  const auto password = read_password(ctx, co_await ctx.json_body(largest_body));
  password_change wanted{{name, password}, {std::string(client_of(ctx.head())), name}, ""};
  wanted.hash = co_await hash_new(ctx, password);
  wanted.only_if_different = ctx.head().method == net::http_method::post;
  std::exception_ptr refusal;
  try {
    co_return co_await write_password(ctx, with, wanted);
  } catch (const api_error&) {
    refusal = std::current_exception();
  }
  // A wrong guess normally replaces the password. If the client made the write fail, it could guess again.
  if (wanted.guessed_wrong)
    co_await with.auth.count_wrong_password(wanted.from);
  std::rethrow_exception(refusal);
}

} // namespace

void add_user_routes(router& into, system_services& with) {
  using net::http_method;
  into.add(http_method::get, "users/{id}/token", admit::right("users", "token", "id"),
           bind_handler(get_token, with));
  into.add(http_method::get, installed_model().agents.name_prefix + "{id}/token",
           admit::right(std::string(installed_model().agents.kind), "token", "id"),
           bind_handler(get_agent_token, with));
  for (const auto method : {http_method::put, http_method::post})
    into.add(method, "users/{id}/password", admit::right("users", "password", "id"),
             bind_handler(set_password, with));
  for (const std::string prefix : {"files", "isos"})
    into.add(net::http_method::get, "system/signurl/" + prefix + "/{path*}",
             admit::part_of_right(prefix, "get"),
             [prefix](request_context& ctx) { return get_signed_link(ctx, prefix); });
}

} // namespace holdfast::api
