#include "rebar/install/installation.hpp"

#include "crypto/random.hpp"
#include "objects/query/projection.hpp"
#include "objects/text/stored_json.hpp"
#include "rebar/install/machine_marks.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cassert>

namespace holdfast::api {

std::vector<std::string> pending_installers(const task_list& list) {
  constexpr std::string_view head = "bootenv:";
  std::vector<std::string> out;
  std::string_view previous;
  const auto enter = [&](std::string_view boot_env) {
    if (std::exchange(previous, boot_env) != boot_env && is_installer(boot_env))
      out.emplace_back(boot_env);
  };
  enter(list.boot_env);
  for (auto at = next_entry(list, false); at < list.tasks.size(); ++at)
    if (list.tasks[at].starts_with(head))
      enter(std::string_view(list.tasks[at]).substr(head.size()));
  return out;
}

bool checks_orders(const msg::object_view& view, std::string_view boot_env) {
  const auto stored = view.get("bootenvs", boot_env);
  return stored && meta_value(projection({"Meta"}).parse(*stored), "holdfast/checks-orders") == "true";
}

installation_state installation_of(const json::value& machine) {
  const auto* found = std::ranges::find(installation_states, meta_value(machine, installation_key));
  return found == installation_states.end()
             ? installation_state::none
             : static_cast<installation_state>(found - installation_states.begin());
}

std::optional<erase_order> read_order(const msg::object_view& view, std::string_view machine) {
  const auto stored = json::parse_stored(view.get(installations_prefix, machine));
  erase_order out;
  return stored && json::read_value(*stored, out) ? std::optional(std::move(out)) : std::nullopt;
}

std::string put_installation(transaction_draft& draft, installation_state state, erase_order order,
                             json::value& machine, json::allocator& memory) {
  const auto key = json::string_at(machine, "Uuid");
  set_meta_value(machine, installation_key, installation_states.at(static_cast<std::size_t>(state)), memory);
  if (state == installation_state::none || is_held(state)) {
    if (draft.exists(installations_prefix, key))
      draft.remove(installations_prefix, key);
    return {};
  }
  if (order.id.empty())
    order.id = net::random_uuid();
  order.open = state == installation_state::ordered;
  draft.put(installations_prefix, key, json::encode(order));
  return std::move(order.id);
}

std::string hold_text(const json::value& machine) {
  constexpr std::array causes{"the machine was locked", "the cluster was restored from a backup",
                              "it came with a copy of a machine's record",
                              "a machine's token or the discovery token chose it",
                              "another machine had one of its hardware addresses"};
  const auto state = installation_of(machine);
  assert(is_held(state));
  return fmt::format(
      "the installation of {} is held, because {}. Its installer does not boot, and no task runs",
      json::text_at(machine, "Name"),
      causes.at(static_cast<std::size_t>(state) - static_cast<std::size_t>(installation_state::held_locked)));
}

std::string cancel_command(const json::value& machine) {
  return "holdfast machines cancel-install " + json::string_at(machine, "Uuid");
}

std::string order_remedy(const json::value& machine) {
  const auto keep = "To keep its system, run `" + cancel_command(machine) + "`. To erase it, ";
  if (json::text_at(machine, "Workflow").empty())
    return keep + "assign the installer again after that";
  return fmt::format("{}{}run `holdfast machines reinstall {}`", keep,
                     json::flag_at(machine, "Locked") ? "unlock it and " : "",
                     json::text_at(machine, "Uuid"));
}

} // namespace holdfast::api
