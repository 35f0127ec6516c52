// The end of an upgrade: the cluster's log moves to the newest format that all members read. Until then every
// member may go back to the earlier version; from then on none can, so only an operator decides it. Loop thread
// only.
// Requirements: VER-05.
#pragma once

#include "actors/cluster/enrolment/admission.hpp"

namespace holdfast::cluster {

class format_gate : cluster_part {
public:
  format_gate(const cluster_tools& with, const admission& admits) : cluster_part(with), admits_(admits) {}

  /// On the active, also when another member was asked.
  answer_t finish(msg::finish_upgrade call);
  /// What note_upgrade() keeps is not true any more, and this node is the active one.
  [[nodiscard]] bool is_due() const;
  /// Keeps since when all members could move on, for those who forget to finish.
  boost::asio::awaitable<void> note_upgrade();

  /// For every change that a newcomer is judged by: nobody is taken in while the answer is held. Null: somebody is being taken
  /// in, the members change, or another such change is under way.
  [[nodiscard]] std::shared_ptr<void> keep_newcomers_out();
  static constexpr std::string_view busy_text =
      "A membership or settings change is in progress: try again when that is done";
  /// Writes the cluster's record again, with `change` made to what stands there now.
  boost::asio::awaitable<msg::write_result> change_global(std::function<void(msg::global_record&)> change,
                                                          std::string principal);

private:
  [[nodiscard]] std::vector<std::string> reasons_against() const;
  [[nodiscard]] bool all_upgraded() const;

  const admission& admits_;
  bool noting_ = false;
};

} // namespace holdfast::cluster
