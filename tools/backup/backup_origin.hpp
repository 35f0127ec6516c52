// Decides whether a source may take the folder of another cluster's backup. Hosts that have lost their data form an empty
// cluster by themselves, so only a restore or a join shows that the operator has moved on.
#pragma once

#include "store/restore_origin.hpp"
#include "tools/backup/backup_folder.hpp"

#include <optional>
#include <string>
#include <vector>

namespace holdfast::cli {

/// Whose backup a folder holds.
struct backup_subject {
  std::vector<std::string> ids{}; ///< of its log and its nodes
  std::string lone_node{};        ///< its ConsensusID, if it was standalone
  std::string ha_id{};
  std::string virt_addr{};
  std::uint64_t first_ms = 0; ///< log time of its earliest state
};

/// The source that wants that folder.
struct backup_successor {
  std::string node{}; ///< ConsensusID
  std::string ha_id{};
  std::string virt_addr{};
  std::optional<msg::restore_origin> origin{};
};

/// Blocking. Throws failure if the folder holds no backup.
[[nodiscard]] backup_subject read_backup_subject(const std::string& folder);

/// Pure. Nobody chooses the source of a timer, whereas another backup was pointed at its source.
[[nodiscard]] bool may_archive(const backup_subject& earlier, const backup_successor& source, bool timer);

/// The record for a node that is restored from `state` of that backup. Pure.
[[nodiscard]] msg::restore_origin make_restore_origin(const backup_record& record,
                                                      const msg::object_view& state, std::uint64_t point_ms,
                                                      std::uint64_t now_ms);

} // namespace holdfast::cli
