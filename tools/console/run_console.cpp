// status, and console in each of its forms.
#include "tools/client/documents/printable.hpp"
#include "tools/console/condition.hpp"
#include "tools/console/display.hpp"
#include "tools/console/keys.hpp"
#include "tools/console/live.hpp"
#include "tools/console/runs.hpp"
#include "tools/console/space_summary.hpp"
#include "tools/console/etcd_summary.hpp"
#include "util/json_text.hpp"

#include <algorithm>
#include <charconv>
#include <iostream>
#include <unistd.h>

namespace holdfast::cli::console {

namespace {

using std::chrono::milliseconds;

constexpr milliseconds usual_pace{1000};
constexpr milliseconds fastest_pace{250};

/// 0: it is not set, or no size.
int size_from(const environment& env, const char* name) {
  constexpr int largest = 1000;
  const auto word = env(name);
  int out = 0;
  std::from_chars(word.data(), word.data() + word.size(), out);
  return std::clamp(out, 0, largest);
}

/// With --json: the line is one of that view. An empty view has all.
bool belongs_to_view(const std::string& kind, const std::string& view_name) {
  static const std::multimap<std::string, std::string> kinds{
      {"cluster", "node"}, {"cluster", "link"}, {"actors", "actor"},    {"writes", "write"},
      {"address", "vip"},  {"files", "file"},   {"journal", "journal"}, {"findings", "finding"},
      {"supervision", "actor"}, {"supervision", "journal"}, {"waits", "waits"}, {"links", "link"}};
  const auto [first, last] = kinds.equal_range(view_name);
  return view_name.empty() ||
         std::any_of(first, last, [&kind](const auto& one) { return one.second == kind; });
}

/// Actors are most of the stream, so they are asked for only where they are wanted.
std::vector<std::string> kinds_for(const console_wish& wished, const std::optional<condition>& until,
                                   bool interactive) {
  std::vector<std::string> out{"node", "link", "vip", "file", "finding", "journal"};
  if (interactive || (wished.json && wished.view.empty()) || !wished.record.empty() ||
      wished.view == "actors" || wished.view == "supervision" || (until && until->asks_of_actors()))
    out.emplace_back("actor");
  return out;
}

/// Everything but the console at a terminal: lines come, and are printed, recorded or judged.
class plain_run {
public:
  plain_run(const surroundings& around, const console_wish& wished, console_state state)
      : around_{around}, wished_{wished}, state_{std::move(state)} {
    if (wished.until)
      until_.emplace(*wished.until);
  }

  void replay() {
    read_recording(wished_.replay, [this](const received& one) {
      const auto& kind = one.told->kind();
      const bool may_move_clock = kind == "node" || kind == "sampled" || kind == "hello" || kind == "relay";
      if (wished_.lasts && may_move_clock) {
        model after = seen_;
        after.apply(one.told);
        if (after.elapsed_ms() > wished_.lasts->count())
          return false;
      }
      take(one);
      return !met_;
    });
    finish();
  }

  void follow() {
    const auto began = std::chrono::steady_clock::now();
    const auto is_over = [&] {
      return wished_.lasts && std::chrono::steady_clock::now() - began >= *wished_.lasts;
    };
    record_.emplace(wished_.record);
    const auto cluster = connect(is_over);
    const auto taker = [this](const received& one) { take(one); };
    const bool goes_on =
        !wished_.once && (wished_.json || until_ || wished_.lasts || !wished_.record.empty());
    if (!goes_on)
      cluster->gather(seen_, taker, wished_.view != "journal");
    while (goes_on && !met_ && around_.out && !is_over()) {
      const auto one = cluster->lines().next(fastest_pace / 5);
      if (!one)
        continue;
      take(*one);
      const bool new_sample = one->told->kind() == "sampled" && one->told->text("Node") == seen_.hello().text("Node");
      if (const auto refresh = refresh_of(state_, seen_); refresh && new_sample && cluster->lines().settled())
        cluster->lines().ask(*refresh);
    }
    if ((state_.shown == at_writes || state_.shown == at_waits) && seen_.hello().flag("MayControl") && !until_) {
      cluster->lines().ask(state_.shown == at_writes ? trace_of_slow_writes : why_waiting);
      cluster->gather(seen_, taker, false);
    }
    if (!goes_on && !until_)
      seen_.stop_waiting();
    finish();
  }

private:
  /// Who waits for a fact also waits for a daemon that is being started.
  std::unique_ptr<cluster_connection> connect(const std::function<bool()>& is_over) const {
    constexpr int entries = 200;
    const auto every = wished_.every.value_or(until_ ? fastest_pace : usual_pace);
    std::vector standing{watch_of(kinds_for(wished_, until_, false), every)};
    if (!wished_.record.empty() || wished_.view == "journal" || (!wished_.json && !until_))
      standing.push_back(history_of(!wished_.json || !wished_.record.empty(), entries));
    for (;;) {
      const auto how = around_.make_transport();
      try {
        return std::make_unique<cluster_connection>(around_.config, how, standing, every);
      } catch (const unreachable&) {
        if (!until_ || wished_.once || is_over())
          throw;
        how->pause(fastest_pace);
      }
    }
  }

  void take(const received& one) {
    seen_.apply(one.told);
    if (record_)
      record_->add(one);
    if (wished_.json && belongs_to_view(one.told->kind(), wished_.view))
      around_.out << one.json << std::endl;
    const auto& kind = one.told->kind();
    if (until_ && (kind == "sampled" || kind == "done" || kind == "direct"))
      met_ = met_ || until_->unmet(seen_).empty();
  }

