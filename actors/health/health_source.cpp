#include "actors/health/health_source.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/runtime/shared/space_tracker.hpp"
#include "util/wall_clock.hpp"

#include <sys/utsname.h>

namespace holdfast::node {

std::chrono::milliseconds health_source::patience_with(msg::part actor) const {
  const auto card = directory->find(msg::duty_table::row(actor).name);
  if (card && card->suspended())
    return std::chrono::milliseconds(1);
  // With one actor down, the report is complete within a second (STA-10).
  return std::chrono::milliseconds(actor == msg::part::consensus ? 800 : 400);
}

bool health_source::is_paired() const {
  return place->get() && place->get()->paired;
}

void health_source::add_published(health_inputs& into) const {
  into.state = ha_state->get();
  into.cluster = cluster->get();
  into.paired = is_paired();
  into.node = node_status(into.consensus);
}

boost::asio::awaitable<msg::member_health> health_source::report() const {
  using msg::part;
  health_inputs in;
  const auto began = runtime::clock::now();
  const auto log = co_await ask->ask(log_writer, patience_with(part::log_writer), msg::digests_atom::value,
                                     std::uint64_t{0});
  in.log = log.value;
  in.log_response_us = (runtime::clock::now() - began) / std::chrono::microseconds(1);
  const auto held = co_await ask->ask(files, patience_with(part::transfer), msg::status_atom::value);
  in.files = held.value.value_or(nullptr);
  const auto linked = co_await ask->ask(links, patience_with(part::links), msg::status_atom::value);
  in.links = linked.value;
  // These two come last, because role and address change fastest.
  const auto address = co_await ask->ask(vip, patience_with(part::vip), msg::status_atom::value);
  in.vip = address.value;
  const auto status = co_await ask->ask(consensus, patience_with(part::consensus), msg::status_atom::value);
  in.consensus = status.value;

  add_published(in);
  in.actors = directory->rows();
  in.errors = msg::logged_errors().current(runtime::clock::now());
  in.installed = installed();
  in.limits = limits;
  utsname host{};
  ::uname(&host);
  in.kernel = std::string(host.release) + " " + host.machine;
  in.supervised = supervised;
  in.state_differs = verdict->differs.load();
  in.time_ms = msg::wall_ms();
  auto out = health_report(in);
  if (tracker)
    out.space_use = tracker->make_report();
  co_return out;
}

boost::asio::awaitable<runtime::asked<msg::vip_report>> health_source::report_vip() const {
  const auto address = co_await ask->ask(vip, std::chrono::milliseconds(800), msg::status_atom::value);
  runtime::asked<msg::vip_report> out{address.status, std::nullopt, address.error};
  if (!address)
    co_return out;
  const auto status =
      co_await ask->ask(consensus, patience_with(msg::part::consensus), msg::status_atom::value);
  health_inputs in;
  in.vip = address.value;
  in.consensus = status.value;
  add_published(in);
  out.value = vip_report(in);
  co_return out;
}

} // namespace holdfast::node
