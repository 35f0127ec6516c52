#include "actors/standby/roles/role_plan.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::standby {

namespace {

using msg::standby_role;

role_answer refuse_change(std::string text) {
  return {role_answer::step::refuse, std::move(text)};
}

bool had_everything(const msg::sink_news& sink) {
  return sink.state == msg::sync_state::in_sync;
}

std::string missing_text(const msg::sink_news& sink) {
  if (sink.source_last > sink.on_disk)
    return std::to_string(sink.source_last - sink.on_disk) +
           " changes of the last active node are missing here";
  return "this node was not in sync at its last contact with the active node, or has had no contact since it "
         "started";
}

/// Nobody is active and nobody gave the role up.
role_answer plan_promotion_alone(const role_wish& wish, const msg::role_record& own,
                                 const msg::sink_news& sink, const std::vector<heard_epoch>& heard) {
  const bool outdated = own.seen > own.own || std::ranges::any_of(heard, [&own](const heard_epoch& one) {
                          return one.now > own.own;
                        });
  if (own.role == standby_role::yielded && !outdated) {
    if (!wish.has_peers || (!heard.empty() && !wish.peer_silent))
      return {role_answer::step::promote, {}}; // nobody can have more than the one that was active last
    const std::string risk =
        "Another node does not respond and may have been active after this one. Acknowledged writes of "
        "either node may be lost when they meet again";
    if (!wish.force)
      return refuse_change(risk + ". Start that node first, or add --force");
    return {role_answer::step::promote, risk};
  }
  const auto better = std::find_if(heard.begin(), heard.end(), [&](const heard_epoch& one) {
    return one.now >= own.own && one.index > sink.on_disk;
  });
  if (better != heard.end() && !wish.force)
    return refuse_change("Node " + better->node +
                         " has more of the last active node's changes: run `holdfast system "
                         "active` there, or add --force to lose them");
  if (better != heard.end())
    return {role_answer::step::promote,
            "Promoted by force: acknowledged writes that only node " + better->node + " has may be lost"};
  if (had_everything(sink) && own.seen <= std::max(own.own, sink.now))
    return {role_answer::step::promote,
            "The active node does not respond. This node has everything up to index " +
                std::to_string(sink.on_disk) +
                "; writes that the other node acknowledged after it lost this standby are missing"};
  if (!wish.force)
    return refuse_change("The active node does not respond, and " + missing_text(sink) +
                         ". Acknowledged writes may be lost: to continue without them, add --force");
  return {role_answer::step::promote,
          "Promoted by force, so acknowledged writes may be lost: " + missing_text(sink)};
}

role_answer plan_promotion(const role_wish& wish, const msg::role_record& own, const msg::sink_news& sink,
                           const std::vector<heard_epoch>& heard) {
  if (own.role == standby_role::active)
    return {role_answer::step::nothing, {}};
  if (own.role == standby_role::promoting)
    return refuse_change("This node is being promoted already");
  // Without the node that overtook it the healing never ends.
  const bool left_alone = !sink.forked && std::ranges::all_of(heard, [](const heard_epoch& one) {
    return one.role == standby_role::passive || one.role == standby_role::waiting;
  });
  if (own.role == standby_role::diverged && !(wish.force && left_alone))
    return refuse_change("This node is still quarantining writes made after another node was promoted: try "
                         "again once it is a standby. If that node is permanently lost, add --force");
  if (!own.complete)
    return refuse_change(
        "The initial copy of the active node's data never completed: there is nothing to serve");
  const heard_epoch* active = nullptr;
  const heard_epoch* gone = nullptr;
  for (const auto& one : heard) {
    const bool on_its_way = one.role == standby_role::active || one.role == standby_role::promoting;
    if (on_its_way && (active == nullptr || active->now < one.now))
      active = &one;
    if (one.role == standby_role::yielded && one.now >= own.own && (gone == nullptr || gone->now < one.now))
      gone = &one;
  }
  if (active != nullptr && wish.force && active->role == standby_role::active)
    return {role_answer::step::take, {}};
  if (active != nullptr)
    return refuse_change(
        "Node " + active->node +
        " is active: run `holdfast system passive` there first, or add --force here to make it step down");
  if (gone != nullptr)
    return {role_answer::step::fetch, {}};
  return plan_promotion_alone(wish, own, sink, heard);
}

role_answer plan_yield(const role_wish& wish, const msg::role_record& own,
                       const std::vector<msg::stream_row>& streams) {
  if (own.role == standby_role::promoting)
    return refuse_change("This node is being promoted: try again once it serves");
  if (own.role != standby_role::active)
    return {role_answer::step::nothing, {}};
  const bool somebody = std::any_of(streams.begin(), streams.end(), [](const msg::stream_row& one) {
    return one.purpose == msg::stream_purpose::standby && one.state == msg::sync_state::in_sync;
  });
  if (somebody)
    return {role_answer::step::yield, {}};
  if (!wish.force)
    return refuse_change(
        "No standby is in sync: none could take over without data loss. To stop serving anyway, add --force");
  return {role_answer::step::yield, "No standby was in sync; promoting one may lose acknowledged writes"};
}

} // namespace

start_role plan_start(const start_facts& facts) {
  start_role out;
  if (!facts.enabled)
    return out;
  out.paired = true;
  if (!facts.record) {
    out.role = facts.passive ? standby_role::waiting : standby_role::active;
    return out;
  }
  const auto& last = *facts.record;
  out.role = last.role;
  const bool to_active = facts.edited && !facts.passive;
  const bool to_passive = facts.edited && facts.passive;
  if (last.role == standby_role::waiting && to_active && last.seen.number == 0) {
    out.role = standby_role::active; // it never met another node: this is its first start once more
    out.adopts = true;
  } else if (to_active && last.complete &&
             (last.role == standby_role::passive || last.role == standby_role::yielded)) {
    out.role = standby_role::promoting;
    out.forced = true;
  } else if (last.role == standby_role::active && to_passive) {
    out.role = standby_role::yielded;
  }
  out.ask_first = out.role == standby_role::active && last.role == standby_role::active;
  out.adopts = out.adopts || (out.ask_first && facts.empty_log);
  return out;
}

msg::role_record begin_record(const start_role& start, const std::optional<msg::role_record>& last,
                              const std::string& self) {
  auto out = last.value_or(msg::role_record{});
  if (start.forced)
    return promoted(std::move(out), self, true);
  out.role = start.role;
  if (start.role == standby_role::active && out.own.number == 0) {
    out.own = {1, self};
    out.seen = out.own;
    out.complete = true;
    out.begun = 1; // whatever this node has is the beginning of the pair's data
  }
  return out;
}

msg::role_record promoted(msg::role_record last, const std::string& self, bool forced) {
  last.role = standby_role::promoting;
  last.own = {std::max(last.own.number, last.seen.number) + 1, self};
  last.seen = last.own;
  last.forced = forced;
  last.begun = 0;
  return last;
}

role_answer plan_change(const role_wish& wish, const msg::role_record& own, const msg::sink_news& sink,
                        const std::vector<heard_epoch>& heard, const std::vector<msg::stream_row>& streams) {
  return wish.active ? plan_promotion(wish, own, sink, heard) : plan_yield(wish, own, streams);
}

bool overtaken(const msg::epoch& own, const msg::epoch& heard) {
  return own < heard;
}

bool has_lost(const msg::epoch& own, std::uint64_t last, const heard_epoch& other) {
  return last != 0 && other.role == standby_role::passive && other.now == own && other.index > last;
}

} // namespace holdfast::standby
