#include "tools/holdfast/run.hpp"

#include "tools/holdfast/apply/apply_command.hpp"
#include "tools/client/documents/printable.hpp"
#include "tools/holdfast/cluster/cluster_commands.hpp"
#include "tools/holdfast/files/file_commands.hpp"
#include "tools/holdfast/keys/key_commands.hpp"
#include "tools/holdfast/monitoring/monitoring_commands.hpp"
#include "tools/holdfast/objects/object_commands.hpp"
#include "tools/holdfast/packs/pack_commands.hpp"
#include "tools/holdfast/recovery/recovery_commands.hpp"
#include "tools/holdfast/services/service_commands.hpp"
#include "tools/holdfast/support/support_command.hpp"
#include "tools/holdfast/usage/suggestion.hpp"
#include "tools/holdfast/etcd/etcd_commands.hpp"
#include "tools/holdfast/machines/machine_commands.hpp"
#include "tools/holdfast/commands/command_output.hpp"
#include "tools/holdfast/commands/names.hpp"
#include "tools/holdfast/templates/render_command.hpp"
#include "tools/holdfast/templates/upload_command.hpp"
#include "tools/holdfast/usage/usage.hpp"
#include "tools/version/version.hpp"

#include <algorithm>
#include <ostream>

namespace holdfast::cli {

namespace {

/// CLI11 takes the words from the back, and would split `[1,2]` into a list. A NUL in front, which no argument can
/// contain, keeps the word whole until remove_marks() restores it.
std::vector<std::string> prepared(const std::vector<std::string>& arguments) {
  std::vector<std::string> out{arguments.rbegin(), arguments.rend()};
  for (auto& word : out) {
    if (word.size() > 1 && word.front() == '[' && word.back() == ']')
      word.insert(0, 1, '\0');
  }
  return out;
}

std::string without_mark(const std::string& word) {
  return word.substr(word.starts_with('\0') ? 1 : 0);
}

void remove_marks(CLI::App& command) {
  for (auto* option : command.get_options())
    option->transform(without_mark);
  for (auto* below : command.get_subcommands([](CLI::App*) { return true; }))
    remove_marks(*below);
}

void add_commands(CLI::App& app, context& c, const std::vector<std::string>& arguments) {
  const auto first_word = arguments.empty() ? "" : arguments[0];
  // The whole tree takes megabytes, which these two would keep for as long as their program runs.
  if (first_word == "lock")
    return add_lock_command(app, c, arguments);
  if (first_word == "run")
    return add_service_commands(app, c);
  add_object_commands(app, c);
  add_token_command(*app.get_subcommand("machines"), c);
  add_template_upload_command(*app.get_subcommand("templates"), c);
  add_grant_commands(*app.get_subcommand("machines"), c);
  add_render_command(*app.get_subcommand("machines"), c);
  add_reinstall_command(*app.get_subcommand("machines"), c);
  accept_machine_names(*app.get_subcommand("machines"));
  add_agent_command(app, c);
  add_apply_command(app, c);
  add_content_commands(app, c);
  add_file_commands(app, c);
  add_key_commands(app, c);
  add_etcd_commands(app, c);
  add_lock_command(app, c, arguments);
  add_service_commands(app, c);
  add_event_commands(app, c);
  add_info_commands(app, c);
  add_system_commands(app, c);
  add_actor_commands(app, c);
  add_console_commands(app, c);
  add_local_commands(app, c);
  add_backup_commands(app, c);
  add_doctor_command(app, c);
  add_support_command(app, c, [&c](const std::vector<std::string>& words, std::ostream& out) {
    const auto no_variables = [](const char*) { return std::string(); };
    return run(words, no_variables, out, out, c.make_transport, c.config.person);
  });
  add_completion_command(app, c);
  add_help_commands(app, c);
}

} // namespace

int run(const std::vector<std::string>& arguments, const environment& env, std::ostream& out,
        std::ostream& err, std::function<std::shared_ptr<transport>()> make_transport, person who) {
  CLI::App app{"Client for Holdfast clusters and other servers with the Digital Rebar API", "holdfast"};
  context c;
  try {
    c.config = load_settings(env);
    c.config.person = std::move(who);
    c.make_transport = std::move(make_transport);
    c.out = &out;
    c.err = &err;
    c.env = env;
    app.require_subcommand(1);
    app.set_version_flag("--version", std::string{"holdfast "} + msg::version_with_commit());
    arrange_help(app);
    add_global_flags(app, c);
    add_commands(app, c, arguments);
    auto marked = prepared(arguments);
    if (!std::equal(marked.begin(), marked.end(), arguments.rbegin()))
      remove_marks(app);
    app.parse_complete_callback([&] { begin_output(c, app); });
    app.parse(std::move(marked));
    warn_of_ignored_format(c);
    end_output(c, "");
    out.flush();
    return c.exit_code;
  } catch (const CLI::Success& asked) {
    app.exit(asked, out, err);
    return 0;
  } catch (const CLI::ParseError& error) {
    auto unknown = app.remaining(true);
    std::erase(unknown, "--");
    if (unknown.empty())
      err << usage_error(app, error);
    else
      err << unknown_word_error(app, arguments, without_mark(unknown.front()));
    return 1;
  } catch (const std::exception& error) {
    end_output(c, error.what());
    err << "Error: " << printable_lines(error_for_command(c.command, error.what())) << "\n";
    return 1;
  }
}

} // namespace holdfast::cli
