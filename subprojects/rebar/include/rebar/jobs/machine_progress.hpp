// What follows in a stored machine from its work: its task list (task_list.hpp) and its status in its pool.
// Pure: any thread.
#pragma once

#include "objects/write_plans.hpp"

#include <array>
#include <string>
#include <string_view>

namespace holdfast::api {

inline constexpr std::string_view default_pool = "default";

/// One way of a machine through its pool, as values of PoolStatus. Requirement: API-14.
struct pool_passage {
  std::string_view working; ///< while its workflow runs
  std::string_view held;    ///< while the machine is not Runnable meanwhile
  std::string_view done;
};
inline constexpr pool_passage joining_pool{"Joining", "HoldJoin", "Free"};
inline constexpr pool_passage building_in_pool{"Building", "HoldBuild", "InUse"};
inline constexpr pool_passage destroying_in_pool{"Destroying", "HoldDestroy", "Free"};
/// At its end the machine is in the pool's parent.
inline constexpr pool_passage leaving_pool{"Leaving", "HoldLeave", "Free"};
inline constexpr std::array pool_passages{joining_pool, building_in_pool, destroying_in_pool, leaving_pool};

/// The pool's ParentPool, else the default pool. A pool needs no object.
[[nodiscard]] std::string parent_pool(const msg::object_view& view, std::string_view pool);

/// Moves a machine that is on a passage on, by its WorkflowComplete and Runnable. Does nothing to others.
/// `booting`: it counts as runnable.
void follow_pool_status(const msg::object_view& view, json::value& machine, json::allocator& memory,
                        bool booting = false);
/// Ends the passage that the machine is on.
void end_pool_passage(const msg::object_view& view, const pool_passage& passage, json::value& machine,
                      json::allocator& memory);

/// kind_rules::written of machines: the rules of the task list, then follow_pool_status().
void follow_machine(transaction_draft& draft, const write_request& request, const json::value* before,
                    json::value& after, json::allocator& memory);

} // namespace holdfast::api
