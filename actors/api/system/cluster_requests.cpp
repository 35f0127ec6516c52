#include "actors/api/system/cluster_requests.hpp"

#include "actors/api/system/given_reason.hpp"
#include "objects/bootstrap.hpp"
#include "util/log_line.hpp"

namespace holdfast::api {

using boost::asio::awaitable;

namespace {

/// Tells the journal who asks for the change and why, before it is tried: what comes of it has entries of its own.
plain_handler with_reason_noted(plain_handler run, std::string_view pattern) {
  const auto path = pattern.substr(0, pattern.find("/{"));
  const std::string what(path.ends_with("/node") ? "remove" : path.substr(path.rfind('/') + 1));
  return [run = std::move(run), what](request_context& ctx) {
    if (const auto why = given_reason(ctx); !why.empty())
      msg::log_line("change_asked")
          .with("change", what)
          .with("principal", caller_of(ctx))
          .with("why", why)
          .journal(caller_of(ctx) + " asked for `" + what + "`: " + why)
          .info();
    return run(ctx);
  };
}

} // namespace

/// Passes a call on to the actor `cluster`, and its answer back.
awaitable<net::http_response> ask_cluster(request_context& ctx, system_services& with,
                                          msg::cluster_call call) {
  const std::string name(name_of(call));
  auto answer = co_await with.node.cluster(std::move(call));
  co_return render(ctx, name, answer);
}

std::string caller_of(const request_context& ctx) {
  return ctx.who ? std::string(ctx.who->name()) : std::string();
}

/// Checks the password now. with.default_password comes from the last look, and a node that has just started
/// had none.
awaitable<bool> everybody_knows_password(system_services& with) {
  const auto read = co_await with.shared.store.read(msg::consistency::local);
  if (!read.view)
    co_return with.default_password;
  auto look = [view = read.view] { return default_password_stands(*view); };
  co_return co_await with.auth.run_blocking(std::move(look));
}

void add_cluster_route(router& into, system_services& with, net::http_method method, const char* path,
                       const admit& who, system_handler run) {
  const bool controls = who.what() == admit::rule::superuser && method != net::http_method::get;
  const auto handler = bind_handler(run, with);
  into.add(method, path, who, controls ? with_reason_noted(handler, path) : handler);
}

} // namespace holdfast::api
