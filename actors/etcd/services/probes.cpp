#include "actors/etcd/services/probes.hpp"

#include "etcd/import.hpp"

#include <fmt/format.h>

namespace holdfast::etcd {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

/// Empty if it passes. A member that is starting is alive, so no check of /livez comes here.
awaitable<std::string> check_failure(context& shared, std::string_view check) {
  try {
    if (check == "disk_space" && shared.role.routing().disk_full)
      throw status(errors::disk_full);
    if (check == "serializable_read" || check == "linearizable_read") {
      shared.role.require_service();
      const bool linear = check == "linearizable_read";
      const auto how =
          linear && !shared.role.follows_in_pair() ? msg::consistency::linear : msg::consistency::local;
      auto reading = linear ? shared.source.read(how, 1s) : shared.source.applied();
      const auto state = co_await std::move(reading);
      if (!state)
        throw status(code::unavailable, "the store of this member cannot be read: run holdfast doctor");
      if (linear && !shared.role.has_leader())
        throw status(errors::no_leader);
      if (linear)
        require_no_import(state->keys.head);
    }
  } catch (const status& error) {
    co_return error.message;
  }
  co_return "";
}

bool has_option(const rpc& call, std::string_view option) {
  const auto& target = call.headers.path;
  const auto mark = target.find('?');
  return mark != std::string::npos &&
         fmt::format("&{}&", target.substr(mark + 1)).find(fmt::format("&{}", option)) != std::string::npos;
}

[[noreturn]] void fail_probe(std::string_view text) {
  throw status(known_error{code::unavailable, text});
}

runtime::task serve_health_document(context& shared, rpc& call) {
  const std::string_view read =
      has_option(call, "serializable=true&") ? "serializable_read" : "linearizable_read";
  auto reason = co_await check_failure(shared, read);
  if (reason.empty() && !has_option(call, "exclude=NOSPACE&"))
    reason = co_await check_failure(shared, "disk_space");
  if (!reason.empty())
    fail_probe(reason);
  call.send(R"({"health":"true","reason":""})");
}

/// An observer serves every call, and a corrupt store serves no read, so those two checks of etcd always pass.
runtime::task serve_checks(context& shared, rpc& call) {
  static constexpr std::array<std::string_view, 5> checks{"serializable_read", "linearizable_read",
                                                          "data_corruption", "non_learner", "disk_space"};
  const auto path = call.headers.path.substr(0, call.headers.path.find('?'));
  const bool liveness = path.starts_with("/livez");
  const auto slash = path.find('/', 1);
  std::string report;
  bool failed = false;
  for (const auto check : std::span(checks).first(liveness ? 1 : checks.size())) {
    if (slash == std::string::npos ? has_option(call, fmt::format("exclude={}&", check))
                                   : path.substr(slash + 1) != check)
      continue;
    std::string reason;
    if (!liveness)
      reason = co_await check_failure(shared, check);
    failed = failed || !reason.empty();
    report +=
        reason.empty() ? fmt::format("[+]{} ok\n", check) : fmt::format("[-]{} failed: {}\n", check, reason);
  }
  if (slash != std::string::npos && report.empty())
    throw status(code::not_found,
                 "there is no such check: " + path.substr(0, slash) + "?verbose lists them\n");
  if (failed)
    fail_probe(report);
  call.send((has_option(call, "verbose") ? report : "") + "ok\n");
}

/// As in etcd, it does not depend on a quorum.
runtime::task serve_grpc_health(context& shared, rpc& call) {
  using health = pb::HealthCheckResponse;
  const auto bytes = co_await call.sole_message();
  pb::HealthCheckRequest request;
  decode(bytes.substr(), encoding::grpc, request);
  if (!request.service().empty() && !call.what->streams())
    throw status(code::not_found, "unknown service: leave its name empty");
  for (health response; !call.is_over();) {
    const auto reason = co_await check_failure(shared, "serializable_read");
    const auto now = !request.service().empty() ? health::SERVICE_UNKNOWN
                     : reason.empty()           ? health::SERVING
                                                : health::NOT_SERVING;
    if (response.status() != now) {
      response.set_status(now);
      call.send(encode(response, encoding::grpc, false));
    }
    if (!call.what->streams())
      co_return;
    co_await call.changed(call.version(), runtime::clock::now() + 1s);
  }
}

} // namespace

runtime::task serve_probe(context& shared, rpc& call) {
  if (call.what->handler == service::health)
    return serve_health_document(shared, call);
  return call.what->handler == service::checks ? serve_checks(shared, call) : serve_grpc_health(shared, call);
}

} // namespace holdfast::etcd
