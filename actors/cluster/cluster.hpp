// This node as a member of its cluster: all that it does about the cluster besides consensus itself. It knows
// who does what and hands every call and every piece of news to one of its parts:
//
//   commands/     the queue, the runner and the plans of commands
//   enrolment/    this node is enrolled, and others are admitted here
//   setup/        `ha init` and `ha join`
//   formation/    the same without a command, from --ha-peers
//   operation/    commands that also ask other members or the host
//   upkeep/       ha-state.json, links and records follow the replicated facts (HST-05, CON-07, CON-08)
//
// What they share is in known_facts. Each run of the actor makes its own. Loop thread only.
#pragma once

#include "actors/cluster/commands/member_commands.hpp"
#include "actors/cluster/enrolment/enrolment.hpp"
#include "actors/cluster/format_gate.hpp"
#include "actors/cluster/formation/formation.hpp"
#include "actors/cluster/hand_over.hpp"
#include "actors/cluster/operation/address_change.hpp"
#include "actors/cluster/operation/restarts.hpp"
#include "actors/cluster/setup/join_tokens.hpp"
#include "actors/cluster/setup/node_setup.hpp"
#include "actors/cluster/trust_exchange.hpp"
#include "actors/cluster/upkeep/cluster_certificate.hpp"
#include "actors/cluster/upkeep/start_comparison.hpp"
#include "actors/cluster/upkeep/trust_watch.hpp"
#include "actors/cluster/upkeep/upkeep.hpp"
#include "actors/cluster/vip_calls.hpp"
#include "actors/runtime/inspection/actor_state.hpp"

#include <memory>

namespace holdfast::cluster {

class cluster : public std::enable_shared_from_this<cluster> {
public:
  explicit cluster(cluster_config config);

  /// Takes the role and members that consensus last published.
  void start();
  /// Runs on with the roots and the token of a synchronous pair. An empty string, or why they could not be written.
  boost::asio::awaitable<std::string> keep_trust(std::vector<msg::trust_root> roots, std::string token);
  void describe_state(runtime::actor_state& out) const;
  /// The actor exits. Leaves what the next run starts from.
  void close();

  [[nodiscard]] std::optional<msg::license_facts> license(const msg::object_view& view) {
    return entitlement_.license(view);
  }

  // From the cluster actor.
  void on_members(const msg::members_ptr& members);
  void on_role(const msg::role_info& role);
  /// On the leader: raft ids of the members that have no vote yet.
  [[nodiscard]] std::vector<std::string> newcomers() const;
  /// The actor `replay` of one of them ended badly. Its vote waits until the next one has lasted a while.
  void on_newcomer_down(const std::string& raft_id, const std::string& reason);
  void on_neighbor(msg::neighbor_event event);
  /// Looks at everything again soon; calls while it looks are taken together.
  void poke();
  boost::asio::awaitable<msg::cluster_answer_ptr> answer(msg::cluster_call call);

private:
  using answer_t = boost::asio::awaitable<msg::cluster_answer>;

  boost::asio::awaitable<void> follow();
  boost::asio::awaitable<void> watch_peer(std::size_t position);
  void compare_starts();
  void renew_trust();
  void note_upgrade();
  boost::asio::awaitable<void> await_certificates();

