// Withdraws the orders to erase that a backup holds, because the servers may have been installed since. Pure.
#pragma once

#include "store/object_view.hpp"
#include "store/transaction.hpp"
#include "util/json_value.hpp"

#include <string>

namespace holdfast::cli {

/// Whether the machine is in an installer's bootenv or has one ahead in its task list.
[[nodiscard]] bool awaits_installation(const json::value& machine);

/// Holds the installation of each such machine.
[[nodiscard]] std::vector<msg::transaction> held_installations(const msg::object_view& view);

/// Names those machines. Empty if there are none.
[[nodiscard]] std::string pending_installations_warning(const msg::object_view& view);
/// Names the machines that will not boot their disk for another reason, such as waiting in discovery.
[[nodiscard]] std::string network_boots_warning(const msg::object_view& view);

} // namespace holdfast::cli
