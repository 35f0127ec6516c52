#include "actors/etcd/rpc.hpp"

#include "actors/serving/port_metrics.hpp"
#include "actors/serving/wait_for_room.hpp"
#include "net/address.hpp"
#include "util/ip_text.hpp"
#include "util/json_text.hpp"

namespace holdfast::etcd {

share take_share(net::byte_budget& of, const std::string& user, std::size_t amount) {
  share out(of, user);
  if (!out.resize(amount))
    throw status(errors::overloaded);
  return out;
}

bool rpc::route() {
  try {
    // Release 0.4.0 answered these two with JSON.
    if (headers.only_json && (headers.path == "/livez" || headers.path == "/readyz"))
      headers.path = headers.path == "/livez" ? "/version" : "/health";
    what = &find_method(headers.verb, headers.path, headers.how);
    take_credentials();
  } catch (const status& refusal) {
    finish(refusal);
  }
  return !is_over();
}

void rpc::take_credentials() {
  if (!headers.token.empty())
    return credentials.set_token(std::move(headers.token));
  const auto& user = origin->local_user.empty() ? origin->certificate.name : origin->local_user;
  // Any web page can make a browser send a request, with its certificate or to its loopback address.
  if (headers.from_browser && !user.empty())
    throw status(code::permission_denied, "a request from a web browser needs a token");
  if (!what->needs_login())
    return;
  if (!origin->certificate.error.empty())
    throw status(code::unauthenticated, "the client certificate is not accepted under --etcd-client-ca: " +
                                            origin->certificate.error);
  if (user.empty())
    throw status(errors::user_empty);
  credentials.set_user(user);
}

void rpc::admit(client_budgets& budgets, const std::string& user) {
  if (user.empty()) {
    auto& budget = !what->is_probe() ? budgets.anonymous_calls
                   : what->streams() ? budgets.health_watches
                                     : budgets.health_calls;
    call_share_ = take_share(budget, net::address_owner(net::without_port(origin->peer)), 1);
    return;
  }
  if (!closed_)
    belongs_to(user);
  call_share_ = take_share(what->handler == service::keep_alive ? budgets.renewal_calls
                           : what->is_long()                    ? budgets.long_calls
                                                                : budgets.calls,
                           user, 1);
  input_share_.emplace(budgets.requests, user);
  announced_ = &budgets.announced;
  user_ = user;
}

std::size_t rpc::announced_size() const {
  constexpr std::size_t grpc_prefix = 5;
  if (headers.how == encoding::json || input_.size() < grpc_prefix)
    return headers.content_length;
  std::size_t size = 0;
  for (const char byte : std::string_view(input_).substr(1, grpc_prefix - 1))
    size = size << 8U | static_cast<unsigned char>(byte);
  return size;
}

std::string_view rpc::content_type() const {
  if (headers.how == encoding::grpc)
    return "application/grpc";
  return what != nullptr && what->handler == service::checks ? "text/plain; charset=utf-8"
                                                             : "application/json";
}

std::size_t rpc::input_limit() const {
  if (!input_share_)
    return limits::anonymous_request;
  return headers.how == encoding::json ? limits::json_body : limits::grpc_message;
}

bool rpc::reserve_input(std::size_t bytes) {
  if (input_share_ && !input_share_->resize(bytes <= client_budgets::free_bytes ? 0 : bytes))
    finish(errors::overloaded);
  return !is_over();
}

void rpc::add_input(std::string_view bytes) {
  if (input_ended_ || !reserve_input(input_.size() + bytes.size()))
    return;
  try {
    input_.append(bytes);
  } catch (const std::bad_alloc&) { // it must not pass through nghttp2
    finish(errors::out_of_memory);
  }
  wake();
}

void rpc::end_input() {
  input_ended_ = true;
  wake();
}

std::optional<std::string_view> rpc::take_message() {
  const auto rest = std::string_view(input_).substr(taken_);
  if (const auto span = find_message(rest, input_ended_, headers.how, input_limit())) {
    taken_ += span->end;
    return rest.substr(span->begin, span->end - span->begin);
  }
  if (taken_ > 0 || input_ended_) {
    input_ = input_ended_ ? std::string() : std::string(rest);
    input_.shrink_to_fit();
    taken_ = 0;
    reserve_input(input_.size());
  }
  if (!input_ended_ && !closed_)
    request_input();
  return std::nullopt;
}

boost::asio::awaitable<msg::shared_text> rpc::sole_message() {
  const auto deadline = runtime::clock::now() + std::chrono::seconds(input_share_ ? 60 : 10);
  for (;;) {
    const auto seen = version();
    if (is_over())
      throw status(errors::stopped);
    // Flow control holds the rest of a large request back meanwhile.
    if (const auto size = announced_size(); announced_ != nullptr && !input_ended_ &&
                                            size > client_budgets::free_bytes && size <= input_limit()) {
      announced_share_ = share(*std::exchange(announced_, nullptr), user_);
      co_await serving::wait_for_room(announced_share_, size, serving::body_patience);
      continue;
    }
    if (const auto message = take_message()) {
      const auto begin = static_cast<std::size_t>(message->data() - input_.data());
      const auto whole = std::make_shared<const std::string>(std::exchange(input_, {}));
      input_ended_ = true;
      co_return msg::shared_text(std::string_view(*whole).substr(begin, message->size()), whole);
    }
    if (input_ended_ && headers.how == encoding::json)
      co_return "{}";
    if (input_ended_)
      throw status(code::internal, "the request has no message");
    if (runtime::clock::now() >= deadline)
      throw status(code::deadline_exceeded, "the request did not arrive in time");
    co_await changed(seen, deadline);
  }
}

void rpc::send(std::string bytes, share memory) {
  if (is_over())
    return;
  responded_ = true;
  if (bytes.size() > msg::budgets().etcd_uncounted)
    output_share_ = std::move(memory);
  if (output_.empty())
    output_ = std::move(bytes);
  else
    output_.erase(0, std::exchange(sent_, 0)).append(bytes);
  flush();
}

void rpc::mark_sent(std::size_t bytes) {
  const bool was_congested = is_congested();
  sent_ += bytes;
  if (sent_ == output_.size()) {
    std::string().swap(output_);
    sent_ = 0;
    output_share_ = {};
  }
  if (was_congested && !is_congested())
    wake();
}

/// etcd's Go client ends a watch for good after "etcdserver: no leader", and after any text of etcd's own from the login
/// that precedes each stream. With the same code and another text, it tries again.
status rpc::worded_for_retry(status error) const {
  constexpr std::string_view known = "etcdserver: ";
  if (error.number != code::unavailable || headers.how != encoding::grpc || !error.message.starts_with(known))
    return error;
  const bool logs_in = headers.path.ends_with("/Authenticate"); // it may not have been routed
  const bool ends_watch = error.message == errors::no_leader.text
                              ? !headers.requires_leader && (logs_in || headers.path.ends_with("/Watch"))
                              : logs_in;
  return ends_watch ? status(code::unavailable, error.message.substr(known.size())) : error;
}

void rpc::measure(const status& result) const {
  if (what != nullptr && what->is_probe())
    return;
  // A client has left, or is told to open its stream elsewhere.
  const bool ended =
      result.message == errors::stopped.text && (closed_ || (what != nullptr && what->is_long()));
  const bool full = result.message == errors::no_space.text; // a forwarded result has no kind
  serving::etcd_port_metrics.count(ended                            ? http_status::ok
                                   : full                           ? http_status::insufficient_storage
                                   : result.number == code::unknown ? http_status::conflict
                                                                    : http_status_of(result.number));
  if (latencies != nullptr)
    latencies->add(runtime::clock::now() - began);
}

void rpc::finish(const status& result) {
  if (!std::exchange(measured_, true)) // also if its client has given up: those calls are the slowest
    measure(result);
  if (is_over())
    return;
  over_ = true;
  result_ = worded_for_retry(result);
  if (user_.empty()) { // no budget counts it, and it stays until its client reads the refusal
    for (auto* text : {&headers.path, &headers.token, &headers.verb, &input_, credentials.mutable_token()})
      std::string().swap(*text);
    taken_ = 0;
  }
  if (!result.ok() && what != nullptr && what->handler == service::health)
    output_ = msg::json_object().text("health", "false").text("reason", result.message).take();
  else if (!result.ok() && what != nullptr && what->handler == service::checks)
    output_ = result.message;
  else if (!result.ok() && headers.how == encoding::json)
    output_ += json_error(result, what != nullptr && what->streams());
  flush();
  wake();
}

void rpc::close() {
  over_ = closed_ = true;
  wake();
}

void rpc::drain() {
  if (what != nullptr && what->is_long())
    finish(errors::stopped);
}

} // namespace holdfast::etcd
