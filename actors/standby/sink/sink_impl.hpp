// The sink: stands in the place of consensus on a node that follows an active one. It writes the entries of the stream through
// the same log_writer and has replay apply them, so `wal/` equals the source's byte for byte and nobody else in the node knows
// the difference. It proposes nothing, votes for nobody and leads nothing. sink_plan.hpp decides; the actor does.
// Requirements: SYN-05, SYN-06, SYN-19.
#pragma once

#include "actors/runtime/shared/group_snapshot.hpp"
#include "actors/runtime/task_actor.hpp"
#include "actors/standby/sink/sink_plan.hpp"
#include "actors/standby/sink/source_link.hpp"
#include "messages/standby.hpp"
#include "store/space/capacity.hpp"
#include "util/fatal.hpp"

#include <boost/asio/any_io_executor.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::standby {

using heard_frame = std::shared_ptr<const msg::stream_frame>;
using heard_atom = caf::atom_constant<caf::atom("heard")>;
using lost_atom = caf::atom_constant<caf::atom("lost")>;

} // namespace holdfast::standby

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::standby::heard_frame)

namespace holdfast::standby {

struct sink_config {
  boost::asio::any_io_executor executor;
  msg::standby_actor room; ///< a relay: hears sink_news
  std::string token;       ///< secret; of the first contact
  net::private_key member_key = net::private_key::generate();
  msg::fatal_handler fatal;
  std::string hostname; ///< for people
  /// What the node runs with now; its roots make the certificate that the source is shown. May answer null.
  std::function<msg::ha_state_ptr()> ha_state;
  /// Keeps what the first contact gave. An empty string, or what failed.
  keep_trust_call keep_trust;
  /// Fetches the content that entries name from the source. Null: nobody waits for content, and none is promised.
  msg::following_files_actor files{};
  std::shared_ptr<runtime::group_snapshot> snapshot = std::make_shared<runtime::group_snapshot>();
  space::tracker_ptr tracker{};
};

/// The public interface and what the actor says to itself: a frame came, or the connection is gone and why.
using sink_self =
    msg::sink_actor::extend<caf::reacts_to<heard_atom, heard_frame>, caf::reacts_to<lost_atom, std::string>>;

class sink_impl final : public runtime::task_actor<sink_self::base> {
public:
  sink_impl(caf::actor_config& cfg, runtime::card_ptr card, sink_config config);
  behavior_type make_behavior() override;

protected:
  void describe_state(runtime::actor_state& out) const override;
  void abandon() override;

private:
  void refuse_proposal(std::uint64_t context);
  void refuse_read(std::uint64_t context);
  void note_lost(const std::string& why);
  void note_installed(bool good);
  void note_applied(std::uint64_t index);
  void follow(const msg::sink_orders_ptr& orders);
  void start(const msg::recovered_ptr& found);
  /// What the log holds and replay has not applied is read in pieces; the stream begins after it.
  void begin(const msg::log_digest& end);
  void read_on();
  void read_history();
  void hand_over(const raft::ev::log_entries& read);
  void open_link();
  void perform(sink_steps steps);
  /// The same for what the next frame of the stream waits for.
  void perform_and_go_on(sink_steps steps);
  void write(const sink_steps& steps);
  void apply(msg::apply_batch batch);
  void compare();
  void fetch(const msg::blob& wanted);
  /// transfer hears where content is to be had, and says up to which entry all of it is here.
  void follow_files();
  void renew_holder();
  void tick();
  void tell_commit();
  void tell_capacity();
  void take_disk_state(bool full, const std::string& why);
  void tell_news();
  void note_progress();
  void tell_role();
  [[nodiscard]] msg::consensus_status status() const;

  sink_config config_;
  std::optional<source_link> link_;
  std::optional<sink_plan> plan_;
  msg::log_writer_actor log_writer_;
  msg::replay_group_actor replay_;
  msg::role_observer_actor observer_of_role_;
  msg::recovered_ptr found_;
  msg::sink_orders_ptr orders_;
  std::optional<raft::snapshot_meta> coming_; ///< the base that is being received
  std::optional<chain_check> uncompared_;     ///< the newest one; looked at with the next tick
  std::uint64_t applied_ = 0;
  std::uint64_t files_ = 0;        ///< all content that entries up to here name is held
  msg::content_holder_ptr holder_; ///< the node that content is fetched from; null: none was reached
  std::vector<msg::trust_root> holder_roots_; ///< for which what it is shown was made
  std::chrono::steady_clock::time_point holder_made_;
  std::uint64_t last_found_ = 0; ///< end of the log when this life began
  std::uint64_t read_up_to_ = 0;
  raft::entry newest_;             ///< that replay was given; without its payload
  std::uint64_t handed_bytes_ = 0; ///< given to replay since it last had applied everything
  bool waits_for_replay_ = false;  ///< the next frame is not asked for before it has
  std::uint64_t commit_told_ = 0;
  msg::sink_news told_;
  std::chrono::steady_clock::time_point heard_{}; ///< when the last frame came
  std::uint64_t ticks_ = 0;
  bool reading_ = false;
  bool asking_files_ = false;
  bool disk_full_ = false;
  std::vector<msg::part_fault> actor_faults_;
  std::vector<msg::service_status> services_;
  std::string file_root_trouble_;
  /// Set from a failure of the file root until this node again has the content that the log names up to this index.
  std::optional<std::uint64_t> refill_to_;
};

/// Starts it on the event loop. Any thread.
[[nodiscard]] msg::sink_actor start_sink(caf::actor_system& system, runtime::card_ptr card,
                                         sink_config config);

} // namespace holdfast::standby
