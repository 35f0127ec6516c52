// The cluster's side of an enrolment: it proves itself, judges the candidate and takes it in. Loop thread
// only.
#pragma once

#include "actors/cluster/commands/command_runner.hpp"
#include "actors/cluster/enrolment/enrolment_rules.hpp"
#include "actors/cluster/entitlement_check.hpp"
#include "actors/cluster/upkeep/member_records.hpp"
#include "actors/runtime/clock.hpp"

namespace holdfast::cluster {

/// What a root of the cluster signs for whoever asks.
[[nodiscard]] std::string proof_text(const std::string& nonce, const std::string& fingerprint);
/// A nonce that begins so is signed for the certificate of the answering node alone, and not for the cluster's, whose key
/// removed members have. Newcomers of 0.1.0 do not ask for that.
inline constexpr std::string_view own_certificate_nonce = "own-";

class admission : cluster_part {
public:
  admission(const cluster_tools& with, command_runner& runner, entitlement_check& entitlement,
            member_records& records)
      : cluster_part(with), runner_(runner), entitlement_(entitlement), records_(records) {}

  answer_t prove(msg::prove_cluster call);
  answer_t admit(msg::admit_node call);
  /// Tries the candidate's address for a fellow member. Empty, or why it cannot be reached.
  boost::asio::awaitable<std::string> reach(std::string candidate_id, std::string address);
  /// Takes the turn from a candidate that has not returned: after a minute, or after 5 s if a removal waits.
  void expire();
  /// Whether that node is being added, so that it is too early to say that it is not a member.
  [[nodiscard]] bool is_adding(const std::string& raft_id) const { return adding_ == raft_id; }

private:
  /// A candidate keeps its turn between its two calls.
  struct reservation {
    command_turn turn;
    std::string consensus_id;
    std::string api_url;
    std::string raft_id{}; ///< what it was told to be
    std::chrono::steady_clock::time_point checked{};
  };

  answer_t check(const candidate& who, reservation& own);
  answer_t add(const candidate& who, const reservation& own);
  boost::asio::awaitable<bool> has_beginning(log_end theirs);

  command_runner& runner_;
  entitlement_check& entitlement_;
  member_records& records_;
  std::optional<std::string> adding_;   ///< a raft id
  std::optional<reservation> reserved_; ///< a running call owns its reservation instead
};

} // namespace holdfast::cluster
