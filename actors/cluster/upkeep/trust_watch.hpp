// What this member tells people of the trust between members: events of the type `trust`, and facts for health and
// metrics. Events go to the active member, whose watchers hear of all members. Bounded: however often somebody knocks,
// one thing is told once in ten minutes, and strangers without a key of the cluster are only counted. Loop thread only.
// Requirements: TLS-11, REM-07.
#pragma once

#include "actors/cluster/cluster_part.hpp"
#include "net/log_limiter.hpp"
#include "store/trust_status.hpp"
#include "util/json_text.hpp"

#include <deque>
#include <set>

namespace holdfast::cluster {

class trust_watch : cluster_part {
public:
  explicit trust_watch(const cluster_tools& with) : cluster_part(with) {}

  /// Finds what is to be told since the last look.
  void look();
  /// Another member gave this one newer roots.
  void note_renewal();
  /// Events wait, and nobody is sending them.
  [[nodiscard]] bool has_news() const;
  boost::asio::awaitable<void> send();
  /// An event of another member, for the watchers here.
  msg::cluster_answer take(const msg::report_trust_event& told, const std::string& caller);

  [[nodiscard]] msg::member_trust_status status() const;
  /// Dates, rank and refused certificates.
  void write_health(msg::member_health& out) const;

private:
  using event = msg::report_trust_event; ///< its key is a ConsensusID, or the number of a root
  /// Shown in health for an hour, or until its cause is gone.
  struct refused_one {
    std::string member; ///< ConsensusID whose name was used; empty: one that is not known here
    std::string why;
    std::chrono::steady_clock::time_point last;
    std::set<std::string>
        raft_ids; ///< that the certificates named; an empty one stands for those beyond the limit
  };
  struct member_key {
    std::string public_key;
    std::chrono::steady_clock::time_point new_until;
  };
  void note_new_keys(std::chrono::steady_clock::time_point now);
  void look_at_refusals(std::chrono::steady_clock::time_point now);
  void forget_rejoined();
  void look_at_certificate(std::chrono::steady_clock::time_point now);
  void tell(event what);
  void tell_watchers(const event& what, const std::string& member) const;

  std::deque<event> waiting_;
  bool sending_ = false;
  std::chrono::steady_clock::time_point next_try_;
  net::log_limiter told_{std::chrono::minutes(10)};
  std::map<std::string, refused_one> refused_; ///< by its cause
  std::map<std::string, member_key> keys_;     ///< by ConsensusID
  std::set<std::string> member_ids_;           ///< raft ids, at the last look
  std::uint64_t renewed_ = 0;
};

} // namespace holdfast::cluster
