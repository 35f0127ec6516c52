// The calls that only the active member can answer. The sequencer takes them on that member, and the forwarder on all
// others, so they survive a change of role. Primary loop only.
#pragma once

#include "actors/audit/rules.hpp"
#include "actors/etcd/member_role.hpp"
#include "actors/etcd/rpc.hpp"
#include "actors/serving/round_robin.hpp"

#include <array>

namespace holdfast::etcd {

/// Users take turns within a lane. Each lane is forwarded in its own batches, because a batch is as slow as its last call.
enum class call_lane : std::uint8_t {
  renewal,
  light, ///< its user had hardly any other call under way
  bulk,
};
inline constexpr std::array call_lanes{call_lane::renewal, call_lane::light, call_lane::bulk};

struct queued_call {
  enum class stage : std::uint8_t { queued, running, done };

  pb::Call call;
  std::string user;       ///< whose turn it takes, and whose budget holds the response
  rpc_ptr client;         ///< may be null. If it has left, the call is dropped
  bool forwarded = false; ///< it came from another member, and goes no further
  pb::Result result;
  error_kind kind = error_kind::other; ///< of an error in `result`
  share response_memory;
  std::optional<status> obstacle; ///< why its last attempt failed
  stage progress = stage::queued;
  call_lane lane = call_lane::renewal;
  share under_way; ///< counts it for its user
  runtime::clock::time_point arrived{};
  std::int64_t planned_ns = 0;        ///< when it was last evaluated or forwarded, by the steady clock
  bool is_deleting = false;           ///< it has committed, and waits for the rest of its deletion
  bool changed_keys = false;          ///< in its last evaluation
  std::vector<audit::change> audited; ///< the same; empty without --audit-writes
  runtime::watched_value<bool> changes;

  /// ip:port, also if another member has forwarded the call.
  [[nodiscard]] const std::string& client_address() const {
    return client ? client->origin->peer : call.client();
  }
  void set_error(const status& error);
  /// Throws the result if it is an error.
  void require_success() const;
  void complete();
  /// Doing it twice does no harm.
  [[nodiscard]] bool is_idempotent() const;
};
using call_ptr = std::shared_ptr<queued_call>;

class call_queue {
public:
  /// `role` outlives this.
  explicit call_queue(const member_role& role) : role_(role) {}

  void push(const call_ptr& call);
  /// Returns when `call` has a result, which may be that it has timed out.
  runtime::task wait_for(call_ptr call) const;

  /// Null if there is none.
  [[nodiscard]] call_ptr pop(call_lane lane);
  /// From the light and the bulk lane in turn.
  [[nodiscard]] call_ptr pop_other();
  [[nodiscard]] bool empty(call_lane lane) { return line_of(lane).calls.empty(); }
  /// When the first of the queued renewals arrived, or the end of time. O(users).
  [[nodiscard]] runtime::clock::time_point oldest_renewal();

  /// These were certainly not done. They get another turn before their users' other calls.
  void put_back(const std::vector<call_ptr>& calls, const std::optional<status>& obstacle = {});
  /// It was not done, and gets no further turn until resume().
  void postpone(const call_ptr& call);
  void resume();
  /// These may have been done. Those that are no longer running are left alone.
  void fail_unknown(const std::vector<call_ptr>& calls);

  /// The role has changed: sets all of the following.
  void wake_all();
  [[nodiscard]] runtime::watched_value<bool>& arrivals(call_lane lane) { return line_of(lane).arrivals; }
  runtime::watched_value<bool> changes; ///< set when there is a call for pop_other()

private:
  struct line {
    serving::round_robin<call_ptr> calls;
    runtime::watched_value<bool> arrivals;
  };
  line& line_of(call_lane lane) { return lines_.at(static_cast<std::size_t>(lane)); }
  void wake(call_lane lane);
  /// For its turn.
  [[nodiscard]] runtime::clock::time_point deadline_of(const queued_call& call) const;
  void refuse(queued_call& call) const;

  const member_role& role_;
  std::array<line, call_lanes.size()> lines_;
  net::byte_budget under_way_{SIZE_MAX, SIZE_MAX};
  std::vector<call_ptr> postponed_;
  bool bulk_is_next_ = false;
};

} // namespace holdfast::etcd
