#include "tools/console/repeated_events.hpp"

#include <fmt/format.h>

namespace holdfast::cli::console {

namespace {

/// Members see a finding begin and end a few seconds apart.
constexpr std::int64_t same_finding_ms = 10'000;
constexpr std::size_t events_kept = 20'000;

bool is_change_record(const line& entry) {
  return entry.text("Event") == "active_changed" && entry.whole("Index") != 0;
}

/// Empty: the entry concerns only the member that wrote it.
std::string event_of(const line& entry) {
  const auto& event = entry.text("Event");
  const auto& text = entry.text("Text");
  if (event == "active_changed" && entry.whole("Term") != 0)
    return fmt::format("{} {} {}", event, entry.whole("Term"),
                       is_change_record(entry) ? entry.whole("AtMs") : 0);
  if (event == "member_votes" || event == "member_gone")
    return fmt::format("{} {} {}", event, entry.whole("Index"), text);
  if (event.starts_with("finding_") && !text.starts_with("finding no-quorum "))
    return text.substr(0, text.find(':'));
  return {};
}

} // namespace

void repeated_events::expect(const line& entry) {
  if (is_change_record(entry))
    recorded_terms_.insert(entry.whole("Term"));
}

bool repeated_events::repeats(const line& entry) {
  const auto event = event_of(entry);
  if (event.empty())
    return false;
  if (entry.text("Event") == "active_changed" && !is_change_record(entry) &&
      recorded_terms_.contains(entry.whole("Term")))
    return true;
  if (last_.size() >= events_kept) // `journal --follow` never ends
    last_.clear();
  auto& known = last_[event];
  const bool expired =
      entry.text("Event").starts_with("finding_") && entry.whole("AtMs") - known.at_ms > same_finding_ms;
  if (!known.nodes.empty() && !expired && known.nodes.insert(entry.text("Node")).second)
    return true;
  known = {entry.whole("AtMs"), {entry.text("Node")}};
  return false;
}

std::vector<line_ptr> distinct_events(const merged_journal& journal) {
  repeated_events filter;
  for (const auto& [place, entry] : journal.entries())
    filter.expect(*entry);
  std::vector<line_ptr> out;
  for (const auto& [place, entry] : journal.entries()) {
    if (!filter.repeats(*entry))
      out.push_back(entry);
  }
  return out;
}

} // namespace holdfast::cli::console
