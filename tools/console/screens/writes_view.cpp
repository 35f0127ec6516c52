// The slowest writes of the last hour, and one of them step by step.
#include "tools/console/screens/view.hpp"
#include "tools/console/screens/write_steps.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::cli::console {

namespace {

table write_list(const scene& now) {
  table out{{{"INDEX"},
             {"TOOK"},
             {"WHEN", holds::number, 1},
             {"MEMBER", holds::word, 2},
             {"USER", holds::word, 3},
             {"REQUEST", holds::sentence}},
            {},
            now.seen.hello().flag("MayControl") ? "no member has reported a write in the last hour"
                                                : "only superusers can see individual writes"};
  for (const auto& [index, told] : now.seen.writes()) {
    const auto at_ms = told->whole("AtUs") / 1000;
    out.rows.push_back({std::to_string(index),
                        told->text("Node"),
                        told,
                        {{std::to_string(index), told->number("Index")},
                         number_cell(told->number("TookUs"), as_micros),
                         {as_moment(at_ms, now.seen.now_ms()), told->number("AtUs")},
                         {now.seen.name_of(told->text("Node"))},
                         {told->text("Principal")},
                         {told->text("Method") + " " + told->text("Path")}}});
  }
  std::stable_sort(out.rows.begin(), out.rows.end(), [](const row& a, const row& b) {
    return a.facts->whole("TookUs") > b.facts->whole("TookUs");
  });
  return out;
}

screen below_writes(const scene& now, const row*, int) {
  screen out{rule("All writes", now.width), chart_line(now, nullptr, "writes/s", "Writes", as_count),
             chart_line(now, nullptr, "p99", "P99Us", as_micros)};
  for (const auto& one : now.seen.members()) {
    const auto& node = or_empty(one.node);
    if (now.seen.answers(one))
      append(out, labelled(now, one.name,
                           fmt::format("latency: p50 {}, p99 {}; syncs: p99 {}",
                                       measured_cell(node.number("P50Us"), as_micros).text,
                                       measured_cell(node.number("P99Us"), as_micros).text,
                                       measured_cell(node.number("SyncP99Us"), as_micros).text)));
  }
  return out;
}

screen inside_write(const scene& now, const row& chosen) {
  return write_steps(now.seen, chosen.facts->whole("Index"), now.width);
}

} // namespace

screen slow_requests(const model& seen, std::vector<line_ptr> requests, int width) {
  constexpr std::size_t most_shown = 32;
  if (requests.empty())
    return {};
  std::ranges::stable_sort(requests, std::greater{}, [](const line_ptr& told) { return told->whole("TookUs"); });
  requests.resize(std::min(requests.size(), most_shown));
  table list{{{"TOOK"}, {"WHEN", holds::number, 1}, {"MEMBER", holds::word, 2}, {"CLIENT", holds::word, 3},
              {"REQUEST", holds::sentence}}, {}, ""};
  for (const auto& told : requests)
    list.rows.push_back({"", told->text("Node"), told,
                         {number_cell(told->number("TookUs"), as_micros),
                          {as_moment(told->whole("AtUs") / 1000, seen.now_ms())},
                          {seen.name_of(told->text("Node"))},
                          {told->text("Principal")},
                          {told->text("Method") + " " + told->text("Path")}}});
  screen out{rule("etcd and boot requests that wrote nothing", width)};
  append(out, lay_out(list, nullptr, width, static_cast<int>(list.rows.size()) + 1));
  return out;
}

const view writes_view{"writes",   "Writes",     "Enter details", "t probe",
                       write_list, below_writes, inside_write,    6};

} // namespace holdfast::cli::console
