#include "actors/rotation/rotation_news.hpp"

#include "store/trust_rules.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace holdfast::rotation {

namespace {

using namespace std::chrono_literals;

constexpr std::chrono::milliseconds told_offset = 10min;
/// A cluster that was off for long replaces its root within seconds of its first active node: that is not late.
constexpr auto late_for = 1min;

/// In one word, for the metrics.
const char* to_word(rotation_cause cause) {
  switch (cause) {
  case rotation_cause::age:
    return "age";
  case rotation_cause::asked:
    return "asked";
  case rotation_cause::distrust:
    return "distrust";
  case rotation_cause::dates:
    return "dates";
  }
  return "";
}

const char* to_text(rotation_cause cause) {
  switch (cause) {
  case rotation_cause::age:
    return "age";
  case rotation_cause::asked:
    return "asked for";
  case rotation_cause::distrust:
    return "earlier roots are distrusted";
  case rotation_cause::dates:
    return "the newest root was made by a clock that ran ahead";
  }
  return "";
}

const char* to_action(root_step step) {
  switch (step) {
  case root_step::spread:
    return "spread";
  case root_step::sign:
    return "signs";
  case root_step::drop:
    return "dropped";
  }
  return "";
}

std::string offset_text(std::chrono::milliseconds off) {
  const auto minutes = std::chrono::duration_cast<std::chrono::minutes>(std::chrono::abs(off)).count();
  return "its clock is " + std::to_string(minutes) + " minutes " + (off > 0ms ? "ahead of" : "behind") +
         " those of the other members: synchronize it (NTP)";
}

} // namespace

middle_clocks find_middle(const clock_offsets& clocks) {
  std::vector<std::chrono::milliseconds> all{0ms}; // this node's
  for (const auto& [member, ahead] : clocks)
    all.push_back(ahead);
  std::ranges::sort(all);
  return {all[(all.size() - 1) / 2], all[all.size() / 2]};
}

void rotation_news::stepped(const planned_step& step, const std::vector<root_dates>& before, wall_time now) {
  const auto& newest = *std::ranges::max_element(before, {}, &root_dates::number);
  const bool spreads = step.step == root_step::spread;
  if (spreads && newest.ends <= now)
    tell("overdue", std::to_string(newest.number), "it expired before an active node could replace it");
  if (spreads)
    ++rotations_[to_word(step.cause)];
  const std::string action = to_action(step.step);
  const msg::trust_rank rank{step.number, spreads ? before.front().number : step.number};
  msg::log_line("trust_root_" + action)
      .with("root", step.number)
      .with("rank", to_string(rank))
      .with("why", to_text(step.cause))
      .journal("trust root " + std::to_string(step.number) + ": " + action + " (" + to_text(step.cause) + ")")
      .info();
  tell(action.c_str(), std::to_string(step.number), to_text(step.cause));
}

void rotation_news::clock_in_the_way(const std::string& own_id, const std::string& trouble, steady_time at) {
  if (trouble.empty())
    return lines_.forget("rotation");
  if (!lines_.allow("rotation", at))
    return;
  msg::log_line("trust_clock").with("member", own_id).with("reason", trouble).warn();
  tell("clock", own_id, trouble);
}

void rotation_news::look_at_clocks(const std::string& own_id, const clock_offsets& clocks, steady_time at) {
  const auto [low, high] = find_middle(clocks);
  const auto usual = std::chrono::abs(low) > std::chrono::abs(high) ? high : low;
  const auto look = [&](const std::string& member, std::chrono::milliseconds ahead) {
    const auto off = ahead - usual;
    const auto subject = "clock " + member;
    if (std::chrono::abs(off) <= told_offset)
      return lines_.forget(subject);
    if (!lines_.allow(subject, at))
      return;
    msg::log_line("trust_clock").with("member", member).with("reason", offset_text(off)).warn();
    tell("clock", member, offset_text(off));
  };
  look(own_id, 0ms);
  for (const auto& [member, ahead] : clocks)
    look(member, ahead);
}

void rotation_news::look_at_age(const std::vector<root_dates>& roots, std::chrono::seconds rotation,
                                wall_time now, steady_time at) {
  const auto newest = std::ranges::max_element(roots, {}, &root_dates::number);
  if (newest == roots.end() || now - newest->made <= rotation + rotation / 3) {
    late_since_.reset();
    return;
  }
  if (!late_since_)
    late_since_ = at;
  if (at - *late_since_ < late_for || !lines_.allow("late", at))
    return;
  const std::string why = "it should have been replaced by now: check the members' clocks and this log";
  msg::log_line("trust_root_late").with("root", newest->number).with("reason", why).warn();
  tell("late", std::to_string(newest->number), why);
}

void rotation_news::tell(const char* action, const std::string& key, const std::string& why) const {
  tell_({{msg::wall_ms()}, "trust", action, key, {{"Why", why}}});
}

} // namespace holdfast::rotation
