// Whether this node is a new member that others cannot count on yet, which keeps /health/ready at 503. Loop thread only.
#pragma once

#include "actors/cluster/cluster_part.hpp"

namespace holdfast::cluster {

class catch_up : cluster_part {
public:
  explicit catch_up(const cluster_tools& with) : cluster_part(with) {}

  /// Sets known_facts::catching_up from its file, the first time that it is called.
  boost::asio::awaitable<void> load();
  /// Updates both.
  boost::asio::awaitable<void> update(std::optional<raft::role> role);

private:
  [[nodiscard]] bool is_complete() const;

  std::optional<bool> marked_; ///< nothing until the file has been read
};

} // namespace holdfast::cluster
