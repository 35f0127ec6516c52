// The calls that only the active member can answer. The sequencer takes them on that member, and the forwarder on all
// others, so they survive a change of role. Event loop only.
#pragma once

#include "actors/etcd/rpc.hpp"

#include <deque>

namespace holdfast::etcd {

struct queued_call {
  enum class stage : std::uint8_t { queued, running, done };

  pb::Call call;
  std::string user;       ///< whose budget holds the response
  rpc_ptr client;         ///< may be null. If it has left, the call is dropped
  bool forwarded = false; ///< it came from another member, and goes no further
  pb::Result result;
  error_kind kind = error_kind::other; ///< of an error in `result`
  share response_memory;
  status obstacle = errors::no_leader; ///< why it has not been done so far
  stage progress = stage::queued;
  runtime::clock::time_point deadline{}; ///< for its turn
  runtime::watched_value<bool> changes;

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
  void push(const call_ptr& call);
  /// Returns when `call` has a result, which may be that it has timed out.
  static runtime::task wait_for(call_ptr call);

  /// Lease renewals go first, so that a backlog of writes expires no lease. Null if there is none.
  [[nodiscard]] call_ptr pop_renewal() { return pop(renewals_); }
  [[nodiscard]] call_ptr pop_other() { return pop(others_); }
  [[nodiscard]] bool empty() const { return renewals_.empty() && others_.empty(); }

  /// These were certainly not done. They get another turn before all others.
  void put_back(const std::vector<call_ptr>& calls, const status& obstacle);
  /// These may have been done.
  void fail_unknown(const std::vector<call_ptr>& calls);

  runtime::watched_value<bool> changes; ///< set when a call arrives, and when the role changes

private:
  static call_ptr pop(std::deque<call_ptr>& from);
  std::deque<call_ptr>& line_of(const queued_call& call);

  std::deque<call_ptr> renewals_;
  std::deque<call_ptr> others_;
};

} // namespace holdfast::etcd
