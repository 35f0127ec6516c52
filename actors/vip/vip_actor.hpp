// vip: the first of the three that enforce the lease (architecture §7). It unpacks what consensus, the
// cluster, the guard and the members say, asks vip_lease what follows, and passes that on.
#pragma once

#include "actors/runtime/counting_actor.hpp"
#include "actors/vip/guard_link.hpp"
#include "actors/vip/holder_search.hpp"
#include "actors/vip/ticket_book.hpp"
#include "actors/vip/ticket_listener.hpp"
#include "actors/vip/vip_lease.hpp"
#include "actors/vip/vip_notice.hpp"
#include "messages/vip.hpp"

#include <spdlog/common.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace holdfast::vip {

using guard_message_ptr = std::shared_ptr<const to_daemon::message>;
using guard_atom = caf::atom_constant<caf::atom("guard")>;
using lost_atom = caf::atom_constant<caf::atom("lost")>;
using adopted_atom = caf::atom_constant<caf::atom("adopted")>;
using paused_atom = caf::atom_constant<caf::atom("paused")>;
using made_atom = caf::atom_constant<caf::atom("made")>;

} // namespace holdfast::vip

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::vip::guard_message_ptr)

namespace holdfast::vip {

/// The public interface and what the guard and the ticket's socket say.
using vip_self =
    msg::vip_actor::extend<caf::reacts_to<guard_atom, pid_t, guard_message_ptr>,
                           caf::reacts_to<lost_atom, std::string, mono_ns, bool>, caf::reacts_to<paused_atom, mono_ns>,
                           caf::reacts_to<adopted_atom, pid_t, std::string>, caf::reacts_to<made_atom>,
                           caf::reacts_to<msg::ticket_atom, std::string>>;

struct vip_config {
  boost::asio::any_io_executor executor;
  std::shared_ptr<guard_link> guard;
  msg::lease_source_actor consensus; ///< relays
  msg::digest_links_actor links;
  msg::notice_sink_actor watchers;
  /// Called when the guard cannot be replaced any more: the process must hand over, end and be started again.
  std::function<void()> end_daemon;
  msg::vip_clients_actor clients{}; ///< outlives restarts; may be null
};

class vip_impl final : public runtime::counting_actor<vip_self::base> {
public:
  vip_impl(caf::actor_config& cfg, runtime::card_ptr card, vip_config config);
  behavior_type make_behavior() override;

protected:
  void describe_state(runtime::actor_state& out) const override;
  void abandon() override;

private:
  using release_promise = caf::typed_response_promise<bool>;
  using text_promise = caf::typed_response_promise<std::string>;

  void take_setup(const msg::vip_setup_ptr& setup);
  void tell_listener();
  void set_up(const msg::vip_setup_ptr& setup);
  void listen_for_tickets(const std::string& address);
  void from_guard(pid_t worker, const to_daemon::message& said);
  void on_note(const to_daemon::note& note);
  void on_ready(pid_t worker, const to_daemon::ready& ready);
  void on_guard_lost(const std::string& why, mono_ns since, bool after_pause);
  void on_paused(mono_ns length);
  /// Writes a line to the log and tells the watchers.
  void report(spdlog::level::level_enum level, const char* line, vip_change what, std::uint64_t epoch,
              const std::string& detail);
  void tell_watchers(vip_change what, std::uint64_t epoch, const std::string& detail);
  /// Tells the watchers that are connected to this node. `member`: raft id of the member where it happened.
  void pass_on(const std::string& member, const vip_notice& notice);
  void perform(const vip_lease::actions& todo);
  void leave_tickets(std::uint64_t epoch);
  void take_ticket(const std::string& bytes, const std::string& from);
  void take_digest(const std::string& peer, const std::string& bytes);
  void judge_script(const std::string& path, text_promise promise);
  void find_owner(const std::string& cidr, const std::string& interface, text_promise promise);
  /// Answers every question that the lost guard will not answer any more.
  void fail_askers();
  void tick();
  void look_for_holder(mono_ns now);
  void tell_fitness();
  void tell_health(const std::string& trouble);
  [[nodiscard]] msg::vip_status status() const;

  vip_config config_;
  vip_lease rules_;
  /// The worker that the rules speak of. The link may have its heir already, while that news is in the mailbox.
  pid_t worker_ = -1;
  msg::vip_setup_ptr next_setup_; ///< waits until clients have left the present address
  msg::vip_setup setup_;
  bool set_up_ = false;
  std::shared_ptr<ticket_listener> tickets_;
  std::string tickets_at_;
  ticket_book book_;
  std::vector<release_promise> waiting_; ///< answered when the address is off
  struct asker {
    text_promise promise;
    std::string unanswered; ///< the answer when the guard gives none
  };
  std::map<std::uint64_t, asker> askers_;
  std::uint64_t question_; ///< the last nonce; no other life of this actor used it
  struct member_word {
    bool fit = false;
    bool holding = false;
    mono_ns heard = 0;
  };
  std::map<std::string, member_word> members_;
  msg::vip_fitness told_;
  std::string trouble_told_;
  holder_search search_;
  std::uint64_t holder_question_ = 0;
  mono_ns repeated_at_ = 0;
  msg::vip_status counts_;
  mono_ns announced_at_ = 0;
  mono_ns conflict_at_ = 0;
  bool guard_died_ = false; ///< the next guard is not ready yet
};

/// Starts it in the lane of its card. Any thread.
[[nodiscard]] msg::vip_actor start_vip(caf::actor_system& system, runtime::card_ptr card, vip_config config);

} // namespace holdfast::vip
