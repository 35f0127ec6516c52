// The part of the vip actor that deals in release tickets: the proof that a holder is gone. It leaves this
// node's own with the guard, and judges and relays those of others.
#include "actors/vip/release_ticket.hpp"
#include "actors/vip/vip_actor.hpp"
#include "util/log_line.hpp"

#include <utility>

namespace holdfast::vip {

namespace {

std::string source_of(const std::string& address) {
  return address.substr(0, address.rfind(':'));
}

} // namespace

void vip_impl::listen_for_tickets(const std::string& address) {
  if (tickets_)
    tickets_->close();
  tickets_.reset();
  tickets_at_.clear();
  if (address.empty())
    return msg::resolve_error("vip_tickets_not_heard");
  const auto self = caf::actor_cast<caf::actor>(this->address());
  tickets_ = std::make_shared<ticket_listener>(config_.executor, [self](std::string bytes) {
    caf::anon_send(self, msg::ticket_atom::value, std::move(bytes));
  });
  if (const auto why = tickets_->open(address); !why.empty()) {
    msg::log_line("vip_tickets_not_heard").with("at", address).with("reason", why).raise();
    tickets_.reset();
    return;
  }
  tickets_at_ = address;
  msg::resolve_error("vip_tickets_not_heard");
}

/// The proof that this holder is gone is left with the guard before it holds.
void vip_impl::leave_tickets(std::uint64_t epoch) {
  if (setup_.root_keys.empty())
    return;
  to_guard::tickets out;
  out.epoch = epoch;
  out.payload = sign_ticket({epoch, setup_.cluster_id, setup_.self}, setup_.root_keys.front());
  out.source_ip = source_of(setup_.own_address);
  out.targets = setup_.targets;
  if (out.targets.size() > max_ticket_targets)
    out.targets.resize(max_ticket_targets);
  config_.guard->send(out);
}

void vip_impl::take_ticket(const std::string& bytes, const std::string& from) {
  const auto verdict = book_.judge(bytes, from, setup_, rules_.last_lease());
  const auto& ticket = verdict.ticket;
  if (verdict.fate == ticket_fate::repeated) {
    ++counts_.tickets_repeated;
  } else if (verdict.fate == ticket_fate::refused) {
    if (++counts_.tickets_refused == 1 || counts_.tickets_refused % 1000 == 0)
      msg::log_line("vip_ticket_refused")
          .with("reason", verdict.reason)
          .with("holder", ticket.holder)
          .with("epoch", ticket.epoch)
          .with("from", from)
          .with("count", counts_.tickets_refused)
          .warn();
  } else {
    ++counts_.tickets_taken;
    msg::log_line("vip_ticket")
        .with("holder", ticket.holder)
        .with("epoch", ticket.epoch)
        .with("from", from)
        .info();
    send(config_.consensus, msg::ticket_atom::value, ticket.epoch);
    if (verdict.pass_on) {
      ++counts_.tickets_relayed;
      send(config_.links, msg::ticket_atom::value, bytes);
    }
  }
}

} // namespace holdfast::vip
