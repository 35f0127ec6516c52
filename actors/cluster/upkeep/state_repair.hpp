// A member whose state differs from the cluster's (WAL-06): it stopped serving when it noticed. Who is wrong,
// it or whoever proposed the state hash, is for the members to tell (state_judgement.hpp). Who is right
// serves again; who is wrong stops serving, hands the active role over, sets its log aside and comes back as
// a recovering member. Where that does not help, it stays out of service until people decide
// (state_repairs.hpp). Loop thread only.
#pragma once

#include "actors/cluster/cluster_part.hpp"
#include "actors/cluster/upkeep/state_judgement.hpp"

namespace holdfast::cluster {

class state_repair : cluster_part {
public:
  explicit state_repair(const cluster_tools& with)
      : cluster_part(with), repairs_(with.config.loaded->repairs) {}

  [[nodiscard]] const state_repairs& repairs() const { return repairs_; }

  /// This member's digest at that index, for one that compares. `doubt`: that one doubts its own state.
  [[nodiscard]] msg::cluster_answer own_verdict(std::uint64_t index, bool doubt);
  /// True: look at everything again at once.
  boost::asio::awaitable<bool> judge_if_doubted();
  /// The state that was repaired is gone: a join put it into the backup.
  void forget() { repairs_ = {}; }

private:
  /// What the voting members said of their states at one index.
  struct comparison {
    state_judgement found = state_judgement::undecided;
    std::string agreed; ///< for people: who has which digest
  };

  void keep_doubt(std::uint64_t index);
  boost::asio::awaitable<void> take_equal_state();
  boost::asio::awaitable<void> take_as_right(std::uint64_t index, std::uint64_t doubted);
  boost::asio::awaitable<void> repair(std::uint64_t index);
  boost::asio::awaitable<void> stay_out(std::uint64_t index, comparison how);
  boost::asio::awaitable<bool> keep_repairs();
  boost::asio::awaitable<comparison> compare(std::uint64_t index);

  state_repairs repairs_;
  std::uint64_t doubted_ = 0;      ///< index at which another member's state differs from the proposer's
  std::uint64_t equal_tried_ = 0;  ///< newest equal state that the majority has too
  std::uint64_t stays_out_at_ = 0; ///< no repair is left for the difference at this index
  std::uint64_t undecided_at_ = 0; ///< the log has told that a comparison at this index decided nothing
  std::chrono::steady_clock::time_point compare_again_; ///< no sooner while it stays out
  std::chrono::steady_clock::time_point doubt_again_;   ///< no sooner is `doubted_` compared
  std::chrono::steady_clock::time_point equal_again_;   ///< no sooner is an equal state compared
};

} // namespace holdfast::cluster
