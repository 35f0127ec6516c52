// Machines in pools (contract §3.10): which are in one, and the four moves. A pool is a name in the field `Pool`
// of machines; an object of `pools` only adds what happens on each move. Pure: any thread. Refusals are thrown
// as api_error. Requirement: API-14.
#pragma once

#include "objects/write_plans.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::api {

enum class pool_move : std::uint8_t { add, remove, allocate, release };

struct pool_order {
  pool_move move = pool_move::add;
  std::string pool;
  std::string source{}; ///< whence `add` takes machines; empty: from the pool's parent
  json::document wishes{rapidjson::kObjectType}; ///< the body, with its keys "pool/count" and the like
  // Of a move that takes several writes, from the second on.
  std::size_t moved = 0;
  std::string last_moved{};              ///< machines move in key order
  std::vector<std::string> named_keys{}; ///< from listed_machines()
};

/// The status of a plan that leaves machines for a further write. No client gets it.
inline constexpr unsigned pool_move_continues = http_status::partial_content;

/// The sorted keys of the existing machines in `pool/machine-list`.
[[nodiscard]] std::vector<std::string> listed_machines(const msg::object_view& view, const pool_order& order);

/// Moves as many of the machines as fit into one write; the answer lists them. `request` is one about machines. Only
/// machines whose `Pool` the asker may update are taken, and he needs the right to each field that the move
/// changes. 409 when there are too few, or one that is named cannot move.
[[nodiscard]] write_plan plan_pool_move(const msg::view_ptr& view, const write_request& request,
                                        const pool_order& order);
/// Releases the machine that `request` names, in whichever pool it is.
[[nodiscard]] write_plan plan_machine_release(const msg::view_ptr& view, const write_request& request);

struct pool_progress {
  std::string body;
  bool working = false; ///< the workflow of one of the machines still runs
};
/// The answer of a move once more, as its machines stand now.
[[nodiscard]] pool_progress progress_of_move(const msg::object_view& view, const std::string& answer);

/// {status: [machine]} of the pool's machines that the asker may list.
[[nodiscard]] std::string pool_status_json(const msg::object_view& view, std::string_view pool,
                                           const identity& asker);
/// The sorted names of pools that have an object or a machine, as far as the asker may list both.
[[nodiscard]] std::string active_pools_json(const msg::object_view& view, const identity& asker);

/// True if the user has that permission, and the machine is not outside the user's tenant.
[[nodiscard]] bool may_use_machine(const identity& asker, std::string_view action, std::string_view key);

} // namespace holdfast::api
