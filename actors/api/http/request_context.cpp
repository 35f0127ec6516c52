#include "actors/api/http/request_context.hpp"

#include "actors/api/http/first_loop.hpp"
#include "actors/api/http/lenient_flags.hpp"
#include "actors/api/http/repeat_mark.hpp"
#include "actors/api/http/request_audit.hpp"
#include "actors/serving/write_book.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/serving/wait_for_room.hpp"
#include "actors/serving/work_pool.hpp"
#include "crypto/digest.hpp"
#include "objects/model/model.hpp"
#include "store/transaction_codec.hpp"
#include "util/http_status.hpp"
#include "util/limit_values.hpp"
#include "util/unicode.hpp"
#include "util/values.hpp"

#include <algorithm>

namespace holdfast::api {

bool request_context::query_flag(std::string_view name) const {
  for (const auto& [key, text] : head().query) {
    if (!util::equal_ignoring_case(key, name))
      continue;
    if (const auto flag = util::parse_bool(text))
      return *flag;
    if (!is_lenient_flag(name) && (!text.empty() || head().target.find(key + '=') == std::string::npos))
      throw api_error(undecodable(head().method_name, key + " must be true or false, not '" + text + "'"));
  }
  return false;
}

std::string request_context::idempotency_key() const {
  constexpr std::size_t longest = 200;
  const auto value = head().header("idempotency-key");
  const bool plain = std::all_of(value.begin(), value.end(), [](char c) { return c > 0x20 && c < 0x7f; });
  if (value.size() > longest || !plain)
    throw api_error(
        undecodable(head().method_name, "Idempotency-Key must be at most 200 printable characters"));
  return std::string(value);
}

std::string request_context::scoped_idempotency_key() const {
  constexpr std::size_t longest_with_name = 256; // msg::transaction_limits::idempotency_key
  const auto asked = idempotency_key();
  if (asked.empty())
    return asked;
  auto out = (who ? who->name() : std::string()) + '/' + asked;
  // Names of users hold no slash, those of machines do: "/machines/<uuid>/key" is no key of a user
  // "machines".
  if (who && who->name().find('/') != std::string::npos)
    out.insert(0, 1, '/');
  if (out.size() > longest_with_name)
    throw api_error(undecodable(head().method_name, "Idempotency-Key and user name together are too long"));
  return step_ == 0 ? out : "//" + net::sha256_hex(out) + '/' + std::to_string(step_);
}

void request_context::require(std::string_view scope, std::string_view action,
                              std::string_view specific) const {
  if (!may(scope, action, specific))
    throw api_error(claim_missing(head().target, scope, action, specific.empty() ? "*" : specific));
}

bool request_context::rights_changed() const {
  return first_loop().rights_changes != admitted_at;
}

boost::asio::awaitable<void> request_context::still_admitted() {
  while (admission && rights_changed())
    co_await admission();
}

namespace {

bool is_json(std::string_view content_type) {
  const auto end = content_type.find(';');
  auto type = content_type.substr(0, end);
  while (!type.empty() && type.back() == ' ')
    type.remove_suffix(1);
  constexpr std::string_view wanted = "application/json";
  const auto same = [](char a, char b) { return (a >= 'A' && a <= 'Z' ? a + ('a' - 'A') : a) == b; };
  return std::equal(type.begin(), type.end(), wanted.begin(), wanted.end(), same);
}

} // namespace

boost::asio::awaitable<std::string> request_context::json_body(std::size_t limit) {
  const auto type = head().header("content-type");
  if (!is_json(type))
    throw api_error(invalid_content_type(head().method_name, type));
  return body(limit);
}

boost::asio::awaitable<std::string> request_context::body(std::size_t limit) {
  const auto announced = fast_body ? fast_body->size() : head().content_length.value_or(limit);
  if (announced > limit)
    throw api_error(too_large(head().method_name, limit));
  // Bytes count when they have arrived. An announced length can delay other requests, but refuses none.
  constexpr std::size_t counted = std::size_t{16} << 10;
  // Strangers are no users: they are bounded by the places for their connections and by what their routes
  // read (member-call-bytes). Counted here, they could take the room of everybody.
  const bool counts = who && announced >= counted;
  bool refused = false;
  if (counts && !fast_body && head().content_length) {
    announced_ = net::byte_budget::share(first_loop().memory.announced, who->name());
    co_await serving::wait_for_room(announced_, announced, serving::body_patience);
  }
  if (counts) {
    held = net::byte_budget::share(first_loop().memory.bodies, who->name());
    exchange->guard_body([this, &refused](std::size_t bytes) {
      refused = bytes >= counted && !held.resize(bytes);
      return !refused;
    });
  }
  std::optional<std::string> bytes(fast_body);
  if (!bytes)
    bytes = co_await exchange->read_body(limit);
  exchange->guard_body({});
  if (refused || (bytes && counts && !held.resize(bytes->size())))
    throw api_error(unavailable(head().method_name, "Too many large bodies at once; try again"));
  if (!bytes)
    throw api_error(too_large(head().method_name, limit));
  if (admission && rights_changed())
    co_await still_admitted();
  if (!head().header("idempotency-key").empty()) {
    auto digest = [&bytes] {
      constexpr std::size_t bytes_a_unit = 4;
      msg::work_meter::spend(bytes->size() / bytes_a_unit);
      return net::sha256_hex(*bytes);
    };
    body_digest = co_await made(std::move(digest));
  }
  co_return std::move(*bytes);
}

std::string request_context::kind() const {
  return costly_kinds::kind_of(who ? who->name() : std::string(), head().method_name, path);
}

bool request_context::lately_costly() {
  if (shared.costly.size() != 0)
    costly_ = shared.costly.expects(kind(), runtime::clock::now());
  return costly_;
}

boost::asio::awaitable<void> request_context::do_elsewhere(std::function<void()> work) {
  if (fast_body)
    throw needs_first_loop();
  const auto& user = who ? who->name() : head().peer;
  // Clients do not repeat a refused write. Their connections and the budget for bodies bound those that wait.
  const bool writes = who && head().method != net::http_method::get && head().method != net::http_method::head;
  const work_terms terms{.unlimited = long_poll || writes, .foreground = writes};
  try {
    co_await first_loop().workers.run(user, exchange, spent_, std::move(work), terms);
    // The next request of this kind starts where this one would have fitted.
    if (spent_ > shared.work_budget)
      shared.costly.note_costly(kind(), runtime::clock::now());
    else
      shared.costly.forget(kind());
  } catch (const msg::work_exceeded&) {
    shared.costly.note_costly(kind(), runtime::clock::now());
    throw api_error(too_costly(head().method_name, msg::limit_of::worker_work));
  } catch (const std::bad_alloc&) {
    throw api_error({"",
                     "",
                     head().method_name,
                     {"The request needs more memory than this server can give it: use smaller objects, or "
                      "give the server more memory"},
                     http_status::content_too_large});
  } catch (const msg::work_cancelled&) {
    throw api_error(unavailable(head().method_name, "The client disconnected"));
  }
}

// A request of the fast path that has changed nothing is repeated on the first loop, which knows the active node.
void request_context::refuse_naming_active(error_body refusal) const {
  if (!fast_body)
    refusal = naming_active(first_loop().node, head(), std::move(refusal));
  throw api_error(std::move(refusal));
}

void request_context::tell_copies(net::http_response& answer) const {
  if (told_at != 0 && (content_alone || shared.gate.rests_here_alone(told_at)))
    answer.headers.emplace_back("X-Holdfast-Copies", "1");
}

msg::view_ptr request_context::view_at_once(msg::consistency how) {
  if (shared.gate.bar() == msg::write_bar::waiting || !head().query.empty())
    return nullptr;
  return confirmed ? std::move(confirmed) : shared.store.at_once(how);
}

boost::asio::awaitable<msg::view_ptr> request_context::view(msg::consistency how) {
  if (const auto wish = head().query_value("consistency")) {
    if (*wish != "local" && *wish != "linear")
      throw api_error({"",
                       "",
                       head().method_name,
                       {"consistency must be linear or local, not '" + std::string(*wish) + "'"},
                       http_status::not_acceptable});
    if (*wish == "local")
      how = msg::consistency::local;
  }
  if (shared.gate.bar() == msg::write_bar::waiting) { // what it has is not the pair's (SYN-04)
    auto refusal =
        unavailable(head().method_name, "Not serving: " + std::string(to_string(msg::write_bar::waiting)));
    refusal.not_done = true;
    refuse_naming_active(std::move(refusal));
  }
  if (confirmed)
    co_return std::move(confirmed);
  auto result = co_await shared.store.read(how);
  if (!result.view) {
    auto refusal = unavailable(head().method_name, "Not serving: " + result.reason);
    refusal.not_done = !wrote;
    refusal.cause = result.diverged ? "state-differs" : "";
    refuse_naming_active(std::move(refusal));
  }
  co_return std::move(result.view);
}

namespace {

void refuse_too_large(const request_context& ctx, const msg::transaction& tx) {
  if (written_bytes(tx) > most_written)
    throw api_error({"",
                     "",
                     ctx.head().method_name,
                     {"The change is larger than " + std::to_string(most_written) +
                      " bytes, the limit for one write; nothing was changed"},
                     http_status::content_too_large});
  constexpr auto longest_key = msg::transaction_limits{}.key;
  const auto check_key = [](const auto& one) {
    if (one.key.size() > longest_key)
      throw api_error({"", "", "ValidationError",
                       {"A name is too long by " + std::to_string(one.key.size() - longest_key) +
                        " bytes: an index entry, which also names its kind and what refers to it, holds " +
                        std::to_string(longest_key) + " bytes. Nothing was changed"},
                       http_status::unprocessable_content});
  };
  std::ranges::for_each(tx.mutations, check_key);
  std::ranges::for_each(tx.preconditions, check_key);
  const auto most = ctx.most_changes;
  // A reference is one mutation, with preconditions on itself and on its target.
  if (tx.mutations.size() > most ||
      tx.preconditions.size() > std::min(2 * most, msg::transaction_limits{}.operations))
    throw api_error({"",
                     "",
                     ctx.head().method_name,
                     {"The change touches more than " + std::to_string(most) +
                      " objects and references, the limit for one write; nothing was changed. Split it into "
                      "several steps"},
                     http_status::content_too_large});
}

[[noreturn]] void refuse_used_key(const request_context& ctx) {
  throw api_error({"",
                   "",
                   ctx.head().method_name,
                   {"Idempotency-Key `" + ctx.idempotency_key() +
                    "` was used for another request: nothing was changed; use a fresh key for each request"},
                   http_status::unprocessable_content});
}

} // namespace

boost::asio::awaitable<msg::write_result> request_context::write(msg::transaction tx,
                                                                 msg::view_ptr made_from) {
  if (!tx.mutations.empty()) // a probe has no view
    co_await refuse_overreach(tx, *made_from);
  stamp(tx);
  msg::transaction_ptr stamped = std::make_shared<const msg::transaction>(std::move(tx));
  auto result = co_await propose(std::move(stamped));
  take_result(result);
  co_return result;
}

boost::asio::awaitable<void> request_context::refuse_overreach(const msg::transaction& tx,
                                                               const msg::object_view& made_from) {
  if (!who || who->superuser())
    co_return;
  auto look = [&] { return who->overreach(made_from, tx, head().target); };
  if (auto refusal = co_await made(std::move(look)))
    throw api_error(std::move(*refusal));
}

void request_context::stamp(msg::transaction& tx) const {
  if (tx.principal.empty() && who)
    tx.principal = who->name();
  tx.by_agent = who && who->name().starts_with(installed_model().agents.name_prefix);
  if (tx.time.ms == 0)
    tx.time = shared.now();
  if (tx.idempotency_key.empty())
    tx.idempotency_key = scoped_idempotency_key();
  if (tx.idempotency_key.empty())
    tx.answer = {}; // kept for repeats alone, and no log entry may hold one without its key
  else
    tx.answer.body.insert(0, repeat_mark(head(), body_digest));
  refuse_too_large(*this, tx);
}

boost::asio::awaitable<msg::write_result> request_context::propose(msg::transaction_ptr tx) {
  proposed_ns_ = runtime::recording() ? steady_ns() : 0;
  return audited_write(shared.store, std::move(tx), audited);
}

void request_context::take_result(msg::write_result& result) {
  if (result.no_space)
    throw api_error({"", "", head().method_name, {"The write was refused: " + result.reason},
                     http_status::insufficient_storage, false, {}, "no-space"});
  switch (result.status) {
  case msg::write_status::not_done:
  case msg::write_status::overloaded: {
    auto refusal = unavailable(head().method_name, "Nothing was changed: " + result.reason);
    // A request that has written before cannot be repeated as a whole.
    refusal.not_done = !wrote && result.status == msg::write_status::not_done;
    refuse_naming_active(std::move(refusal));
  }
  case msg::write_status::unknown:
    throw api_error(outcome_unknown(head().method_name));
  case msg::write_status::applied:
    wrote = true;
    planned_ns = proposed_ns_;
    told_at = written_at = result.index;
    break;
  case msg::write_status::repeated:
    told_at = result.index;
    if (!take_mark(result.answer.body, repeat_mark(head(), body_digest)))
      refuse_used_key(*this);
    break;
  case msg::write_status::conflict:
    break;
  }
}

} // namespace holdfast::api
