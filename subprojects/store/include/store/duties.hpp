// What a member can do, derived from which of its parts are faulty. Role assignment, /health/*, failure
// tolerance and findings all use duties_of(). Pure.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::msg {

/// A set of the enumerators of `Enum`, which has at most 32.
template <class Enum>
struct enum_set {
  std::uint32_t bits = 0;

  constexpr enum_set() = default;
  constexpr enum_set(std::initializer_list<Enum> members) {
    for (const auto member : members)
      add(member);
  }
  constexpr void add(Enum member) { bits |= std::uint32_t{1} << static_cast<unsigned>(member); }
  constexpr void add(enum_set more) { bits |= more.bits; }
  [[nodiscard]] constexpr bool has(Enum member) const {
    return (bits >> static_cast<unsigned>(member) & 1U) != 0;
  }
  [[nodiscard]] constexpr bool empty() const { return bits == 0; }
  [[nodiscard]] constexpr enum_set common_with(enum_set other) const {
    other.bits &= bits;
    return other;
  }
  [[nodiscard]] constexpr enum_set without(enum_set other) const {
    other.bits = bits & ~other.bits;
    return other;
  }
  constexpr bool operator==(const enum_set&) const = default;
};

/// In ascending order of importance, which can_do_more() relies on.
enum class duty : std::uint8_t {
  administer,
  serve_files,
  run_services,
  hold_address,
  store_writes,
  serve_requests,
  vote,
};
using duty_set = enum_set<duty>;

inline constexpr duty_set all_duties{duty::administer,   duty::serve_files,  duty::run_services,
                                     duty::hold_address, duty::store_writes, duty::serve_requests,
                                     duty::vote};
inline constexpr std::array<std::string_view, 7> duty_names{
    "administer", "serve-files", "run-services", "hold-address", "store-writes", "serve-requests", "vote"};

/// The actors and resources of a member. Members exchange these numbers, so new parts go at the end.
enum class part : std::uint8_t {
  node,
  log_writer,
  replay,
  consensus,
  links,
  vip,
  transfer,
  standby,
  cluster,
  rotation,
  api,
  health,
  checkup,
  request_loop,
  log_disk,
  log_space, ///< faulty while only deletions fit
  file_root,
  listener,
  address,  ///< the interface and guard of the virtual IP
  state,    ///< the object store, which is faulty while its hash differs from the majority's
  services, ///< the services of this host and --health-check
  boot,     ///< exists only with --boot-port
  etcd,     ///< exists only with --etcd-port or --etcd-local
};
using part_set = enum_set<part>;

struct part_row {
  part id;
  std::string_view name;
  bool is_actor;
  duty_set needed_for;
  duty_set needed_in_pair_for{}; ///< in addition
};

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

/// A strict total order, so that members with different faults cannot pass the role back and forth.
[[nodiscard]] constexpr bool can_do_more(duty_set one, duty_set other) {
  return one.bits > other.bits;
}

/// The most important first.
[[nodiscard]] std::vector<std::string> names_of(duty_set duties);
[[nodiscard]] std::vector<std::string> names_of(part_set parts);

struct part_fault {
  part where = part::node;
  std::uint8_t rule = 0; ///< the number of the health rule that reports it
  std::string reason{};  ///< for people
  bool operator==(const part_fault&) const = default;
};

[[nodiscard]] part_set parts_of(const std::vector<part_fault>& faults);

} // namespace holdfast::msg
