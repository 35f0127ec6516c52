// The way back when a majority of a cluster is lost for good (`holdfast ha recover`): one stopped member goes
// on alone with all it holds, as a cluster of its own with a new id, root and token. So the lost ones are
// strangers to it, should one ever start again. Blocking; on a machine where the daemon does not run.
// Requirements: C-18.
#pragma once

#include "nodefiles/instance_lock.hpp"
#include "store/ha_state.hpp"

#include <wal/log.hpp>
#include <wal/meta_pair.hpp>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace holdfast::cluster {

class lone_survivor {
public:
  /// Takes the lock of the base root and reads what is there; the log is recovered as by a start. Null:
  /// `error` says why this member cannot go on alone. `wal`: the log's folder; empty: the one below the base
  /// root.
  [[nodiscard]] static std::unique_ptr<lone_survivor> open(const std::string& base_root,
                                                           const std::string& wal, std::string& error);

  [[nodiscard]] const msg::ha_state& state() const { return state_; }
  /// The end of what this member holds: the higher term wins, then the higher index.
  [[nodiscard]] std::uint64_t last_term() const { return log_->last_term().value; }
  [[nodiscard]] std::uint64_t last_index() const { return log_->last_index().value; }

  /// Makes the new cluster. The log is changed last: cut short before that, the member is as it was but for
  /// its links to the others, and the same once more completes it. Returns an empty string or what failed.
  [[nodiscard]] std::string go_on_alone();

private:
  lone_survivor(std::string base_root, wal::file_system& fs);
  [[nodiscard]] std::string read(const std::string& wal);
  [[nodiscard]] std::string first_transaction(const std::string& former_id) const;

  std::string root_;
  instance_lock lock_;
  msg::ha_state state_;
  wal::meta_pair meta_pair_;
  wal::meta meta_;
  std::unique_ptr<wal::log> log_;
};

} // namespace holdfast::cluster