  answer_t hand_on(msg::enrol_node call) { return enrol(std::move(call)); }
  answer_t enrol(msg::enrol_node call);
  answer_t hand_on(msg::prove_cluster call) { return admission_.prove(std::move(call)); }
  answer_t hand_on(msg::exchange_trust call) { return trust_.answer(std::move(call)); }
  answer_t hand_on(msg::admit_node call) { return admission_.admit(std::move(call)); }
  answer_t hand_on(msg::make_ticket call) { return tickets_.make(std::move(call)); }
  answer_t hand_on(msg::redeem_ticket call) { return tickets_.redeem(std::move(call)); }
  answer_t hand_on(msg::get_introduction) { return tickets_.introduction(); }
  answer_t hand_on(msg::set_certificate call) { return certificate_.replace(std::move(call)); }
  answer_t hand_on(msg::remove_member call) { return commands_.remove(std::move(call)); }
  answer_t hand_on(msg::finish_upgrade call) { return gate_.finish(std::move(call)); }
  answer_t hand_on(msg::hand_over_role call) { return hand_over_.transfer(std::move(call)); }
  answer_t hand_on(msg::take_role call) { return hand_over_.take_role(std::move(call.user)); }
  answer_t hand_on(msg::is_fail_over_safe call) { return stops_.fail_over_safe(call.wait); }
  answer_t hand_on(msg::check_stop call) { return stops_.check(std::move(call)); }
  answer_t hand_on(msg::restart_node call) { return restarts_.restart(std::move(call)); }
  answer_t hand_on(msg::change_address call) { return address_.change(std::move(call)); }
  answer_t hand_on(msg::leave_cluster call) { return commands_.leave(std::move(call)); }
  answer_t hand_on(msg::dissolve_cluster call) { return commands_.dissolve(std::move(call)); }
  answer_t hand_on(msg::take_backup_turn call) {
    return commands_.assign_backups(call, known_.state->consensus_id);
  }

  answer_t hand_on(msg::init_cluster call) { return setup_.init(std::move(call)); }
  answer_t hand_on(msg::join_cluster call) { return setup_.join_with_token(std::move(call)); }
  answer_t hand_on(msg::get_join_progress call) { return setup_.progress(std::move(call)); }
  answer_t hand_on(msg::manage_join_tokens call) { return tokens_.manage(std::move(call)); }
  answer_t hand_on(msg::redeem_join_token call) { return tokens_.redeem(std::move(call)); }
  answer_t hand_on(msg::query_peer call) { return formation_.answer(std::move(call)); }
  answer_t hand_on(msg::renumber_node call) { return own_addresses_.renumber(std::move(call)); }
  answer_t hand_on(msg::manage_priorities call) { return commands_.set_priorities(std::move(call)); }
  answer_t hand_on(msg::member_call call) { return from_member(std::move(call)); }
  answer_t from_member(msg::member_call call);
  answer_t serve_member(const msg::member_request& request, const std::string& caller,
                        const msg::consensus_status& raw);
  void watch_trust();

  cluster_config config_;
  known_facts known_{*config_.loaded};
  own_node node_{config_, known_};
  own_files files_{config_, known_};
  member_client others_{config_, known_, node_};
  cluster_tools tools_{config_, known_, node_, files_, others_};

  command_runner runner_{tools_};
  member_links links_{tools_};
  vip_calls vip_{tools_};
  file_calls held_{tools_, links_};
  entitlement_check entitlement_{tools_};
  member_records records_{tools_};
  cluster_certificate certificate_{tools_};
  state_repair repair_{tools_};
  start_comparison starts_{tools_};
  copies copies_{tools_};
  backup_care backups_{tools_};
  trust_watch trust_watch_{tools_};
  life_cycle life_{tools_, [this] { return shared_from_this(); }};
  routing routing_{tools_, links_, trust_watch_, backups_, life_};
  change_history history_{tools_};
  trust_exchange trust_{tools_};
  hand_over hand_over_{tools_};
  stop_checks stops_{tools_, held_};
  member_commands commands_{tools_, runner_, hand_over_, held_};
  admission admission_{tools_, runner_, entitlement_, records_};
  format_gate gate_{tools_, runner_};
  join_tickets tickets_{tools_, runner_};
  join join_{tools_, links_, records_, repair_, backups_};
  enrolment enrolment_{tools_, links_, entitlement_, tickets_, join_};
  restarts restarts_{tools_, stops_};
  address_change address_{tools_, enrolment_, gate_, runner_};
  join_tokens tokens_{tools_, runner_, tickets_, commands_};
  node_setup setup_{tools_, enrolment_};
  formation formation_{tools_, enrolment_, setup_, life_, tokens_, commands_};
  own_addresses own_addresses_{tools_, enrolment_, links_, gate_};
  upkeep upkeep_{tools_,
                 {links_, routing_, vip_, held_, join_, admission_, records_, certificate_, repair_, copies_,
                  backups_, own_addresses_, history_, [this] {
                    compare_starts();
                    renew_trust();
                    note_upgrade();
                  }}};

  bool following_ = false;
  bool again_ = false;
};

} // namespace holdfast::cluster
