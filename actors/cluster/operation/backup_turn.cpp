#include "actors/cluster/operation/backup_turn.hpp"

#include "actors/cluster/operation/turn_rules.hpp"
#include "actors/cluster/own_record.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

namespace holdfast::cluster {

using boost::asio::awaitable;

namespace {

msg::cluster_answer say_backup_turn(bool named, const std::string& member) {
  return msg::cluster_answer::of(msg::backup_assignment{named, member});
}

} // namespace

awaitable<msg::cluster_answer> backup_turn::ask(msg::take_backup_turn call) {
  const auto place = config_.place ? config_.place->get() : nullptr;
  if (place && place->paired && place->passive) // it can note nothing, so the active node of a pair acts
    co_return say_backup_turn(false, place->active_id);
  const auto raw = co_await node_.status_for_command();
  if (!known_.state->consensus_enabled || raw.active_id == raw.node_id)
    co_return co_await decide(known_.state->consensus_id, call.made);
  auto told = co_await others_.relay(call);
  if (told.status == outcome::not_found)
    co_return refused(outcome::conflict,
                      "The active member runs version 0.1.0, which makes no backups: upgrade it first");
  co_return told;
}

awaitable<msg::cluster_answer> backup_turn::decide(std::string asker, bool made) {
  const auto view = co_await node_.view(msg::consistency::linear);
  if (!view)
    co_return refused(outcome::unavailable,
                      "The active node cannot read the backup assignment: try again in a moment");
  const auto members = msg::read_cluster_facts(*view).members;
  auto record = msg::read_backup_record(*view);
  const auto named = members.find(record.member);
  backup_ground ground;
  ground.asker = asker;
  ground.asker_is_active = asker == known_.state->consensus_id;
  ground.others = members.size() > 1;
  ground.named_is_member = named != members.end();
  ground.named_answers = ground.named_is_member && (record.member == known_.state->consensus_id ||
                                                    known_.is_linked(named->second.raft_id));
  const auto now_ms = static_cast<std::uint64_t>(msg::wall_ms());
  if (!gets_backup_turn(record, ground, now_ms))
    co_return say_backup_turn(false,
                              ground.named_is_member ? name_of_member(record.member, known_, config_) : "");
  const auto name = name_of_member(asker, known_, config_);
  const bool takes_over = record.member != asker;
  if (!takes_over && !made)
    co_return say_backup_turn(true, name);
  record.member = asker;
  record.named_ms = takes_over ? now_ms : record.named_ms;
  record.made_ms = made ? now_ms : record.made_ms;
  msg::transaction tx;
  tx.preconditions.push_back(unchanged_since(*view, msg::cluster_prefix, msg::backup_key));
  tx.mutations.push_back({std::string(msg::cluster_prefix), std::string(msg::backup_key), to_json(record)});
  const auto written = co_await node_.write(std::move(tx));
  if (written.status == msg::write_status::conflict) // the timers of two members rang together
    co_return say_backup_turn(false, "");
  if (written.status != msg::write_status::applied)
    co_return refused(outcome::unavailable, "The backup assignment could not be recorded (" + written.reason +
                                                "): try again in a moment");
  if (takes_over)
    msg::log_line("backup_member_named")
        .with("member", asker)
        .journal(name + " makes the backups from now on.")
        .info();
  co_return say_backup_turn(true, name);
}

} // namespace holdfast::cluster
