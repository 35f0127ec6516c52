#include "actors/health/trends.hpp"

#include <algorithm>

namespace holdfast::node {

namespace {

constexpr std::uint64_t looks_until_stuck = 3;
constexpr std::uint64_t looks_until_growing = 10;
constexpr std::uint64_t long_mailbox = 100;
constexpr auto restarts_count_for = std::chrono::minutes(10);
constexpr std::size_t minutes_of_room = 60;

} // namespace

void trends::look(const std::vector<msg::actor_row>& actors, std::uint64_t disk_free, time_point now,
                  std::int64_t wall_ms) {
  std::map<std::string, actor_trend> next;
  for (const auto& row : actors) {
    auto one = std::move(actors_[row.name]);
    const bool runs = row.state == "running"; // one that was suspended is a finding for that
    one.looks_still =
        runs && one.mailbox > 0 && row.mailbox > 0 && row.messages == one.messages ? one.looks_still + 1 : 0;
    one.looks_growing = runs && row.mailbox > one.mailbox ? one.looks_growing + 1 : 0;
    for (; one.restarts < row.restarts; ++one.restarts) {
      one.restarted.push_back(now);
      one.restarted_ms = wall_ms;
    }
    std::erase_if(one.restarted, [now](time_point at) { return now - at > restarts_count_for; });
    one.messages = row.messages;
    one.mailbox = row.mailbox;
    next.emplace(row.name, std::move(one));
  }
  actors_ = std::move(next);
  if (disk_free != 0 && (rooms_.empty() || now - rooms_.back().at >= std::chrono::minutes(1)))
    rooms_.push_back({now, disk_free});
  if (rooms_.size() > minutes_of_room + 1)
    rooms_.pop_front();
}

void trends::note_lapses(std::uint64_t total, time_point now) {
  for (auto counted = std::exchange(lapses_counted_, total).value_or(total); counted < total; ++counted)
    lapses_.push_back(now);
  std::erase_if(lapses_, [now](time_point at) { return now - at > std::chrono::minutes(1); });
}

/// By the slower half of the hour, so that one large upload is no trend.
std::uint64_t trends::disk_full_in_s() const {
  if (rooms_.size() <= minutes_of_room / 2)
    return 0;
  const auto rate = [](const room& from, const room& to) {
    return (static_cast<double>(from.bytes) - static_cast<double>(to.bytes)) /
           std::chrono::duration<double>(to.at - from.at).count();
  };
  const auto& middle = rooms_[rooms_.size() / 2];
  const auto shrinks = std::min(rate(rooms_.front(), middle), rate(middle, rooms_.back()));
  return shrinks < 1 ? 0 : static_cast<std::uint64_t>(static_cast<double>(rooms_.back().bytes) / shrinks) + 1;
}

msg::health_trends trends::current() const {
  std::vector<msg::actor_trend> rows;
  for (const auto& [name, one] : actors_) {
    const bool stuck = one.looks_still >= looks_until_stuck;
    const bool growing = one.looks_growing >= looks_until_growing && one.mailbox > long_mailbox;
    if (stuck || growing || !one.restarted.empty())
      rows.push_back({name, one.mailbox, stuck ? one.looks_still : 0, growing, one.restarted.size()});
  }
  return {disk_full_in_s(), std::move(rows), lapses_.size()};
}

std::int64_t trends::restarted_ms(const std::string& actor) const {
  const auto found = actors_.find(actor);
  return found == actors_.end() ? 0 : found->second.restarted_ms;
}

} // namespace holdfast::node
