// The journals of all members as one list, the newest entry last.
#include "tools/console/repeated_events.hpp"
#include "tools/console/screens/view.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::cli::console {

namespace {

table entries_from(const scene& now, std::ptrdiff_t most) {
  table out{{{"WHEN"}, {"MEMBER", holds::word}, {"EVENT", holds::word, 1}, {"WHAT", holds::sentence}},
            {},
            "no entries"};
  const auto all = distinct_events(now.seen.journal());
  for (auto at = std::prev(all.end(), std::min(most, std::ssize(all))); at != all.end(); ++at) {
    const line& entry = **at;
    out.rows.push_back(
        {fmt::format("{} {}", entry.text("Node"), entry.whole("Entry")),
         entry.text("Node"),
         *at,
         {{as_moment(entry.whole("AtMs"), now.seen.now_ms()), entry.number("AtMs"), tone::faint},
          {now.seen.name_of(entry.text("Node"))},
          {entry.text("Event"), 0, tone::faint},
          {entry.text("Text")}}});
  }
  return out;
}

void drop_events(table& list) {
  list.columns.erase(list.columns.begin() + 2);
  for (auto& one : list.rows)
    one.cells.erase(one.cells.begin() + 2);
}

table entry_list(const scene& now) {
  constexpr int room_for_events = 110;
  auto out = entries_from(now, std::ssize(now.seen.journal().entries()));
  if (now.width < room_for_events)
    drop_events(out);
  return out;
}

screen inside_entry(const scene& now, const row& chosen) {
  const line& entry = *chosen.facts;
  const auto at_ms = entry.whole("AtMs");
  auto title = fmt::format("{}.{:03}  {}  {}", as_time(at_ms, "%F %T"), at_ms % 1000,
                           now.seen.name_of(chosen.member), entry.text("Event"));
  screen out{rule(title, now.width)};
  append(out, wrapped(text_line{" "}, entry.text("Text"), now.width));
  auto more = fmt::format(" entry {}", entry.whole("Entry"));
  for (const auto& [key, word] : {std::pair{"Term", "term"}, std::pair{"Index", "index"}})
    more += entry.whole(key) > 0 ? fmt::format(", {} {}", word, entry.whole(key)) : "";
  out.emplace_back(more + (entry.text("Principal").empty() ? "" : ", by " + entry.text("Principal")),
                   tone::faint);
  return out;
}

screen below_entries(const scene& now, const row* chosen, int) {
  return chosen != nullptr ? inside_entry(now, *chosen) : screen{};
}

} // namespace

screen journal_tail(const scene& now, int count) {
  auto last = entries_from(now, count);
  drop_events(last);
  auto out = lay_out(last, nullptr, now.width, count + 1);
  if (!last.rows.empty())
    out.erase(out.begin()); // the titles
  return out;
}

const view journal_view{"journal", "Journal", "Enter details", "", entry_list, below_entries, inside_entry,
                        4,         true};

} // namespace holdfast::cli::console
