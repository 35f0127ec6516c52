#include "rebar/install/order_rules.hpp"

#include "objects/access/ownership.hpp"
#include "objects/object_defaults.hpp"
#include "objects/text/stored_json.hpp"
#include "rebar/grants/job_grants.hpp"
#include "rebar/install/installation.hpp"
#include "rebar/install/installer_checks.hpp"
#include "rebar/install/machine_marks.hpp"
#include "rebar/install/user_values.hpp"
#include "rebar/jobs/machine_state.hpp"
#include "rebar/network/address_owners.hpp"
#include "rebar/tokens/machine_tokens.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace holdfast::api {
namespace {

using name_list = std::vector<std::string>;

/// What a file would name to get this installation.
std::string installation_name(const task_list& list, const std::string& installer) {
  auto name =
      list.workflow.empty() ? assignment("bootenvs", installer) : assignment("workflows", list.workflow);
  std::ranges::replace(name, ',', ' ');
  return name;
}

/// An earlier release recorded only the OS of the last installer. "-" stands for a history that is known to be empty.
name_list installed_names(const json::value& machine, std::string_view os) {
  const auto text = meta_value(machine, installed_key);
  if (text.empty() && !os.empty())
    return {assignment("os", os)};
  return meta_list(text == "-" ? "" : text, ',');
}

void put_installed_names(const name_list& names, json::value& machine, json::allocator& memory) {
  set_meta_value(machine, installed_key, names.empty() ? "-" : fmt::to_string(fmt::join(names, ",")), memory);
}

/// Whether an installer in this state cannot have written. Of one that does not check orders, that is known only if it
/// was never served.
bool is_disk_untouched(const msg::object_view& view, const std::string& installer, installation_state state) {
  using enum installation_state;
  if (state == ordered || state == unordered)
    return checks_orders(view, installer);
  return state == held_locked || state == held_unapproved || state == held_duplicate;
}

void note_installer_left(const msg::object_view& view, const task_list& was, installation_state state,
                         json::value& machine, json::allocator& memory) {
  constexpr std::size_t most_remembered = 16;
  if (!is_installer(was.boot_env) || was.boot_env == json::text_at(machine, "BootEnv") ||
      is_disk_untouched(view, was.boot_env, state))
    return;
  auto names = installed_names(machine, "");
  const auto name = installation_name(was, was.boot_env);
  std::erase(names, name);
  if (names.size() >= most_remembered)
    names.erase(names.begin());
  names.push_back(name);
  put_installed_names(names, machine, memory);
}

bool ends_with_names(const name_list& all, const name_list& last) {
  return last.size() <= all.size() && std::equal(last.rbegin(), last.rend(), all.rbegin());
}

/// Whether the change sends the machine to an installer. Another workflow that only leaves it in one does not.
bool assigns_installer(const task_list& was, const task_list& is) {
  const auto pending = pending_installers(is);
  return !pending.empty() &&
         (!ends_with_names(pending_installers(was), pending) ||
          (is.workflow != was.workflow && std::ranges::count(is.tasks, "bootenv:" + pending.front()) != 0));
}

bool is_among_installed(const transaction_draft& draft, const name_list& installed, const task_list& list) {
  const auto pending = pending_installers(list);
  return !pending.empty() &&
         (std::ranges::count(installed, installation_name(list, pending.front())) != 0 ||
          (installed.size() == 1 &&
           installed.front() == assignment("os", task_sources_in(draft).os_of(pending.front()))));
}

/// The OS of a machine that still has its installer ahead says nothing about its disk.
std::string_view installed_os(const task_list& list) {
  return pending_installers(list).empty() ? std::string_view(list.os) : std::string_view();
}

class installation_change {
public:
  installation_change(transaction_draft& draft, const write_request& request, const machine_change& change,
                      json::value& after, json::allocator& memory)
      : draft_(draft), view_(draft.base()), request_(request), change_(change), before_(change.before),
        after_(after), memory_(memory), was_(before_ ? task_list_of(*before_) : task_list()),
        is_(task_list_of(after)), pending_(pending_installers(is_)),
        state_(before_ ? installation_of(*before_) : installation_state::none),
        by_user_(request.asker == nullptr || !is_machine(*request.asker)) {}

