#include "actors/api/http/router.hpp"

#include "actors/api/http/agent_proxy.hpp"
#include "actors/api/http/first_loop.hpp"
#include "actors/api/http/lenient_flags.hpp"
#include "actors/api/http/request_audit.hpp"
#include "actors/serving/write_book.hpp"
#include "actors/runtime/tasks.hpp"
#include "util/log_line.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <stdexcept>

namespace holdfast::api {

namespace {

constexpr std::string_view api_root = "/api/v3/";
/// No key has so many segments, so a longer path is no route. Bounds the search of greedy names.
constexpr std::size_t most_segments = 64;

std::string_view first_segment(std::string_view path) {
  return path.substr(0, path.find('/'));
}

/// True when a script in a browser asks. `WWW-Authenticate` would make the browser show its own log-in and
/// remember the password.
bool asked_by_script(const net::http_head& head) {
  return !head.header("sec-fetch-mode").empty();
}

/// A member that passed the request on learns where it was written, so that it can keep its own times.
void note_if_written(const request_context& ctx, std::int64_t received_ns, net::http_response& answer) {
  if (!ctx.wrote || received_ns == 0)
    return;
  const auto& head = ctx.head();
  ctx.first_loop().writes.note({ctx.written_at, received_ns, ctx.planned_ns, steady_ns()}, head.method_name,
                           ctx.path, ctx.who ? std::string_view(ctx.who->name()) : std::string_view());
  if (!head.peer_node.empty())
    answer.headers.emplace_back(written_at_header, std::to_string(ctx.written_at));
}

constexpr std::pair<net::http_method, const char*> method_names[] = {
    {net::http_method::get, "GET"}, {net::http_method::head, "HEAD"},   {net::http_method::post, "POST"},
    {net::http_method::put, "PUT"}, {net::http_method::patch, "PATCH"}, {net::http_method::del, "DELETE"}};

std::string allowed_methods(const router& routes, std::string_view path) {
  std::string out;
  for (const auto& [method, name] : method_names)
    if (routes.find(method, path).found != nullptr)
      out.append(out.empty() ? "" : ", ").append(name);
  return out;
}

} // namespace

// The text stays in the log: it may hold what the client must not see.
net::http_response log_handler_failure(const net::http_head& head, const std::exception& failure) {
  msg::log_line("handler_failed")
      .with("method", head.method_name)
      .with("path", head.path)
      .with("reason", failure.what())
      .error();
  return to_response(handler_failed(head.method_name, head.path));
}

void path_params::set(std::string_view name, std::string_view value) {
  if (count_ < values_.size())
    values_[count_++] = {name, value};
}

std::string_view path_params::get(std::string_view name) const {
  for (std::size_t i = 0; i < count_; ++i) {
    if (values_[i].first == name)
      return values_[i].second;
  }
  return {};
}

router::router(first_loop_services& shared, authenticator& auth, key_finder find_key)
    : shared_(shared), auth_(auth), find_key_(find_key) {}

std::vector<router::segment> router::compile(std::string_view pattern) {
  std::vector<segment> out;
  std::string_view rest = pattern.starts_with('/') ? pattern.substr(1) : pattern;
  while (!rest.empty()) {
    auto part = first_segment(rest);
    rest.remove_prefix(std::min(part.size() + 1, rest.size()));
    segment made;
    if (part.starts_with('{') != part.ends_with('}') || part.empty())
      throw std::invalid_argument("bad route pattern: " + std::string(pattern));
    if (part.starts_with('{')) {
      part = part.substr(1, part.size() - 2);
      made.what = part.ends_with('*') ? segment::kind::greedy : segment::kind::one;
      if (part.ends_with('*'))
        part.remove_suffix(1);
      if (part.empty())
        throw std::invalid_argument("nameless part in route pattern: " + std::string(pattern));
    }
    made.text = part;
    out.push_back(std::move(made));
  }
  if (out.empty())
    throw std::invalid_argument("empty route pattern");
  return out;
}

void router::add(route entry) {
  // The generic object routes are added last. A kind replaces one by adding its own fast route before.
  const auto replaces = [&entry](const auto& earlier) {
    const auto& own = earlier->entry;
    return own.fast && own.method == entry.method && own.pattern == entry.pattern;
  };
  if (entry.fast && std::ranges::any_of(routes_, replaces))
    return;
  for (const auto& [method, name] : method_names)
    if (method == entry.method)
      entry.name = runtime::intern(name + (" " + entry.pattern));
  auto segments = compile(entry.pattern);
  auto made = std::make_unique<compiled>(compiled{std::move(entry), std::move(segments)});
  const auto& head = made->segments.front();
  const bool outside = made->entry.pattern.starts_with('/');
  // Literal text comes before `{name}`, and `{name}` before `{name*}`.
  const auto more_special = [](const compiled* left, const compiled* right) {
    const auto& a = left->segments;
    const auto& b = right->segments;
    for (std::size_t i = 0; i < a.size() && i < b.size(); ++i) {
      if (a[i].what != b[i].what)
        return a[i].what < b[i].what;
    }
    return a.size() > b.size();
  };
  auto& bucket =
      head.what == segment::kind::literal ? by_first_[outside ? "/" + head.text : head.text] : any_first_;
  bucket.insert(std::upper_bound(bucket.begin(), bucket.end(), made.get(), more_special), made.get());
  routes_.push_back(std::move(made));
}

void router::add(net::http_method method, std::string pattern, admit who, plain_handler run) {
  add(route{method, std::move(pattern), std::move(who), std::move(run)});
}

void router::add_store_read(std::string pattern, admit who, std::variant<plain_handler, raw_handler> run) {
  add({.method = net::http_method::get,
       .pattern = std::move(pattern),
       .who = std::move(who),
       .run = std::move(run),
       .reads_store = true});
}

bool router::matches(const std::vector<segment>& pattern, std::size_t at, std::string_view rest,
                     path_params& params) {
  for (; at < pattern.size(); ++at) {
    const auto& want = pattern[at];
    if (rest.empty())
      return false;
    if (want.what == segment::kind::greedy) {
      if (at + 1 == pattern.size()) {
        params.set(want.text, rest);
        return true;
      }
      // A greedy name takes one segment more at a time until the rest matches.
      const auto mark = params.count();
      for (auto end = rest.find('/'); end != std::string_view::npos; end = rest.find('/', end + 1)) {
        params.set(want.text, rest.substr(0, end));
        if (matches(pattern, at + 1, rest.substr(end + 1), params))
          return true;
        params.truncate(mark);
      }
      return false;
    }
    const auto part = first_segment(rest);
    if (part.empty() || (want.what == segment::kind::literal && part != want.text))
      return false;
    if (want.what == segment::kind::one)
      params.set(want.text, part);
    rest.remove_prefix(std::min(part.size() + 1, rest.size()));
  }
  return rest.empty();
}

void router::look(const std::vector<const compiled*>& bucket, net::http_method method, std::string_view rest,
                  match& out) const {
  for (const auto* candidate : bucket) {
    const bool right = candidate->entry.method == method;
    // A route of another method only proves that the path exists, so one of them is enough.
    if (!right && out.path_known)
      continue;
    path_params params;
    if (!matches(candidate->segments, 0, rest, params))
      continue;
    out.path_known = true;
    if (right) {
      out.found = &candidate->entry;
      out.params = params;
      return;
    }
  }
}

router::match router::find(net::http_method method, std::string_view path) const {
  match out;
  const bool inside = path.starts_with(api_root);
  auto rest = inside ? path.substr(api_root.size()) : path.substr(path.starts_with('/') ? 1 : 0);
  while (rest.ends_with('/'))
    rest.remove_suffix(1);
  if (rest.empty() || static_cast<std::size_t>(std::count(rest.begin(), rest.end(), '/')) >= most_segments)
    return out;
  const auto head = first_segment(rest);
  const auto bucket = inside ? by_first_.find(head) : by_first_.find("/" + std::string(head));
  const auto try_method = [&](net::http_method wanted) {
    if (bucket != by_first_.end())
      look(bucket->second, wanted, rest, out);
    if (out.found == nullptr && inside)
      look(any_first_, wanted, rest, out);
  };
  try_method(method);
  // HEAD is GET without the body (RFC 9110 §9.3.2).
  if (out.found == nullptr && method == net::http_method::head)
    try_method(net::http_method::get);
  return out;
}

std::vector<const route*> router::table() const {
  std::vector<const route*> out;
  out.reserve(routes_.size());
  for (const auto& one : routes_)
    out.push_back(&one->entry);
  return out;
}

router::match router::find(request_context& ctx) const {
  const auto& head = ctx.head();
  ctx.path = head.path;
  if (ctx.path.starts_with(api_root))
    ctx.path.remove_prefix(api_root.size());
  while (ctx.path.ends_with('/'))
    ctx.path.remove_suffix(1);
  // OPTIONS is the default method of HAProxy's health checks.
  const bool health_check = head.method == net::http_method::other && head.method_name == "OPTIONS" &&
                            head.path.starts_with("/health/");
  auto hit = find(health_check ? net::http_method::get : head.method, head.path);
  ctx.params = hit.params;
  return hit;
}

bool router::needs_right(const route& found, const request_context& ctx) {
  return found.who.what() >= admit::rule::right && !(ctx.who && ctx.who->superuser());
}

boost::asio::awaitable<void> router::check_right(const admit& who, const request_context& ctx) const {
  if (who.what() == admit::rule::superuser)
    throw api_error(claim_missing(ctx.head().target, "*", "*", "*"));
  const auto scope = who.scope().empty() ? ctx.param("prefix") : std::string_view(who.scope());
  std::string key;
  if (!who.key().empty())
    key = co_await find_key_(ctx.shared, scope, ctx.param(who.key()));
  if (who.what() == admit::rule::right)
    ctx.require(scope, who.action(), key);
  else if (!ctx.who || !ctx.who->may_in_part(scope, who.action(), key))
    throw api_error(claim_missing(ctx.head().target, scope, who.action(), key.empty() ? "*" : key));
}

/// Sets who asks, and throws unless he may use the route. A caller who may not come in does not learn which
/// routes exist either.
boost::asio::awaitable<void> router::let_in(const route* found, request_context& ctx) {
  const auto& head = ctx.head();
  // Read first, because a change during the look-up makes its result outdated.
  ctx.admitted_at = shared_.rights_changes;
  if (found == nullptr || found->who.what() != admit::rule::anybody) {
    const bool in_query = found != nullptr && found->token_in_query;
    auto who = auth_.cached(head);
    if (!who)
      who = co_await auth_.authenticate(head, in_query);
    if (who)
      runtime::set_task_user(who->name());
    if (who && !ctx.exchange->belongs_to(who->name()))
      throw api_error(too_many_connections(head.method_name, who->name()));
    ctx.audited->who = ctx.who = std::move(who);
  }
  if (found != nullptr && found->who.what() == admit::rule::every_account && ctx.who && !ctx.who->is_account() &&
      (found->pattern == "info" || found->pattern == "/metrics" || found->pattern.starts_with("system/")))
    throw api_error(claim_missing(head.target, "info", "get", "*"));
  if (found != nullptr && needs_right(*found, ctx))
    co_await check_right(found->who, ctx);
}

boost::asio::awaitable<void> router::handle(std::shared_ptr<net::http_exchange> exchange, confirmed_read read) {
  const bool on_passive = read.view != nullptr;
  exchange = with_flag_warnings(std::move(exchange));
  const auto& head = exchange->head();
  net::http_response answer;
  bool answering = false; // a raw handler has the exchange
  const bool reads = head.method == net::http_method::get || head.method == net::http_method::head;
  const auto received_ns = reads || !runtime::recording() ? 0 : steady_ns();
  if (reads)
    shared_.writes.count_read();
  std::optional<request_audit> audited(std::in_place, head);
  try {
    request_context ctx(shared_, exchange);
    ctx.audited = &*audited;
    ctx.confirmed = std::move(read.view);
    const auto hit = find(ctx);
    ctx.admission = [this, &ctx, found = hit.found] { return let_in(found, ctx); };
    co_await ctx.admission();
    if (on_passive && shared_.rights_changes != read.rights_changes)
      throw api_error(unavailable(head.method_name, "Permissions have changed during the read; try again"));
    if (hit.found == nullptr)
      throw api_error(hit.path_known ? method_not_allowed(head.method_name, head.target)
                                     : no_route(head.method_name, head.path));
    if (const auto token = head.header("x-log-token"); !token.empty())
      trace(head, ctx, token);
    if (const auto* raw = std::get_if<raw_handler>(&hit.found->run)) {
      answering = true;
      co_await raw->run(ctx);
      co_return;
    }
    audited->status = http_status::gateway_timeout; // if the handler is cancelled
    answer = co_await std::get<plain_handler>(hit.found->run)(ctx);
    audited->status = answer.status;
    ctx.tell_copies(answer);
    note_if_written(ctx, received_ns, answer);
    if (answer.status == response_already_sent)
      co_return;
  } catch (const api_error& refusal) {
    auto body = refusal.body();
    body.not_done = body.not_done || (on_passive && body.code == http_status::service_unavailable);
    answer = to_response(body);
    if (answer.status == http_status::method_not_allowed)
      answer.headers.emplace_back("Allow", allowed_methods(*this, head.path));
    if (asked_by_script(head))
      std::erase_if(answer.headers, [](const auto& header) { return header.first == "WWW-Authenticate"; });
  } catch (const std::exception& failure) {
    runtime::rethrow_cancellation(failure);
    answer = log_handler_failure(head, failure);
    if (answering)
      throw;
  }
  audited->status = answer.status;
  audited.reset(); // a client that does not read must not delay its line
  co_await exchange->respond(std::move(answer));
}

/// A client that sets X-Log-Token wants to find its request in the log: it is told at the level it asked for,
/// but never as a warning or worse, since nothing is wrong.
void router::trace(const net::http_head& head, request_context& ctx, std::string_view token) {
  constexpr std::size_t longest = 128;
  constexpr std::size_t longest_path = 512;
  ctx.correlation = token.substr(0, longest);
  auto level = spdlog::level::from_str(std::string(head.header("x-log-request")));
  if (level > spdlog::level::info)
    level = spdlog::level::info;
  spdlog::log(level, msg::log_line("request")
                         .with("token", ctx.correlation)
                         .with("method", head.method_name)
                         .with("path", std::string_view(head.path).substr(0, longest_path))
                         .with("principal", ctx.who ? ctx.who->name() : std::string())
                         .str());
}

} // namespace holdfast::api
