// What is left to do of an upgrade. It follows from the members' health alone: which program runs on each, and which is installed.
// So nothing is kept between two steps, and the command may be started again at any point. Pure; any thread.
// Requirements: VER-05, B-13.
#pragma once

#include "tools/client/documents/document.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace holdfast::cli {

struct upgrade_member {
  std::string id;    ///< ConsensusID
  std::string name;  ///< never empty
  std::string error; ///< why there is no health; empty: there is
  document health;   ///< of system/consensus/health
  bool observer = false;

  /// It runs release 0.1.0, which neither tells what is installed nor restarts when it is asked.
  [[nodiscard]] bool is_first_release() const;
  /// The releases that run and that are installed; empty if unknown. These correct the number of 0.2.0,
  /// which reports itself as 0.1.0.
  [[nodiscard]] std::string running() const;
  [[nodiscard]] std::string installed() const;
};

struct upgrade_plan {
  std::vector<std::string> defects; ///< why it cannot go on before somebody acts
  std::vector<std::string> waits;   ///< why it cannot go on now
  /// Positions of the members that are still to restart: observers, passive ones (the most behind first), the active one.
  std::vector<std::size_t> order;
  bool goes_back = false; ///< release 0.1.0 is installed: members that run it are done
};

/// `goes_back`: an earlier plan said so. `force`: writes may stop while a member restarts.
[[nodiscard]] upgrade_plan plan_upgrade(const std::vector<upgrade_member>& members, bool goes_back,
                                        bool force);

/// One row a member: Name, ConsensusID, Version, Installed, Step.
[[nodiscard]] document upgrade_rows(const std::vector<upgrade_member>& members, const upgrade_plan& plan);

} // namespace holdfast::cli
