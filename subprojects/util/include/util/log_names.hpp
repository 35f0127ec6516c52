// The names of nodes in the log. For each field whose value contains the UUID of a known node, log_line
// appends a field KEY_name: `peer=UUID` gets `peer_name=server-2`. A member has two UUIDs: its ConsensusID
// and its Raft ID. Any thread.
#pragma once

#include <string>
#include <string_view>

namespace holdfast::msg {

/// Logs `node_named` for a new ID, which identifies the node in earlier lines. Ignores empty arguments.
void note_node_name(const std::string& id, const std::string& name);
void set_own_log_name(const std::string& name);
[[nodiscard]] std::string own_log_name();
/// For an ID of this node, which is known before any record has been read.
void note_own_id(const std::string& id);

/// The names for the UUIDs in `text`, separated by commas, with `?` for an unknown one. Empty if none is known.
[[nodiscard]] std::string node_names_in(std::string_view text);

} // namespace holdfast::msg
