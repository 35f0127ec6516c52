// trace: one write, step by step over all members.
#include "tools/holdfast/console/connection.hpp"
#include "tools/holdfast/console/keys.hpp"
#include "tools/holdfast/console/runs.hpp"
#include "tools/holdfast/console/screens/write_steps.hpp"
#include "tools/holdfast/console/write_path.hpp"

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
    const auto steps_us = static_cast<double>(join_marks(seen_.marks_of(done.index)).took_us);
    const auto client_us = static_cast<double>(done.took_us);
    around_.out << fmt::format(
        " this client measured {:.2f} ms: the steps, and {:.2f} ms for the round trip\n", client_us / 1000,
        (client_us - steps_us) / 1000);
  }

  void slow() {
    ask(trace_of_slow_writes);
    const auto list = writes_view.list({seen_, judge(seen_), around_.width()});
    print(lay_out(list, nullptr, around_.width(), static_cast<int>(list.rows.size()) + 1));
    if (list.rows.empty())
      return;
    around_.out << "\n";
    one(list.rows.front().facts->whole("Index"));
  }

  void one(std::int64_t index) {
    ask(trace_of_write(index));
    show(index);
  }

private:
  void gather() {
    const auto take = [this](const received& got) {
      if (got.told->kind() == "refused")
        throw failure{"the trace was refused: " + got.told->text("Why")};
      seen_.apply(got.told);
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

  void show(std::int64_t index) const {
    if (seen_.marks_of(index).empty())
      throw failure{fmt::format("no member has the steps of write {}: members keep only recent writes and "
                                "the slowest of the last hour, which `holdfast trace slow` lists",
                                index)};
    print(write_steps(seen_, index, around_.width()));
  }

  void print(const screen& lines) const { around_.out << plain_text(lines, around_.ascii()); }

  const surroundings& around_;
  cluster_connection cluster_;
  model seen_;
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
}

} // namespace holdfast::cli::console
