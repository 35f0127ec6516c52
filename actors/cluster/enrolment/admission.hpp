// The cluster's side of an enrolment: it proves itself, judges the candidate and takes it in. Loop thread
// only.
#pragma once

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
  admission(const cluster_tools& with, entitlement_check& entitlement, member_records& records)
      : cluster_part(with), entitlement_(entitlement), records_(records) {}

  answer_t prove(msg::prove_cluster call);
  answer_t admit(msg::admit_node call);
  /// Tries the candidate's address for a fellow member. Empty, or why it cannot be reached.
  boost::asio::awaitable<std::string> reach(std::string candidate_id, std::string address);
  [[nodiscard]] bool under_way() const { return under_way_ && runtime::clock::now() < ends_; }

private:
  answer_t check(const candidate& who);
  answer_t add(const candidate& who);
  boost::asio::awaitable<bool> has_beginning(log_end theirs);

  entitlement_check& entitlement_;
  member_records& records_;
  bool under_way_ = false;
  std::chrono::steady_clock::time_point ends_;
  std::string consensus_id_; ///< of whom it is for
  std::string raft_id_;      ///< what it was told to be
  std::uint64_t number_ = 0; ///< counts them: what outlived its time ends no later one
};

} // namespace holdfast::cluster
