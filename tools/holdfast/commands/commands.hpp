// The command tree: every verb of the grammar (contract §9) is one CLI11 subcommand whose callback does the
// work. Argument errors print usage; anything that goes wrong later throws failure.
#pragma once

#include "tools/client/session.hpp"

#include <CLI/CLI.hpp>

#include <atomic>
#include <functional>
#include <iosfwd>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

namespace holdfast::cli {

/// What the callbacks share. `remote` is made by the first command that needs a server.
struct context {
  settings config;
  std::function<std::shared_ptr<transport>()> make_transport;
  std::ostream* out = nullptr; ///< for messages; see output/command_output.hpp
  std::unique_ptr<session> remote;
  environment env;
  int exit_code = 0; ///< of a command that has not failed
  /// The last member was reached only through the named server, so session_with() tries that route first.
  std::shared_ptr<std::atomic<bool>> prefers_relay = std::make_shared<std::atomic<bool>>(false);
  std::ostream* err = nullptr;
  std::string command{};            ///< such as "ha peers", also for "system ha peers"
  std::ostream* json_out = nullptr; ///< standard output, while `out` points to `messages`
  std::ostringstream messages{};
  bool has_result = false;
  std::map<std::string, std::string> names{}; ///< by UUID; empty: unknown

  session& server() {
    if (!remote)
      remote = std::make_unique<session>(config, make_transport());
    return *remote;
  }
  void print(const value& v);
  /// For a command that prints text unless it is given -F json.
  void print_result(const std::string& as_json, std::string_view as_text);
  /// Prints a value or document as it is, and with -F json as a string.
  void print_text(const std::string& content, std::string_view ending = {});
  /// Standard output, for a command that takes care of output_options::wants_json() itself.
  std::ostream& result_stream();
  /// For what must be read before the command ends.
  [[nodiscard]] std::ostream& prompts() const { return json_out != nullptr ? *err : *out; }
  /// Prints warnings on standard error.
  [[nodiscard]] warning_sink warnings() const;
  /// read_input(), whose warnings may show the values of params that the server does not hold to be secure.
  [[nodiscard]] input_text input_with_params(const std::string& argument);
  /// parse_object_input() of an argument.
  [[nodiscard]] document read_object(std::string_view kind, const std::string& argument) const;
};

/// A prefix of the API as the CLI speaks of it.
struct object_kind {
  const char* prefix;
  const char* singular;
  const char* key; ///< key field, filled by `create NAME`; null when a bare name is not enough
  const char*
      features; ///< letters: r read-only, m meta, p params, a actions, M machine verbs, n no generic verbs
};

[[nodiscard]] const std::vector<object_kind>& object_kinds();

void add_global_flags(CLI::App& app, context& c);
/// Returns the group of each prefix, so that the special verbs can be hung below it.
void add_object_commands(CLI::App& app, context& c);
void add_parameter_commands(CLI::App& group, const object_kind& kind, context& c);
void add_machine_commands(CLI::App& group, const object_kind& kind, context& c);
void add_user_commands(CLI::App& group, context& c);
/// For the groups `users` and `machines`.
void add_token_command(CLI::App& group, context& c);
void add_grant_commands(CLI::App& machines, context& c);
void add_job_commands(CLI::App& group, context& c);
void add_content_commands(CLI::App& app, context& c);
/// The verbs of `contents` that turn packs into files and back.
void add_pack_commands(CLI::App& contents, context& c);
/// Call it after add_object_commands.
void add_file_commands(CLI::App& app, context& c);
void add_event_commands(CLI::App& app, context& c);
void add_info_commands(CLI::App& app, context& c);
void add_system_commands(CLI::App& app, context& c);
void add_actor_commands(CLI::App& app, context& c);
void add_key_commands(CLI::App& app, context& c);
void add_lock_command(CLI::App& app, context& c, const std::vector<std::string>& arguments);
/// services and run.
void add_service_commands(CLI::App& app, context& c);
/// status, console, journal and trace.
void add_console_commands(CLI::App& app, context& c);
/// Call it before any command is added: each takes the form of its page from its parent.
void arrange_help(CLI::App& app);
/// `certs get|set` for the certificate that the API has at `path`.
void add_certificate_commands(CLI::App& group, const std::string& path, const std::string& meaning,
                              context& c);
void add_ha_commands(CLI::App& system, context& c);
void add_enrol_commands(CLI::App& ha, context& c);
void add_repair_command(CLI::App& ha, context& c);
void add_recover_command(CLI::App& ha, context& c);
void add_doctor_command(CLI::App& ha, context& c);
void add_diverged_command(CLI::App& ha, context& c);
void add_trust_commands(CLI::App& ha, context& c);
void add_local_commands(CLI::App& app, context& c);
/// backup and restore.
void add_backup_commands(CLI::App& app, context& c);
void add_completion_command(CLI::App& app, context& c);

/// system/standby of a passive that waits for its first copy: it has no users, and tells everybody why it waits. Null for
/// any other server.
[[nodiscard]] document waiting_standby(context& c);

/// The ConsensusID of the member of that name among `peers` (session::members); empty: there is none. Throws failure when
/// several have the name.
[[nodiscard]] std::string id_of_name(const value& peers, const std::string& name);
/// The same for a word that is a ConsensusID or a name. A word that is neither comes back, and the server refuses it.
[[nodiscard]] std::string member_id(context& c, const std::string& word);

/// `a/b` with one slash between the parts.
[[nodiscard]] std::string join(std::string_view a, std::string_view b);

/// Filter words `Name=fred` as query pairs. Throws failure for a word without '='.
[[nodiscard]] query filters(const std::vector<std::string>& words);

/// Gets one object, applies `edit` to a copy and sends the difference as a patch, honouring --ref.
[[nodiscard]] document edit_object(context& c, const std::string& path,
                                   const std::function<void(document&)>& edit);

/// Sends a write of the object at `object_path`, or of its part `below`, on the condition of --ref. For a param, --ref may
/// also be its old value, as in drpcli.
document send_guarded(context& c, const std::string& method, const std::string& object_path,
                      const std::string& below = {}, const std::optional<std::string>& body = {});

/// A duration word (contract §1.2) in milliseconds; a bare number is seconds. Throws failure.
[[nodiscard]] long long duration_ms(const std::string& word);

} // namespace holdfast::cli
