// links: owns the peer network of this node. It follows the configuration in effect: for each other member
// one pair of diallers (log traffic, bulk) and, while there is a link for log traffic, one peer actor. While
// this node has no link of its own to a member, the link that the member dialled serves instead, because the
// configuration here may be too old to name the member or its address. Everything happens on its executor's
// thread, on which net also calls its observer.
#pragma once

#include "actors/peer/loss_meter.hpp"
#include "actors/peer/peer_actor.hpp"
#include "actors/peer/watch_book.hpp"
#include "messages/escalation.hpp"
#include "messages/files.hpp"
#include "messages/supervision.hpp"
#include "messages/vip.hpp"

#include <boost/asio/any_io_executor.hpp>

#include <map>
#include <memory>
#include <optional>
#include <string>

namespace holdfast::peer {

struct links_config {
  boost::asio::any_io_executor executor;
  runtime::directory_ptr directory;
  msg::consensus_actor consensus; ///< a relay: outlives restarts
  msg::vip_actor vip;             ///< a relay; may be null
  raft::limits limits;
  msg::files_actor files{}; ///< a relay; may be null
  std::uint64_t run = 0;    ///< which start of this daemon it is (msg::actor_life)
  msg::supervisor_channel supervisor{}; ///< may be null
};

/// What net reported, on its way from the observer's callback into the actor's mailbox.
struct link_event {
  enum class kind : std::uint8_t { up, down, dial_failed } what = kind::down;
  std::string peer;
  net::link_purpose purpose = net::link_purpose::raft;
  bool dialled = false; ///< by this node
  net::dial_trouble trouble = net::dial_trouble::network;
  net::peer_link_ptr link; ///< up
  std::string reason;
  std::optional<net::hello_verdict> refusal{}; ///< dial_failed
};
using link_event_ptr = std::shared_ptr<const link_event>;
using event_atom = caf::atom_constant<caf::atom("event")>;

} // namespace holdfast::peer

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::peer::link_event_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::peer::handled_news)

namespace holdfast::peer {

using leave_atom = caf::atom_constant<caf::atom("leave")>;
using links_self = msg::supervising_links_actor::extend<
    caf::reacts_to<caf::tick_atom>, caf::reacts_to<msg::supervise_atom, std::string, msg::supervisor_message>,
    /// A frame about a watch: the member, the frame's type, its body.
    caf::reacts_to<msg::watch_atom, std::string, std::uint8_t, std::string>,
    caf::reacts_to<event_atom, link_event_ptr>, caf::reacts_to<leave_atom, std::string>,
    caf::reacts_to<msg::files_atom, std::string, msg::frame_ptr>,
    /// What a member (raft id) says it holds.
    caf::reacts_to<msg::handled_atom, std::string, handled_news>>;

class links_impl final : public runtime::counting_actor<links_self::base> {
public:
  links_impl(caf::actor_config& cfg, runtime::card_ptr card, links_config config);
  ~links_impl() override;
  behavior_type make_behavior() override;

protected:
  void describe_state(runtime::actor_state& out) const override;
  void abandon() override;

private:
  class observer;
  struct member {
    raft::node_id id;
    std::string address; ///< which this node dials; empty: only the member calls
    member_links_ptr links = std::make_shared<member_links>();
    std::unique_ptr<net::peer_dialler> raft_dialler;
    std::unique_ptr<net::peer_dialler> bulk_dialler;
    msg::peer_actor face; ///< null while the link is down
    std::string trouble;
    bool refused = false; ///< msg::link_row, as handled
    bool untrusted = false;
    std::uint64_t handled = 0;
    std::optional<std::int64_t> clock_beside_steady_ms; ///< its time of day less this node's steady clock
    bool leaving = false; ///< removed; the link stays a while to tell it so (REM-07)
    bool blocked = false;      ///< the last dial
    unsigned failed_dials = 0; ///< in a row, while the connection that the member opened was up
    loss_meter loss;
    std::uint32_t round_trip_us = 0;

    void measure();
    [[nodiscard]] msg::link_quality quality() const;
  };

  static void tell_handled(net::peer_link& link, std::uint64_t index);
  /// Tells every member how far this node is, if it went on or has not told for a while.
  void spread_handled(std::uint64_t index);
  /// To every member whose link is up.
  void spread(std::uint8_t frame, const std::string& body);
  /// To that member, or to every one (""), as far as their links have such frames.
  void send_to(const std::string& to, std::uint8_t frame, const std::string& body);
  std::string set_up(const msg::links_setup_ptr& setup);
  void stop();
  void follow(const msg::members_ptr& members);
  void dial_members();
  void part_with(const std::string& name);
  void forget(member& gone, const std::string& reason);
  static void stop_dialling(member& of);
  void on_event(const link_event& event);
  void link_up(member& of, const link_event& event);
  void redial_all();
  void link_down(member& of, const link_event& event);
  void raise_face(member& of);
  void tell_face(const member& of);
  void drop_face(member& of, const std::string& reason);
  void face_ended(const caf::down_msg& down);
  [[nodiscard]] bool is_gone(raft::node_id id) const;
  [[nodiscard]] std::optional<std::string> admit(const std::string& peer) const;
  [[nodiscard]] std::vector<msg::link_row> rows() const;

  // Watches (links_watches.cpp).
  void watch(const msg::watch_order& order, const caf::actor& watcher);
  void take_watch_frame(const std::string& from, std::uint8_t type, const std::string& body);
  void tick_watches();
  /// Tells the watchers, shows who watches whom, and keeps the ticks coming while somebody does.
  void settle_watches(const std::vector<watch_end>& ends);
  /// False when there is no link to that member that has such frames.
  bool send_watch_frame(const std::string& to, std::uint8_t type, const std::string& body);

  links_config config_;
  msg::links_setup_ptr setup_;
  std::unique_ptr<observer> observer_;
  std::unique_ptr<net::peer_network> network_;
  msg::members_ptr members_;
  std::uint64_t handled_ = 0; ///< by this node
  std::chrono::steady_clock::time_point handled_told_;
  std::map<std::string, member> table_; ///< by node id as text
  watch_book watches_;
  std::map<std::string, caf::actor_addr> watchers_; ///< by name
  bool watches_tick_ = false;                       ///< one is on its way
};

/// Starts it in the lane of its card. Any thread.
[[nodiscard]] links_self start_links(caf::actor_system& system, runtime::card_ptr card, links_config config);

} // namespace holdfast::peer