  void finish() const {
    if (until_ && !met_)
      throw failure{"'" + *wished_.until + "' does not hold: " + until_->unmet(seen_)};
    if (until_ || wished_.json)
      return;
    const int lines = size_from(around_.env, "LINES");
    around_.out << plain_text(lines > 0 ? draw(seen_, state_, around_.width(), lines)
                                        : draw_whole(seen_, state_, around_.width()),
                              around_.ascii());
  }

  const surroundings& around_;
  const console_wish& wished_;
  console_state state_;
  std::optional<condition> until_;
  std::optional<recorder> record_;
  model seen_;
  bool met_ = false;
};

msg::json_object& add_status(msg::json_object& out, int exit_code, const std::string& reason) {
  static constexpr std::array<const char*, 3> words{"healthy", "needs-attention", "not-writable"};
  return out.text("Status", words.at(static_cast<std::size_t>(exit_code))).text("Reason", reason);
}

/// `sources` has the JSON text of each line that was received.
std::string status_json(const model& seen, const std::map<line_ptr, std::string>& sources,
                        std::string_view etcd, std::string_view space) {
  const auto judged = judge(seen);
  std::vector<std::string> members;
  for (const auto& one : seen.members()) {
    const auto source = [&](const line_ptr& told) {
      return seen.answers(one) && sources.contains(told) ? sources.at(told) : std::string("null");
    };
    msg::json_object item;
    item.text("Name", one.name).text("ConsensusID", one.id).text("ApiUrl", one.url);
    item.flag("Observer", one.observer).flag("Responds", seen.answers(one)).text("Error", seen.silence(one));
    members.push_back(item.raw("Node", source(one.node)).raw("Vip", source(one.vip)).take());
  }
  std::vector<std::string> standing;
  for (const auto& found : judged.findings) {
    msg::json_object item;
    for (const char* key : {"Rule", "Severity", "What", "Remedy", "Cause", "CauseMember"})
      item.text(key, found->text(key));
    const auto& id = found->text("Member");
    standing.push_back(item.text("ConsensusID", id).text("Name", seen.name_of(id)).take());
  }
  msg::json_object out;
  add_status(out, judged.exit_code(), judged.stands);
  out.text("Active", judged.active != nullptr ? judged.active->name : "").text("Etcd", etcd).text("Space", space);
  out.raw("FaultTolerance", std::to_string(judged.may_fail));
  return out.raw("Members", msg::json_list(members)).raw("Findings", msg::json_list(standing)).take();
}

} // namespace

bool surroundings::at_terminal() const {
  return &out == &std::cout && terminal_size().has_value();
}

int surroundings::width() const {
  constexpr int for_pipes = 120;
  const int columns = size_from(env, "COLUMNS");
  return columns > 0 ? columns : at_terminal() ? terminal_size()->first : for_pipes;
}

bool surroundings::ascii() const {
  return !locale_has_utf8();
}

std::vector<std::string> view_names() {
  std::vector<std::string> out;
  for (const view* one : views)
    out.emplace_back(one->name);
  return out;
}

int run_status(const surroundings& around) {
  constexpr int entries = 20; // of each member; fewer are shown, and some are repeats
  const bool as_json = around.config.output.wants_json();
  std::optional<cluster_connection> cluster;
  try {
    cluster.emplace(
        around.config, around.make_transport(),
        std::vector{watch_of({"node", "link", "vip", "finding"}, usual_pace), history_of(false, entries)},
        usual_pace);
  } catch (const unreachable& error) {
    msg::json_object status;
    add_status(status, 2, "no member responds: " + printable(error.what()));
    status.text("Active", "").raw("Members", "[]").raw("Findings", "[]");
    around.out << (as_json ? render(parse_json(status.take(), "the status"), {})
                           : "NO MEMBER RESPONDS: " + printable(error.what()) + "\n");
    return 2;
  }
  model seen;
  std::map<line_ptr, std::string> sources;
  const auto take = [&](const received& one) {
    seen.apply(one.told);
    sources[one.told] = one.json;
  };
  cluster->gather(seen, take, true);
  seen.stop_waiting();
  const auto etcd = etcd_summary(cluster->read_if_possible("etcd"));
  const auto space = space_summary(cluster->read_if_possible("system/consensus/health"));
  around.out << (as_json ? render(parse_json(status_json(seen, sources, etcd, space), "the status"), {})
                         : plain_text(draw_status(seen, around.width(), etcd, space), around.ascii()));
  return judge(seen).exit_code();
}

void run_console(const surroundings& around, const console_wish& wished) {
  if (wished.every && *wished.every < fastest_pace)
    throw failure{"--every must be 250ms or more"};
  live_options options;
  for (std::size_t i = 0; i < views.size(); ++i)
    options.state.shown = wished.view == views[i]->name ? i : options.state.shown;
  options.state.read_only = wished.read_only;
  options.state.replays = !wished.replay.empty();
  options.colours = !around.config.output.no_color && around.env("NO_COLOR").empty();
  options.lasts = wished.lasts;
  if (wished.once || wished.json || wished.until || !around.at_terminal() || ::isatty(STDIN_FILENO) != 1) {
    plain_run run{around, wished, options.state};
    return wished.replay.empty() ? run.follow() : run.replay();
  }
  if (!wished.replay.empty())
    return show_replay(wished.replay, std::move(options));
  constexpr int entries = 200;
  const auto every = wished.every.value_or(usual_pace);
  recorder record{wished.record};
  cluster_connection cluster{
      around.config,
      around.make_transport(),
      {watch_of(kinds_for(wished, std::nullopt, true), every), history_of(true, entries)},
      every};
  show_live(cluster, record, std::move(options));
}

} // namespace holdfast::cli::console
