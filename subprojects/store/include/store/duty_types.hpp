// The duties and parts of a member. The table that relates them is in duties.hpp. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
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
  boot_listener,
  etcd_listener,
  clock,    ///< the time of day, which is faulty while it is far from the majority's
  capacity, ///< memory and disk, which are faulty while they cannot hold the stored data
};
using part_set = enum_set<part>;

struct part_row {
  part id;
  std::string_view name;
  bool is_actor;
  duty_set needed_for;
  duty_set needed_in_pair_for{}; ///< in addition
};

/// The lookups of duties.hpp, compiled once. Holdfast's own sources use these, so that a changed row recompiles only
/// this library.
namespace duty_table {
[[nodiscard]] std::span<const part_row> rows();
[[nodiscard]] const part_row& row(part id);
[[nodiscard]] std::optional<part> find(std::string_view name);
/// The duties that a member has although these parts are faulty.
[[nodiscard]] duty_set remaining(part_set faulty, bool paired = false);
} // namespace duty_table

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
