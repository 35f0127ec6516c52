// A machine's installation, and the order that lets it erase a disk. The state is in the machine's Meta, where agents and
// users see it. An installer is given only what the row allows, which no client can write. Log format 6. Pure; any thread.
//
//   prefix           key    object
//   _installations   UUID   {"ID": UUID, "Open": bool, "Hardware": {"Ports", "SystemUUID", "Serial", "Disks"}}
//
// A machine that has an installer ahead and no state got it from an earlier release, and counts as `unordered`.
#pragma once

#include "objects/transaction_draft.hpp"
#include "rebar/install/hardware.hpp"
#include "rebar/install/machine_marks.hpp"
#include "rebar/jobs/task_list.hpp"

#include <array>

namespace holdfast::api {

enum class installation_state : std::uint8_t {
  none,
  ordered,
  used,      ///< the installer has begun to write
  unordered, ///< the installer boots, but one that checks orders writes only to an empty disk
  // From here on it is held: the installer does not boot, and no job runs.
  held_locked,
  held_restored,
  held_copied,
  held_unapproved,
  held_duplicate,
};
inline constexpr std::array<std::string_view, 9> installation_states{"",
                                                                     "ordered",
                                                                     "used",
                                                                     "unordered",
                                                                     "held-locked",
                                                                     "held-restored",
                                                                     "held-copied",
                                                                     "held-unapproved",
                                                                     "held-duplicate"};

struct erase_order {
  std::string id{}; ///< the installer writes it to the disk's partition table
  bool open = false;
  hardware server{};

  static void fields(auto& self, auto&& map) {
    map("ID", self.id, "Open", self.open, "Hardware", self.server);
  }
};

[[nodiscard]] inline bool is_installer(std::string_view boot_env) {
  return boot_env.ends_with("-install");
}
/// The installer that the machine is in, and those that its task list has yet to enter.
[[nodiscard]] std::vector<std::string> pending_installers(const task_list& list);
/// Whether the bootenv says in its Meta that its scripts verify the hardware, and use an order before they write.
[[nodiscard]] bool checks_orders(const msg::object_view& view, std::string_view boot_env);

[[nodiscard]] installation_state installation_of(const json::value& machine);
[[nodiscard]] inline bool is_held(installation_state state) {
  return state >= installation_state::held_locked;
}
[[nodiscard]] std::optional<erase_order> read_order(const msg::object_view& view, std::string_view machine);
/// Stores the state and its row, which is open only for `ordered`. Returns the ID, which is new if `order` has none.
std::string put_installation(transaction_draft& draft, installation_state state, erase_order order,
                             json::value& machine, json::allocator& memory);

/// Why the installation is held.
[[nodiscard]] std::string hold_text(const json::value& machine);
/// Without double quotes, which a Warning header cannot hold.
[[nodiscard]] std::string cancel_command(const json::value& machine);
[[nodiscard]] std::string order_remedy(const json::value& machine);

} // namespace holdfast::api
