// The memory that requests and streams may hold on this member, in bytes. From 16 GiB on, the budgets have the values of
// the limit tables. Below, they shrink so that together they take about a quarter of the memory, down to 512 MiB.
#pragma once

#include <cstddef>
#include <cstdint>

namespace holdfast::msg {

struct memory_budgets {
  struct shared {
    std::size_t each; ///< user
    std::size_t all;
  };
  shared unread_answers; ///< of each port, and once more of long lists and job logs
  shared large_bodies;
  shared etcd_buffers;        ///< in each direction
  std::size_t etcd_response;  ///< one, while it is built
  std::size_t etcd_uncounted; ///< a response up to this size is not charged to etcd_buffers
  std::size_t unread_events;
  std::size_t change_backlog; ///< changes that wait to become events; streams share them
  std::size_t filter_indexes;
  std::size_t download_buffers; ///< of each port
  std::size_t boot_cache;
};

[[nodiscard]] memory_budgets budgets_for(std::uint64_t memory);

/// Those of this process; the largest until scale_budgets() is called. Any thread.
[[nodiscard]] const memory_budgets& budgets();
/// Also changes what all_limits() reports. Call it before other threads use either.
void scale_budgets(std::uint64_t memory);

} // namespace holdfast::msg
