// journal: the journals of all members as one.
#include "tools/console/connection.hpp"
#include "tools/console/repeated_events.hpp"
#include "tools/console/runs.hpp"
#include "tools/console/screens/text.hpp"
#include "util/wall_clock.hpp"

#include <boost/algorithm/string/predicate.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <ostream>

namespace holdfast::cli::console {

namespace {

constexpr int usual_entries = 200;
constexpr int most_entries = 5000; // that a member sends
constexpr std::chrono::milliseconds journal_pace{1000};
/// Entries that come within this time are printed in their order.
constexpr std::chrono::milliseconds sorting_time{300};

class journal_printer {
public:
  journal_printer(const surroundings& around, const journal_wish& wished, std::int64_t until_ms)
      : around_{around}, wished_{wished}, until_ms_{until_ms} {}

  void take(const received& one) {
    seen.apply(one.told);
    const line& told = *one.told;
    if (told.kind() == "refused")
      around_.config.person.tell("entries may be missing: " + told.text("Why"));
    if (told.kind() == "journal" && known_[told.text("Node")].insert(told.whole("Entry")).second)
      waiting_.emplace(merged_journal::place{told.whole("AtMs"), told.text("Node"), told.whole("Entry")},
                       one);
  }

  /// The last `most` of those that have come.
  void print(std::size_t most = std::numeric_limits<std::size_t>::max()) {
    int widest = 0;
    for (const auto& one : seen.members())
      widest = std::max(widest, cells_of(one.name));
    const auto batch = std::exchange(waiting_, {});
    for (const auto& [place, one] : batch)
      events_.expect(*one.told);
    std::vector<std::string> lines;
    for (const auto& [place, one] : batch) {
      const auto text = sentence(*one.told, widest);
      // Releases before 0.6.0 send later entries too.
      if (std::get<0>(place) > until_ms_ || !boost::algorithm::icontains(text, wished_.filter))
        continue;
      // Programs may look for the entry of one member, so they get all of them.
      if (const bool repeats = events_.repeats(*one.told); wished_.json)
        lines.push_back(repeats ? one.json.substr(0, one.json.rfind('}')) + R"(,"Repeat":true})" : one.json);
      else if (!repeats)
        lines.push_back(text);
    }
    for (auto at = lines.size() - std::min(lines.size(), most); at < lines.size(); ++at)
      around_.out << lines[at] << "\n";
    around_.out.flush();
  }

  void tell_what_lacks() {
    seen.stop_waiting();
    for (const auto& one : seen.members()) {
      if (!seen.answers(one))
        around_.config.person.tell("the entries of " + one.name + " are missing: " + seen.silence(one));
      else if (known_[one.id].size() >= most_entries)
        around_.config.person.tell(
            fmt::format("{}: only the last {} entries are shown", one.name, most_entries));
    }
  }

  model seen;

private:
  std::string sentence(const line& entry, int widest) const {
    const auto at_ms = entry.whole("AtMs");
    const auto& by = entry.text("Principal");
    const bool names_principal = by.empty() || entry.text("Text").find(by) != std::string::npos;
    return fmt::format("{}.{:03}  {}  {:<20}  {}{}", as_time(at_ms, "%F %T"), at_ms % 1000,
                       padded(seen.name_of(entry.text("Node")), widest), entry.text("Event"),
                       entry.text("Text"), names_principal ? "" : " (by " + by + ")");
  }

  const surroundings& around_;
  const journal_wish& wished_;
  std::int64_t until_ms_;
  repeated_events events_;
  std::map<std::string, std::set<std::int64_t>> known_; ///< Entry by Node
  std::map<merged_journal::place, received> waiting_;
};

} // namespace

void run_journal(const surroundings& around, const journal_wish& wished) {
  const auto since_ms = wished.since ? std::max<std::int64_t>(msg::wall_ms() - wished.since->count(), 0) : 0;
  const auto until_ms = wished.until ? std::max<std::int64_t>(msg::wall_ms() - wished.until->count(), 0) : INT64_MAX;
  if (until_ms < since_ms)
    throw failure{"--until is before --since: give a later time, or a shorter duration"};
  const bool searches = wished.since || wished.until || !wished.filter.empty();
  auto history = history_of(false, searches ? most_entries : usual_entries, since_ms);
  history.fields += wished.until ? fmt::format(R"(,"UntilMs":{})", until_ms) : "";
  const auto kinds =
      wished.follow ? std::vector<std::string>{"node", "journal"} : std::vector<std::string>{"node"};
  cluster_connection cluster{around.config, around.make_transport(), {watch_of(kinds, journal_pace), history}, journal_pace};
  journal_printer printer{around, wished, until_ms};
  cluster.gather(
      printer.seen, [&printer](const received& one) { printer.take(one); }, false);
  printer.tell_what_lacks();
  wished.since ? printer.print() : printer.print(usual_entries);
  while (wished.follow && around.out) {
    const auto end = cluster.lines().now() + sorting_time;
    while (cluster.lines().now() < end) {
      if (const auto one = cluster.lines().next(end - cluster.lines().now()))
        printer.take(*one);
    }
    printer.print();
  }
}

} // namespace holdfast::cli::console
