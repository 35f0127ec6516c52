// When small bodies may leave the store: once a majority of the members has them as synced files. Pure.
// Requirements: PRE-06.
#pragma once

#include "messages/files.hpp"
#include "store/object_view.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace holdfast::transfer {

struct log_body {
  msg::blob_id id;
  msg::revision rev;
};

/// Small bodies that entries of the log up to this index wrote; at most `most`. O(all bodies).
[[nodiscard]] std::vector<log_body> bodies_up_to(const msg::object_view& view, std::uint64_t index,
                                                 std::size_t most);

/// Log index up to which a majority of the voters has settled its small bodies. 0 while the voters are changing.
/// `own` is this node's; `heard` is by raft id.
[[nodiscard]] std::uint64_t settled_by_majority(const msg::files_setup& setup, std::uint64_t own,
                                                const std::map<std::string, msg::files_state>& heard);

/// The transaction that deletes them. A body that was written again meanwhile makes it fail as a whole.
[[nodiscard]] msg::transaction_ptr deletion_of(const std::vector<log_body>& bodies, msg::log_time now);

} // namespace holdfast::transfer
