#include "actors/audit/line_queue.hpp"

#include "util/log_line.hpp"

#include <fmt/chrono.h>

#include <utility>

namespace holdfast::audit {

bool line_queue::push(const entry& from, const change& what, steady_time now, wall_time time) {
  using namespace std::chrono_literals;
  constexpr std::size_t most_principals = 4096;
  constexpr std::int64_t line_bytes = 256;
  if (full_at_.size() > most_principals) // the common bucket still holds
    full_at_.clear();
  auto& own = full_at_[from.principal];
  const auto interval = std::chrono::nanoseconds(1s) / limit_.per_second;
  if (std::max(own, all_full_at_) >= now + interval * limit_.burst || bytes_ >= most_bytes) {
    if (unreported_ == 0) {
      first_drop_ = time;
      report_at_ = std::max(report_at_, now + 1s);
    }
    last_drop_ = time;
    ++dropped_;
    return ++unreported_ == 1;
  }
  lines_.push_back({line_of(from, what), time});
  const auto& text = lines_.back().text;
  bytes_ += text.size();
  const auto cost = interval * ((std::ssize(text) + line_bytes - 1) / line_bytes);
  own = std::max(own, now) + cost;
  all_full_at_ = std::max(all_full_at_, now) + cost / limit_.shares;
  return lines_.size() == 1;
}

std::optional<queued_line> line_queue::pop(steady_time now, wall_time time) {
  if (unreported_ != 0 && now >= report_at_) {
    const auto utc = [](wall_time at) {
      return fmt::format("{:%FT%TZ}", fmt::gmtime(wall_time::clock::to_time_t(at)));
    };
    report_at_ = now + report_interval;
    msg::log_line line("audit_lines_dropped");
    line.with("category", category_names.at(static_cast<std::size_t>(group_)))
        .with("lines", std::exchange(unreported_, 0));
    return queued_line{line.with("from", utc(first_drop_)).with("to", utc(last_drop_)).str(), time, true};
  }
  if (lines_.empty())
    return std::nullopt;
  auto out = std::move(lines_.front());
  lines_.pop_front();
  bytes_ -= out.text.size();
  return out;
}

void line_queue::put_back(queued_line line) {
  bytes_ += line.text.size();
  lines_.push_front(std::move(line));
}

void line_queue::drop_all() {
  if (lines_.empty())
    return;
  first_drop_ = unreported_ == 0 ? lines_.front().time : std::min(first_drop_, lines_.front().time);
  last_drop_ = std::max(last_drop_, lines_.back().time);
  dropped_ += lines_.size();
  unreported_ += lines_.size();
  lines_.clear();
  bytes_ = 0;
}

} // namespace holdfast::audit
