// Tracks this node's life cycle state (nodefiles/life_state.hpp), keeps its files current, and applies it to commands.
// Loop thread only.
#pragma once

#include "actors/cluster/cluster_part.hpp"
#include "actors/cluster/lifecycle/life_memory.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string_view>

namespace holdfast::cluster {

class life_cycle : cluster_part {
public:
  /// `owner` returns what keeps this object alive. The first of a process reads the files, before the API starts.
  life_cycle(const cluster_tools& with, std::function<std::shared_ptr<void>()> owner);

  /// Derives the state from the known facts, publishes it, and starts to update the files.
  void observe();
  /// Also true while the cluster rejects a joining node.
  [[nodiscard]] bool is_removed() const { return known_removal() != removal_level::none; }

  /// The refusal, if the state does not allow the call. May adjust a call that it allows.
  [[nodiscard]] std::optional<msg::cluster_answer> admit(msg::cluster_call& call);
  /// Runs the call of that name and completes its response. A node that has left records it before it responds.
  answer_t conclude(std::string_view call, answer_t work);

private:
  [[nodiscard]] life_state derived_state() const;
  [[nodiscard]] removal_level known_removal() const;
  [[nodiscard]] bool is_counted_in() const;
  [[nodiscard]] bool is_settled() const;
  void note_removal();
  void enter(life_state next);
  boost::asio::awaitable<void> update_files();
  boost::asio::awaitable<void> read_removal();
  boost::asio::awaitable<io_error> write_removal();
  boost::asio::awaitable<void> clear_restored();

  life_memory& memory_;
  std::function<std::shared_ptr<void>()> owner_;
  std::string
      read_for_; ///< the membership ID for which the record was read; an undone join restores an older one
  std::optional<removal_level> written_; ///< for that ID; nothing: the file may be stale
  bool restored_cleared_ = false;
  bool updating_ = false;
};

} // namespace holdfast::cluster