  void run() {
    if (pending_.empty() && state_ == installation_state::none && !is_installer(was_.boot_env))
      return;
    if (by_user_ && is_installer(was_.boot_env) && !is_installer(is_.boot_env))
      warn_if_too_late();
    else if (by_user_ && pending_.empty() &&
             was_.current >= 0) // public workflows wipe before their installer
      draft_.warn(
          fmt::format("tasks before the installer have begun on {}, and may have erased its disk. See "
                      "`holdfast jobs list Machine={} -F summary`",
                      name(), json::text_at(after_, "Uuid")));
    if (!tracks_installations(view_))
      return warn_of_earlier_format();
    if (meta_value(after_, installed_key).empty())
      put_installed_names(installed_names(after_, before_ ? installed_os(was_) : ""), after_, memory_);
    note_installer_left(view_, was_, state_, after_, memory_);
    if (pending_.empty()) {
      put(installation_state::none);
    } else if (assigns_installer(was_, is_) || is_restart()) {
      assign();
    } else if (by_user_) {
      follow_user();
    } else if (is_.workflow != was_.workflow && state_ == installation_state::ordered) {
      put(installation_state::unordered);
    }
  }

private:
  [[nodiscard]] bool is_reinstall() const {
    constexpr std::string_view key = "holdfast/reinstall";
    return by_user_ && before_ != nullptr && !request_.declarative &&
           change_.origin == record_origin::written && !meta_value(after_, key).empty() &&
           meta_value(after_, key) != meta_value(*before_, key) && is_.current <= 0;
  }
  [[nodiscard]] bool is_restart() const { return is_reinstall() || (by_user_ && change_.restarts); }
  [[nodiscard]] bool is_checked() const {
    return std::ranges::any_of(pending_, [this](const auto& one) { return checks_orders(view_, one); });
  }
  [[nodiscard]] std::string_view name() const { return json::text_at(after_, "Name"); }

  void put(installation_state state, erase_order order = {}) {
    if (order.server.ports.empty())
      order.server = known_hardware(after_);
    put_installation(draft_, state, std::move(order), after_, memory_);
    if (is_held(state))
      warn_of_hold();
  }

  void warn_of_hold() {
    draft_.warn(hold_text(after_));
    draft_.warn(order_remedy(after_));
  }

  /// Tasks of public packs assign installers, and so does drpcli's agent by the param change-stage/map.
  [[nodiscard]] bool is_delegated() const {
    if (machines_are_trusted(view_))
      return true;
    if (before_ == nullptr)
      return request_.asker->name() != "machines/" + std::string(unknown_machine) || has_default_assignment();
    if (!is_own_object(request_.asker, "machines", json::text_at(after_, "Uuid")))
      return true; // a job with extra claims
    const auto job = current_job(view_, *before_);
    return (job && is_under_way(*job)) || (was_.workflow.empty() && has_stage_map(view_, *before_));
  }

  [[nodiscard]] bool has_default_assignment() const {
    if (!is_.workflow.empty())
      return is_.workflow == pref_value(view_, "defaultWorkflow", "");
    const auto stage = task_sources_in(draft_).stage(pref_value(view_, "defaultStage", "none"));
    return pending_ == name_list{stage && !stage->boot_env.empty() ? stage->boot_env
                                                                   : pref_value(view_, "defaultBootEnv", "")};
  }

  [[nodiscard]] bool is_copy() const {
    if (before_ != nullptr || change_.origin != record_origin::copied)
      return change_.origin != record_origin::written;
    // Someone may have edited the copy to begin an installation.
    return is_.workflow.empty() || is_among_installed(draft_, installed_names(after_, ""), is_);
  }

  [[nodiscard]] installation_state state_of_assignment(const std::string& twin) const {
    if (is_copy())
      return installation_state::held_copied;
    if (json::flag_at(after_, "Locked") && is_checked())
      return installation_state::held_locked;
    if (!by_user_)
      return is_delegated() ? installation_state::unordered : installation_state::held_unapproved;
    return twin.empty() ? installation_state::ordered : installation_state::held_duplicate;
  }

  void assign() {
    const auto twin = by_user_ ? shared_port_text(view_, after_) : "";
    auto obstacles = by_user_ ? installer_obstacles(draft_, after_, is_) : name_list();
    if (!twin.empty())
      obstacles.insert(obstacles.begin(), twin);
    if (is_reinstall())
      refuse_invalid(*request_.desc, json::text_at(after_, "Uuid"), obstacles);
    const auto state = state_of_assignment(twin);
    put(state);
    if (state == installation_state::ordered)
      warn_of_order();
    for (auto& obstacle : obstacles)
      draft_.warn(std::move(obstacle));
  }

  void warn_of_order() {
    const auto key = json::text_at(after_, "Uuid");
    draft_.warn(
        fmt::format("the disk of {} will be erased by the installer {}. To cancel, run `{}`. Hardware: {}",
                    name(), pending_.front(), cancel_command(after_), hardware_text(known_hardware(after_))));
    if (const auto written = machine_written(user_values_of(draft_, key), after_);
        !written.empty() && is_checked())
      draft_.warn(
          fmt::format("the installer ignores what the machine's own token has changed: {:.120}. If that is "
                      "intended, run `holdfast machines approve {}`",
                      fmt::to_string(fmt::join(written, ", ")), key));
  }

  /// A cancel that says nothing has saved the disk.
  void warn_if_too_late() {
    if (!meta_value(after_, erased_key).empty())
      draft_.warn(fmt::format(
          "the installer has already erased the disk of {}, which may have no system that boots", name()));
    else if (!is_disk_untouched(view_, was_.boot_env, state_) && !checks_orders(view_, was_.boot_env))
      draft_.warn(
          fmt::format("the installer {} does not ask for an order. If it has booted on {}, it may have "
                      "erased the disk, or may still do so",
                      was_.boot_env, name()));
  }

