#include "actors/serving/listener_set.hpp"

#include "actors/runtime/spawn_function.hpp"
#include "actors/runtime/watched_value.hpp"
#include "util/ip_text.hpp"
#include "util/log_line.hpp"

#include <fmt/ranges.h>
#include <sstream>

namespace holdfast::serving {

namespace {

constexpr std::uint8_t listener_rule = 8; ///< docs/operate/failover.md

/// What `attempt` throws, with the option; otherwise empty.
std::string listen_error(const listener& one, const std::function<void()>& attempt) {
  try {
    attempt();
    return {};
  } catch (const std::runtime_error& error) {
    return error.what() + (one.option.empty() ? "" : " (" + one.option + ")");
  }
}

} // namespace

net::net_address listener_set::address_of(const entry& one) const {
  return {one.fixed_ip.empty() ? ip_ : one.fixed_ip, one.port};
}

net::net_address listener_set::add(listener added, bool required) {
  auto& one = entries_.emplace_back(entry{std::move(added)});
  listen(one);
  if (required && !one.is_open)
    throw std::runtime_error(one.own_error);
  return address_of(one);
}

void listener_set::listen(entry& one) {
  const auto where = address_of(one);
  one.own_error = listen_error(one, [&] {
    if (one.is_open)
      one.server->move_listener(where.ip);
    else
      one.port = one.server->listen(where).port;
    one.is_open = true;
  });
  if (one.fixed_ip.empty())
    one.virtual_error = listen_error(
        one, [&] { one.server->listen_floating_all(virtual_ips_.empty() ? standby_ips_() : virtual_ips_); });
  if (one.probe)
    one.probe->set_host(net::is_unspecified(where.ip) ? "127.0.0.1" : where.ip);
}

void listener_set::listen_all() {
  for (auto& one : entries_)
    listen(one);
  report();
}

// Faults are reported again with each retry, because `consensus` may have restarted.
void listener_set::report() {
  if (!watching_)
    return;
  msg::listener_faults faults;
  std::vector<std::string> at_virtual_ip;
  std::vector<std::string> others;
  for (const auto& one : entries_) {
    const auto& error = !one.own_error.empty()       ? one.own_error
                        : !one.virtual_error.empty() ? one.virtual_error
                                                     : one.probe_error;
    if (error.empty())
      continue;
    faults.push_back({one.part, listener_rule, error});
    (&error == &one.virtual_error ? at_virtual_ip : others).push_back(error);
  }
  msg::log_line("vip_listen_failed").track(fmt::format("{}", fmt::join(at_virtual_ip, "; ")));
  msg::log_line("listener_failed").track(fmt::format("{}", fmt::join(others, "; ")));
  if (std::exchange(has_faults_, !faults.empty()) || has_faults_)
    caf::anon_send(consensus_, msg::listener_atom::value, std::move(faults));
  if (!has_faults_)
    return;
  retry_.expires_after(std::chrono::seconds(1));
  retry_.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
    if (const auto self = weak.lock(); self && !cancelled && self->watching_)
      self->listen_all();
  });
}

void listener_set::watch(const api::listener_probe_config& common,
                         std::function<std::vector<std::string>()> standby_ips) {
  standby_ips_ = std::move(standby_ips);
  watching_ = true;
  for (auto& one : entries_) {
    auto config = common;
    config.where.port = one.port;
    config.connect_only = one.part != msg::part::listener;
    if (!one.fixed_ip.empty())
      config.virtual_ip = nullptr;
    config.accepted = [&one] { return one.server->stats().accepted; };
    config.tell = [this, &one](std::uint32_t failures, const std::string& error) {
      if (one.part == msg::part::listener) { // its first failures are already a sign for the other members
        msg::log_line("api_unreachable").track(error.empty() ? "" : "its API " + error);
        caf::anon_send(consensus_, msg::listener_atom::value, failures);
      } else if (error.empty() != one.probe_error.empty()) {
        one.probe_error = error.empty() ? "" : fmt::format("port {} ({}) {}", one.port, one.option, error);
        report();
      }
    };
    one.probe = std::make_shared<api::listener_probe>(loop_, std::move(config));
    one.probe->open();
  }
  listen_all();
}

void listener_set::stop_watching() {
  watching_ = false;
  for (const auto& one : entries_)
    one.probe->close();
}

msg::vip_clients_actor listener_set::spawn_handle(caf::actor_system& system) {
  using handle = msg::vip_clients_actor;
  const auto behavior = [weak = weak_from_this()](handle::pointer actor) -> handle::behavior_type {
    return {[weak](msg::listen_atom, const std::string& ips) {
              if (const auto self = weak.lock(); self && self->watching_) {
                std::istringstream words(ips);
                self->virtual_ips_.assign(std::istream_iterator<std::string>(words), {});
                self->listen_all();
              }
            },
            [weak, actor](msg::vacate_atom) {
              auto promise = actor->make_response_promise<caf::typed_response_promise<bool>>();
              if (const auto self = weak.lock())
                runtime::spawn(
                    self->loop_, self->vacate(),
                    [self, promise](const std::exception_ptr& thrown) mutable { promise.deliver(!thrown); });
              return promise;
            }};
  };
  return runtime::spawn_function<caf::hidden>(system, behavior);
}

void listener_set::move_to(const std::string& ip) {
  const auto before = std::exchange(ip_, ip);
  std::string error;
  for (auto& one : entries_) {
    listen(one);
    if (one.is_open && error.empty())
      error = one.own_error;
  }
  if (!error.empty())
    ip_ = before;
  listen_all();
  if (!error.empty())
    throw std::runtime_error(error);
}

/// Runs `work` on all servers at once, so that their time limits do not add up.
runtime::task listener_set::on_each(std::function<runtime::task(net::http_server&)> work) {
  const auto running = std::make_shared<runtime::watched_value<std::size_t>>(entries_.size());
  for (const auto& one : entries_)
    runtime::spawn(loop_, work(*one.server), [server = one.server, running](const std::exception_ptr&) {
      running->set(running->get() - 1);
    });
  while (running->get() > 0)
    co_await running->changed(running->version(), runtime::clock::time_point::max());
}

runtime::task listener_set::vacate() {
  std::function<runtime::task(net::http_server&)> work = [ips = virtual_ips_](net::http_server& server) {
    return server.vacate_all(ips, msg::vacate_limit);
  };
  if (!virtual_ips_.empty())
    co_await on_each(std::move(work));
}

runtime::task listener_set::stop(std::chrono::milliseconds drain) {
  return on_each([drain](net::http_server& server) { return server.stop(drain); });
}

} // namespace holdfast::serving
