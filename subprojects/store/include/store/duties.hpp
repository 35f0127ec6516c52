// What a member can do, derived from which of its parts are faulty. Role assignment, /health/*, failure
// tolerance and findings all use duties_of(). Pure.
#pragma once

#include "store/duty_types.hpp"

#include <algorithm>

namespace holdfast::msg {

/// Files and administration are offered through the API.
inline constexpr duty_set api_duties{duty::serve_requests, duty::serve_files, duty::administer};

/// The supervisor refuses to start an actor that has no row.
inline constexpr std::array part_table{
    part_row{part::node, "node", true, {duty::administer}},
    part_row{part::log_writer, "log_writer", true, all_duties},
    part_row{part::replay, "replay", true, all_duties.without({duty::vote, duty::store_writes})},
    part_row{part::consensus, "consensus", true, all_duties},
    part_row{part::links, "links", true, all_duties},
    part_row{part::vip, "vip", true, {duty::hold_address}},
    part_row{part::transfer, "transfer", true, {duty::serve_files}},
    part_row{part::standby, "standby", true, {duty::administer}, {duty::store_writes}},
    part_row{part::cluster, "cluster", true, api_duties},
    part_row{part::rotation, "rotation", true, {duty::administer}},
    part_row{part::api, "api", true, api_duties},
    part_row{part::health, "health", true, {}},
    part_row{part::checkup, "checkup", true, {duty::run_services}},
    part_row{part::request_loop, "request-loop", false, api_duties},
    part_row{part::log_disk, "log-disk", false, {duty::vote, duty::store_writes}},
    part_row{part::log_space, "log-space", false, {duty::store_writes}},
    part_row{part::file_root, "file-root", false, {duty::serve_files}},
    part_row{part::listener, "listener", false, api_duties},
    part_row{part::address, "address", false, {duty::hold_address}},
    part_row{part::state, "state", false, api_duties},
    part_row{part::services, "services", false, {duty::run_services}},
    part_row{part::boot, "boot", true, {duty::serve_files}},
    part_row{part::etcd, "etcd", true, {duty::run_services}},
    part_row{part::boot_listener, "boot-listener", false, {duty::serve_files}},
    part_row{part::etcd_listener, "etcd-listener", false, {duty::run_services}},
    part_row{part::clock, "clock", false, api_duties},
    part_row{part::capacity, "capacity", false, {duty::store_writes}},
};
static_assert(std::ranges::all_of(part_table, [](const part_row& row) {
  return &row == &part_table.at(static_cast<std::size_t>(row.id));
}));

[[nodiscard]] constexpr const part_row& row_of(part id) {
  return part_table.at(static_cast<std::size_t>(id));
}

[[nodiscard]] constexpr std::optional<part> part_named(std::string_view name) {
  const auto* found = std::ranges::find(part_table, name, &part_row::name);
  return found == part_table.end() ? std::nullopt : std::optional(found->id);
}

[[nodiscard]] constexpr duty_set duties_of(part_set faulty, bool paired = false) {
  duty_set lost;
  for (const auto& row : part_table) {
    if (!faulty.has(row.id))
      continue;
    lost.add(row.needed_for);
    if (paired)
      lost.add(row.needed_in_pair_for);
  }
  return all_duties.without(lost);
}

} // namespace holdfast::msg
