// The commands for each kind of object, and for events and `info`.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

/// A prefix of the API as the CLI speaks of it.
struct object_kind {
  const char* prefix;
  const char* singular;
  const char* key; ///< key field, filled by `create NAME`; null when a bare name is not enough
  /// Letters: r read-only, m meta, p params, a actions, M machine verbs, n no generic verbs.
  const char* features;
};

[[nodiscard]] const std::vector<object_kind>& object_kinds();
void add_object_commands(CLI::App& app, context& c);
void add_wait_command(CLI::App& group, const object_kind& kind, context& c);
void add_parameter_commands(CLI::App& group, const object_kind& kind, context& c);
void add_machine_commands(CLI::App& group, const object_kind& kind, context& c);
void add_user_commands(CLI::App& group, context& c);
/// For the groups `users` and `machines`.
void add_token_command(CLI::App& group, context& c);
void add_grant_commands(CLI::App& machines, context& c);
void add_job_commands(CLI::App& group, context& c);
void add_event_commands(CLI::App& app, context& c);
void add_info_commands(CLI::App& app, context& c);
/// Gets one object, applies `edit` to a copy and sends the difference as a patch, honouring --ref.
[[nodiscard]] document edit_object(context& c, const std::string& path,
                                   const std::function<void(document&)>& edit);
/// Sends a write of the object at `object_path`, or of its part `below`, on the condition of --ref. For a param, --ref may
/// also be its old value, as in drpcli.
document send_guarded(context& c, const std::string& method, const std::string& object_path,
                      const std::string& below = {}, const std::optional<std::string>& body = {});

} // namespace holdfast::cli
