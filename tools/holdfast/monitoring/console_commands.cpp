// status, console, journal, trace: the words of the commands that read the console's stream (console/runs.hpp).
#include "tools/backup/moment.hpp"
#include "tools/console/runs.hpp"
#include "tools/holdfast/commands/command_output.hpp"
#include "tools/holdfast/monitoring/monitoring_commands.hpp"
#include "util/values.hpp"
#include "util/wall_clock.hpp"
#include <fmt/chrono.h>

namespace holdfast::cli {

namespace {

console::surroundings surroundings_of(context& c) {
  warn_of_ignored_format(c, {});
  return {c.config, c.make_transport, c.env, c.result_stream()};
}

CLI::Option* add_duration(CLI::App& command, const std::string& name,
                          std::optional<std::chrono::milliseconds>& into, const std::string& meaning) {
  const auto take = [&into](const std::string& word) { into = std::chrono::milliseconds{duration_ms(word)}; };
  return command.add_option_function<std::string>(name, take, meaning)->type_name("TIME");
}

/// How long ago a duration, a date and time, or the last occurrence of a time of day is.
std::chrono::milliseconds time_since(const std::string& word) {
  if (const auto span = util::parse_duration(word, std::chrono::seconds(1)))
    return std::chrono::duration_cast<std::chrono::milliseconds>(*span);
  const std::int64_t now = msg::wall_ms();
  const auto on_day = [&](std::time_t days_ago) {
    return read_moment(fmt::format("{:%F} {}", fmt::localtime(now / 1000 - days_ago * 86400), word));
  };
  auto then = on_day(0) > static_cast<std::uint64_t>(now) ? on_day(1) : on_day(0);
  then = then ? then : read_moment(word);
  if (!then)
    throw failure{"'" + word + "' is not a duration or a time: write 2h, 14:30 or '2027-01-31 14:30:00'"};
  return std::chrono::milliseconds(now - static_cast<std::int64_t>(*then));
}

void add_console(CLI::App& app, context& c) {
  auto w = std::make_shared<console::console_wish>();
  auto* command = app.add_subcommand("console", "live view of members, actors, writes, virtual IP and files");
  command->add_option("view", w->view, "the initial view")->check(CLI::IsMember(console::view_names()));
  command->add_flag("--once", w->once,
                    "print one screen and exit (the default when output is not a terminal)");
  command->add_flag("--json", w->json, "print the stream as JSON lines, limited to the view if one is given");
  auto* every = add_duration(*command, "--every", w->every,
                             "sample interval, at least 250ms; default: 1s, or 250ms with --until");
  add_duration(*command, "--for", w->lasts, "exit after this duration");
  command->add_option_function<std::string>(
      "--until", [w](const std::string& source) { w->until = source; },
      "exit 0 when this condition holds on all members, or 1 if --for expires first");
  auto* record =
      command->add_option("--record", w->record, "also record the stream to this file")->type_name("FILE");
  command->add_option("--replay", w->replay, "replay a recording; needs no server")
      ->type_name("FILE")
      ->excludes(record)
      ->excludes(every);
  command->add_flag("--read-only", w->read_only, "disable the keys that change the cluster");
  command->callback([w, &c] {
    if (c.config.output.wants_json() && !w->json) { // unlike --json, it ends when the text in a pipe would
      w->json = true;
      w->once = w->once || (!w->until && !w->lasts && w->record.empty());
    }
    console::run_console(surroundings_of(c), *w);
  });
}

} // namespace

void add_console_commands(CLI::App& app, context& c) {
  app.add_subcommand("status", "show health; exit 0 healthy, 1 needs attention, 2 not writable")
      ->callback([&c] { c.exit_code = console::run_status(surroundings_of(c)); });
  add_console(app, c);
  auto j = std::make_shared<console::journal_wish>();
  auto* journal = app.add_subcommand("journal", "show the event history of all members in time order");
  journal
      ->add_option_function<std::string>(
          "--since", [j](const std::string& word) { j->since = time_since(word); },
          "where to start, such as 2h, 14:30 or a date; default: the last 200 entries")
      ->type_name("TIME");
  auto end = std::make_shared<std::string>();
  auto* until = journal->add_option("--until", *end, "where to end, in the same forms");
  until->type_name("TIME");
  journal->add_option("--filter", j->filter, "only entries that contain this text, in any case");
  journal->add_flag("--follow", j->follow, "keep printing new entries")->excludes(until);
  journal->add_flag("--json", j->json, "print one JSON object per line");
  journal->callback([j, end, &c] {
    if (!end->empty())
      j->until = time_since(*end);
    const bool is_time_of_day = end->find(':') < 3;
    if (is_time_of_day && j->since && j->until > j->since) // its next occurrence is meant
      *j->until -= std::chrono::hours(24);
    j->json = j->json || c.config.output.wants_json();
    console::run_journal(surroundings_of(c), *j);
  });
  auto which = std::make_shared<std::string>();
  auto* trace = app.add_subcommand("trace", "trace a write across all members and show its slowest step");
  trace
      ->add_option(
          "write", *which,
          "probe: trace a no-op write now; slow: list the slowest writes of the last hour; or a log index")
      ->type_name("INDEX or {probe,slow}")
      ->required();
  trace->callback([which, &c] { console::run_trace(surroundings_of(c), *which); });
}

} // namespace holdfast::cli
