// The steps of a planned switchover: clients leave the virtual IP, the address is released, and leadership moves.
#include "actors/consensus/consensus_actor.hpp"

#include "util/log_line.hpp"

namespace holdfast::consensus {

bool consensus_impl::has_best_links() const {
  bool any_worse = false;
  for (const auto& [id, peer] : peers_) {
    const auto* digest = digests_.of(id, now());
    const auto* member = core_ ? core_->members().find(id) : nullptr;
    if (digest == nullptr || member == nullptr || !member->voter || member->observer)
      continue;
    if (!digest->shows(rule_of_links))
      return false;
    any_worse = true;
  }
  return any_worse && own_.illness.empty() && !own_.draining;
}

consensus_impl::admin_promise consensus_impl::hand_over_as_asked(raft::node_id target, std::uint64_t limit_ms,
                                                                 const msg::departure& detail) {
  auto objection = objection_to(target);
  if (target.is_nil() && !detail.user.empty() && has_best_links())
    objection =
        "every other member has worse links, and would return the role (rule R15); see holdfast status";
  if (!objection.empty()) {
    auto refused = make_response_promise<admin_promise>();
    refused.deliver(msg::admin_result{false, std::move(objection)});
    return refused;
  }
  const auto context = next_context_++;
  auto promise = expect_outcome(context);
  if (core_ && core_->is_leader() && !own_.cannot_serve)
    announce_leaving("asked", detail.reason, detail.user);
  begin_transfer(context, target, std::chrono::milliseconds(limit_ms));
  return promise;
}

void consensus_impl::begin_transfer(std::uint64_t context, raft::node_id target, raft::duration limit) {
  if (!config_.clients || !vip_.holding || vip_.link_down || health_.requests_stand_still())
    return release_and_transfer(context, target, limit);
  ++vacating_;
  auto asked = request(config_.clients, 2 * msg::vacate_limit, msg::vacate_atom::value);
  const auto proceed = [this, context, target, limit, id = asked.id()] {
    cancel_timeout(id);
    --vacating_;
    release_and_transfer(context, target, limit);
  };
  asked.then([proceed](bool) { proceed(); }, [proceed](const caf::error&) { proceed(); });
}

/// Takes the virtual address off before leadership moves. Then the successor need not wait until this node's
/// lease has run out (raft::ev::transfer).
void consensus_impl::release_and_transfer(std::uint64_t context, raft::node_id target, raft::duration limit) {
  if (!config_.vip || !core_ || !core_->is_leader())
    return transfer(context, target, limit, false);
  ++letting_go_; // from here on tell_lease() says "not active", so vip does not take the address again
  tell_lease();
  const auto then = [this, context, target, limit](bool released) {
    transfer(context, target, limit, released);
    --letting_go_;
    tell_lease();
  };
  release_address(then, false);
}

/// `late`: an earlier request ran into its timeout, and the address is not off yet.
void consensus_impl::release_address(const std::function<void(bool released)>& then, bool late) {
  static constexpr auto release_limit = std::chrono::milliseconds(300);
  auto asked = request(config_.vip, release_limit, msg::release_atom::value, false);
  const auto answered = [this, then, id = asked.id()](bool released) {
    cancel_timeout(id);
    then(released);
  };
  asked.then(answered, [this, answered, then, late](const caf::error& why) {
    // The address may still be on: the operator's script takes its time, or there is no guard and the kernel
    // will drop the address later. A successor now would be a second holder.
    const raft::instant off{vip_.off_at_us};
    if (why != caf::sec::request_timeout || now() >= off + release_limit)
      return answered(false);
    if (!late)
      msg::log_line("hand_over_waits")
          .with("reason", "this node has not released the virtual IP yet")
          .with("at_most_ms", std::max<std::int64_t>(0, (off - now()).count() / 1000))
          .warn();
    release_address(then, true);
  });
}

} // namespace holdfast::consensus
