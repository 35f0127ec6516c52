#include "tools/console/screens/inspection.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace holdfast::cli::console {

namespace {

std::string as_millis(double ms) {
  return ms < 60'000 ? as_micros(ms * 1000) : as_span(static_cast<std::int64_t>(ms));
}

std::string wait_text(const line& of, const std::string& prefix) {
  const auto ms = of.number(prefix + "ForMs");
  return of.text(prefix + "What") + (ms > 0 ? " (" + as_millis(ms) + ")" : "");
}

void add_section(screen& out, const scene& now, const std::string& title, const table& list) {
  if (list.rows.empty())
    return;
  out.push_back(rule(title, now.width));
  append(out, lay_out(list, nullptr, now.width, static_cast<int>(list.rows.size()) + 1));
}

void add_tasks(screen& out, const scene& now, const line& report) {
  auto unlisted = report.whole("TaskCount");
  if (unlisted > 0)
    out.push_back(rule(fmt::format("Tasks: {}", unlisted), now.width));
  for (const auto& task : report.list("Tasks")) {
    const auto& from = task.text("From");
    append(out, wrapped(text_line{fmt::format(" {:>5} x  age {:>7}  ", task.whole("Count"),
                                              as_millis(task.number("AgeMs"))),
                                  tone::faint},
                        task.text("Name") + (from == report.text("Actor") ? "" : " from " + from) +
                            " waits for " + wait_text(task, "Wait."),
                        now.width, task.flag("Blocked") ? tone::strong : tone::plain));
    unlisted -= task.whole("Count");
  }
  if (unlisted > 0)
    out.emplace_back(fmt::format(" {:>5} more", unlisted), tone::faint);
}

table histogram_table(const line& report) {
  constexpr double bar_width = 16;
  std::map<double, std::vector<cell>> rows;
  for (const auto& [key, column] : {std::pair{"WaitingTimes", 1U}, std::pair{"HandlingTimes", 3U}}) {
    double most = 1;
    for (const auto& bucket : report.list(key))
      most = std::max(most, bucket.number("Count"));
    for (const auto& bucket : report.list(key)) {
      auto& cells = rows[bucket.number("BelowUs")];
      cells.resize(5);
      cells[0] = number_cell(bucket.number("BelowUs"), as_micros);
      cells[column] = number_cell(bucket.number("Count"), as_count);
      cells[column + 1].text =
          repeated("#", 1 + static_cast<std::int64_t>(bar_width * bucket.number("Count") / most));
    }
  }
  table out{{{"BELOW"}, {"WAITING"}, {"(sampled)", holds::word}, {"HANDLING"}, {"", holds::word}}, {}, ""};
  for (auto& [below, cells] : rows)
    out.rows.push_back({"", "", nullptr, std::move(cells)});
  return out;
}

} // namespace

screen inspection_lines(const scene& now, const line& report) {
  auto out = labelled(now, "purpose", report.text("Purpose"));
  const auto& step = report.text("Step");
  append(out, labelled(now, "now",
                       fmt::format("{}; {} for {}; {} queued", report.text("Status"),
                                   step.empty() ? "no step" : step, as_millis(report.number("StepMs")),
                                   report.whole("Queued"))));
  const auto age = report.number("StateAgeMs");
  out.push_back(rule(age < 0     ? "No state"
                     : age < 150 ? "State"
                                 : "Last known state, " + as_millis(age) + " old",
                     now.width));
  int name_width = cells_of("waits for");
  for (const auto& one : report.list("State"))
    name_width = std::max(name_width, std::min(cells_of(one.text("Name")), now.width / 3));
  const auto name = [&](std::string_view text) {
    return text_line{" " + padded(text, name_width) + "  ", tone::faint};
  };
  for (const auto& wait : report.list("Waits"))
    append(out, wrapped(name("waits for"), wait_text(wait, ""), now.width, tone::strong));
  for (const auto& one : report.list("State"))
    append(out, wrapped(name(one.text("Name")), one.text("Value"), now.width));
  table users{{{"USER", holds::word}, {"REQUESTS/s"}, {"UNDER WAY"}}, {}, ""};
  for (const auto& one : report.list("Users"))
    users.rows.push_back({"",
                          "",
                          nullptr,
                          {{one.text("User")},
                           number_cell(one.number("PerSecond"), as_count),
                           number_cell(one.number("UnderWay"), as_count)}});
  add_section(out, now, "Users", users);
  add_tasks(out, now, report);
  table messages{{{"TYPE", holds::word}, {"FROM", holds::word}, {"QUEUED"}, {"TOTAL"}}, {}, ""};
  for (const auto& one : report.list("Messages"))
    messages.rows.push_back({"",
                             "",
                             nullptr,
                             {{one.text("Type")},
                              {one.text("From")},
                              number_cell(one.number("Queued"), as_count),
                              number_cell(one.number("Total"), as_count)}});
  std::ranges::stable_sort(messages.rows, std::greater{}, [](const row& one) { return one.cells[2].order; });
  add_section(out, now, "Messages", messages);
  add_section(out, now, "Times since the daemon started", histogram_table(report));
  return out;
}

text_line message_line(const line& message) {
  const auto at_ms = message.whole("AtUs") / 1000;
  const auto waited = message.find("WaitedUs") == nullptr || message.whole("WaitedUs") < 0
                          ? "-"
                          : as_micros(message.number("WaitedUs"));
  const auto& task = message.text("Task");
  const auto& sender = message.text(message.find("Sender") != nullptr ? "Sender" : "From");
  const auto from = sender.empty() ? "" : "  from " + sender;
  const auto times = fmt::format("  waited {:>6}  took {:>6}", waited, as_micros(message.number("TookUs")));
  text_line out{fmt::format(" {}.{:03}  ", as_time(at_ms), at_ms % 1000), tone::faint};
  if (task.empty())
    return out.add(padded(message.text("Word"), 14)).add(times).add(from);
  // The times come last, because a narrow screen cuts the line.
  out.add(task).add(sender == message.text("Actor") ? "" : from);
  if (!message.text("Awaited").empty())
    out.add(
        fmt::format("  after {} for {}", as_micros(message.number("AwaitedUs")), message.text("Awaited")));
  return out.add(times, tone::faint);
}

} // namespace holdfast::cli::console
