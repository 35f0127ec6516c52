// Faults of the content that a member keeps of uploaded files. Loop thread only. The file system may throw
// std::exception.
#pragma once

#include "tools/chaos/cluster/cluster.hpp"

#include <string>

namespace holdfast::chaos {

/// True for an action that act_on_files does.
[[nodiscard]] bool concerns_files(const action& what);
/// Does rot (of a file), fill_files or lose_files. Returns an empty string or why it failed.
[[nodiscard]] std::string act_on_files(const action& what, member& one);
/// After a power cut, before the member starts and mends anything: hashes all that bears a content's name on its disk.
void note_torn_files(member& one);

} // namespace holdfast::chaos