  void warn_of_earlier_format() {
    if (!by_user_ || pending_.empty() || !(assigns_installer(was_, is_) || is_restart()))
      return;
    if (is_checked())
      draft_.warn("this installer erases nothing until the cluster's upgrade is finished. Run `holdfast ha "
                  "upgrade --finish`, and order the installation again");
    else
      warn_of_order();
  }

  /// A user's write that leaves the machine with the installers that it had.
  void follow_user() {
    const bool locks = json::flag_at(after_, "Locked") && !json::flag_at(*before_, "Locked");
    const bool drops_tasks = is_.workflow != was_.workflow || (is_.tasks.empty() && !was_.tasks.empty());
    if (is_held(state_))
      return warn_of_hold();
    if (!locks && !drops_tasks)
      return follow_addresses_of_order();
    if (state_ == installation_state::used) {
      put(state_); // with another ID than the disk has
      draft_.warn(fmt::format("the installer has already erased the disk of {}. It may finish its tasks, but "
                              "does not begin again",
                              name()));
    } else if (is_checked()) {
      put(locks ? installation_state::held_locked : installation_state::unordered);
    } else if (locks) {
      draft_.warn(fmt::format("locking does not stop the installer {} from erasing {}. To cancel, run `{}`",
                              pending_.front(), name(), cancel_command(after_)));
    }
  }

  /// An order that was given before the machine had an address is for the first server that a user names.
  void follow_addresses_of_order() {
    const auto addresses = hardware_addresses(after_);
    const auto order = addresses != hardware_addresses(*before_) && !addresses.empty()
                           ? read_order(view_, json::text_at(after_, "Uuid"))
                           : std::nullopt;
    if (!order || !order->open)
      return;
    if (order->server.ports.empty())
      assign();
    else if (is_checked() && !is_same_server(order->server, known_hardware(after_)))
      draft_.warn("the order to erase is still for the previous hardware. " + order_remedy(after_));
  }

  transaction_draft& draft_;
  const msg::object_view& view_;
  const write_request& request_;
  const machine_change& change_;
  const json::value* before_;
  json::value& after_;
  json::allocator& memory_;
  task_list was_;
  task_list is_;
  name_list pending_;
  installation_state state_;
  bool by_user_;
};

/// A user who replaces all addresses of a machine gives its name to another server.
bool names_other_server(const json::value& before, const json::value& after) {
  if (meta_value(before, ports_key).empty())
    return false;
  auto own = hardware_addresses(before);
  const auto now = hardware_addresses(after);
  for (auto& port : reported_ports(before))
    own.insert(std::move(port));
  return !now.empty() &&
         std::ranges::none_of(now, [&own](const std::string& one) { return own.contains(one); });
}

} // namespace

void protect_marks(const json::value* before, json::value& after, record_origin origin,
                   json::allocator& memory) {
  const auto protect = [&](std::string_view key) {
    if (before == nullptr && origin != record_origin::written && key != installation_key)
      return;
    if (const auto stored = before ? meta_value(*before, key) : ""; stored != meta_value(after, key))
      set_meta_value(after, key, stored, memory);
  };
  std::ranges::for_each(hardware_keys, protect);
  std::ranges::for_each(installation_keys, protect);
}

bool repeats_installation(const transaction_draft& draft, const json::value& machine, const task_list& next) {
  const auto was = task_list_of(machine);
  return assigns_installer(was, next) &&
         is_among_installed(draft, installed_names(machine, installed_os(was)), next);
}

void follow_installation(transaction_draft& draft, const write_request& request, const machine_change& change,
                         json::value& after, json::allocator& memory) {
  protect_marks(change.before, after, change.origin, memory);
  follow_user_values(draft, request.asker, change.before, after);
  const bool by_user = request.asker == nullptr || !is_machine(*request.asker);
  if (by_user && change.before != nullptr && names_other_server(*change.before, after))
    forget_hardware(after, memory);
  if (const auto list = task_list_of(after); change.origin == record_origin::imported &&
                                             pending_installers(list).empty() &&
                                             is_installer_workflow_list(list))
    draft.warn(
        fmt::format("{} keeps the progress of its record, and is not installed again. To erase it, run "
                    "`holdfast machines reinstall {}`",
                    json::text_at(after, "Name"), json::text_at(after, "Uuid")));
  installation_change(draft, request, change, after, memory).run();
}

void follow_installer_progress(transaction_draft& draft, const task_list& was, json::value& machine,
                               json::allocator& memory) {
  if (!is_installer(was.boot_env) || was.boot_env == json::text_at(machine, "BootEnv") ||
      !tracks_installations(draft.base()))
    return;
  note_installer_left(draft.base(), was, installation_of(machine), machine, memory);
  set_meta_value(machine, erased_key, "", memory);
  if (pending_installers(task_list_of(machine)).empty())
    put_installation(draft, installation_state::none, {}, machine, memory);
}

} // namespace holdfast::api
