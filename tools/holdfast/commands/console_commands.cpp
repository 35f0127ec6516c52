// status, console, journal, trace: the words of the commands that read the console's stream (console/runs.hpp).
#include "tools/holdfast/commands/commands.hpp"
#include "tools/holdfast/console/runs.hpp"

namespace holdfast::cli {

namespace {

console::surroundings surroundings_of(context& c) {
  return {c.config, c.make_transport, c.env, *c.out};
}

CLI::Option* add_duration(CLI::App& command, const std::string& name,
                          std::optional<std::chrono::milliseconds>& into, const std::string& meaning) {
  const auto take = [&into](const std::string& word) { into = std::chrono::milliseconds{duration_ms(word)}; };
  return command.add_option_function<std::string>(name, take, meaning)->type_name("TIME");
}

void add_console(CLI::App& app, context& c) {
  auto w = std::make_shared<console::console_wish>();
  auto* command = app.add_subcommand("console", "all members live: actors, writes, address, files, findings");
  command->add_option("view", w->view, "the view to begin with")->check(CLI::IsMember(console::view_names()));
  command->add_flag("--once", w->once, "print one screen and end, as when the output is no terminal");
  command->add_flag("--json", w->json, "print the lines of the stream; with a view, those of that view");
  auto* every = add_duration(*command, "--every", w->every,
                             "between samples: 1s, or 250ms with --until; 250ms at least");
  add_duration(*command, "--for", w->lasts, "end after this time");
  command->add_option_function<std::string>(
      "--until", [w](const std::string& source) { w->until = source; },
      "end with 0 when this holds on all members, with 1 when --for is over first");
  auto* record =
      command->add_option("--record", w->record, "also write the lines to this file")->type_name("FILE");
  command->add_option("--replay", w->replay, "show the lines of this file; needs no server")
      ->type_name("FILE")
      ->excludes(record)
      ->excludes(every);
  command->add_flag("--read-only", w->read_only, "no key changes anything in the cluster");
  command->callback([w, &c] { console::run_console(surroundings_of(c), *w); });
}

} // namespace

void add_console_commands(CLI::App& app, context& c) {
  app.add_subcommand("status", "one screen; exit 0 well, 1 needs attention, 2 nothing is written")
      ->callback([&c] { c.exit_code = console::run_status(surroundings_of(c)); });
  add_console(app, c);
  auto j = std::make_shared<console::journal_wish>();
  auto* journal = app.add_subcommand("journal", "what has happened on all members, in one order");
  add_duration(*journal, "--since", j->since, "so long ago, for example 2h; default: the last 200 entries");
  journal->add_flag("--follow", j->follow, "go on printing entries as they come");
  journal->add_flag("--json", j->json, "one JSON object a line");
  journal->callback([j, &c] { console::run_journal(surroundings_of(c), *j); });
  auto which = std::make_shared<std::string>();
  auto* trace = app.add_subcommand("trace", "one write step by step over all members, and its slowest step");
  trace
      ->add_option(
          "write", *which,
          "probe: one that changes nothing, now; slow: the slowest of the last hour; or an index of the log")
      ->type_name("INDEX or {probe,slow}")
      ->required();
  trace->callback([which, &c] { console::run_trace(surroundings_of(c), *which); });
}

} // namespace holdfast::cli
