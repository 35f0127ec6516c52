// trace: one write, step by step over all members.
#include "tools/console/connection.hpp"
#include "tools/console/keys.hpp"
#include "tools/console/runs.hpp"
#include "tools/console/screens/write_steps.hpp"
#include "tools/console/write_path.hpp"
#include "util/json_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <ostream>

namespace holdfast::cli::console {

namespace {

constexpr std::chrono::milliseconds trace_pace{1000};
constexpr std::chrono::milliseconds between_asks{50};

class write_tracer {
public:
  explicit write_tracer(const surroundings& around)
      : around_{around}, cluster_{around.config,
                                  around.make_transport(),
                                  {watch_of({"node"}, trace_pace)},
                                  trace_pace} {
    gather();
    if (!seen_.hello().flag("MayControl"))
      throw failure{"only superusers can see individual writes, and " + seen_.hello().text("You") +
                    " is not one"};
  }

  void probe() {
    const auto done = cluster_.probe();
    const auto end = cluster_.lines().now() + looking_limit;
    ask(trace_of_write(done.index));
    while (!all_have_told(done.index) &&
           cluster_.lines().now() < end) { // the answer did not wait for all members
      around_.make_transport()->pause(between_asks);
      ask(trace_of_write(done.index));
    }
    show(done.index);
    report_.raw("ClientUs", std::to_string(done.took_us));
    const auto steps_us = static_cast<double>(join_marks(seen_.marks_of(done.index)).took_us);
    const auto client_us = static_cast<double>(done.took_us);
    text_ << fmt::format(
        " this client measured {:.2f} ms: the steps, and {:.2f} ms for the round trip\n", client_us / 1000,
        (client_us - steps_us) / 1000);
  }

  void slow() {
    ask(trace_of_slow_writes);
    const auto list = writes_view.list({seen_, judge(seen_), around_.width()});
    print(lay_out(list, nullptr, around_.width(), static_cast<int>(list.rows.size()) + 1));
    std::vector<std::string> writes;
    for (const auto& write : list.rows)
      writes.push_back(sources_.at(write.facts));
    report_.raw("Writes", msg::json_list(writes));
    std::vector<std::string> requests;
    for (const auto& request : requests_)
      requests.push_back(sources_.at(request));
    report_.raw("Requests", msg::json_list(requests));
    print(slow_requests(seen_, requests_, around_.width()));
    if (list.rows.empty())
      return;
    text_ << "\n";
    one(list.rows.front().facts->whole("Index"));
  }

  void one(std::int64_t index) {
    ask(trace_of_write(index));
    show(index);
  }

  void finish() {
    if (around_.config.output.wants_json())
      around_.out << render(parse_json(report_.take(), "the trace"), {});
  }

private:
  void gather() {
    const auto take = [this](const received& got) {
      if (got.told->kind() == "refused")
        throw failure{"the trace was refused: " + got.told->text("Why")};
      if (got.told->kind() == "request")
        requests_.push_back(got.told);
      seen_.apply(got.told);
      sources_[got.told] = got.json;
    };
    cluster_.gather(seen_, take, false);
  }

  void ask(const command& what) {
    cluster_.lines().ask(what);
    gather();
  }

  bool all_have_told(std::int64_t index) const {
    const auto marks = seen_.marks_of(index);
    const auto has = [&marks](const char* step, const char* key, const std::string& id) {
      return std::any_of(marks.begin(), marks.end(), [&](const line_ptr& mark) {
        return mark->text("Step") == step && mark->text(key) == id;
      });
    };
    return std::all_of(seen_.members().begin(), seen_.members().end(), [&](const member& of) {
      return !seen_.answers(of) || (has("synced", "Node", of.id) &&
                                    (has("answered", "Node", of.id) || !has("proposed", "Node", of.id)) &&
                                    (has("proposed", "Node", of.id) || has("heard", "Peer", of.id)));
    });
  }

  void show(std::int64_t index) {
    if (seen_.marks_of(index).empty())
      throw failure{fmt::format("no member has the steps of write {}: members keep only recent writes and "
                                "the slowest of the last hour, which `holdfast trace slow` lists",
                                index)};
    print(write_steps(seen_, index, around_.width()));
    const auto path = join_marks(seen_.marks_of(index));
    std::vector<std::string> steps;
    for (const auto& step : path.steps) {
      msg::json_object item;
      item.text("Member", seen_.name_of(step.node)).text("Step", step.step).text("Peer", seen_.name_of(step.peer));
      item.raw("AtUs", std::to_string(step.at_us)).raw("TookUs", std::to_string(step.took_us));
      steps.push_back(item.flag("Awaited", step.awaited).take());
    }
    report_.raw("Index", std::to_string(index)).raw("TookUs", std::to_string(path.took_us));
    report_.raw("ClockErrorUs", std::to_string(path.error_us)).raw("Steps", msg::json_list(steps));
  }

  void print(const screen& lines) { text_ << plain_text(lines, around_.ascii()); }

  const surroundings& around_;
  cluster_connection cluster_;
  model seen_;
  std::vector<line_ptr> requests_; ///< those that wrote nothing
  std::map<line_ptr, std::string> sources_; ///< the JSON text of each line
  msg::json_object report_;
  std::ostream text_{around_.config.output.wants_json() ? nullptr : around_.out.rdbuf()}; ///< null discards
};

} // namespace

void run_trace(const surroundings& around, const std::string& which) {
  std::int64_t index = 0;
  const auto read = std::from_chars(which.data(), which.data() + which.size(), index);
  if (which != "probe" && which != "slow" && (index <= 0 || read.ptr != which.data() + which.size()))
    throw failure{"expected probe, slow, or the index of a write in the log, not '" + which + "'"};
  write_tracer tracer{around};
  if (which == "probe")
    tracer.probe();
  else if (which == "slow")
    tracer.slow();
  else
    tracer.one(index);
  tracer.finish();
}

} // namespace holdfast::cli::console
