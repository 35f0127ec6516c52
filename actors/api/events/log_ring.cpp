#include "actors/api/events/log_ring.hpp"

#include "objects/text/go_time.hpp"
#include "util/json_text.hpp"
#include "util/json_value.hpp"

#include <algorithm>

namespace holdfast::api {
namespace {

std::string_view level_word(spdlog::level::level_enum level) {
  switch (level) {
  case spdlog::level::trace:
    return "trace";
  case spdlog::level::debug:
    return "debug";
  case spdlog::level::info:
    return "info";
  case spdlog::level::warn:
    return "warn";
  case spdlog::level::err:
    return "error";
  default:
    return "fatal";
  }
}

} // namespace

std::string to_json(const log_entry& entry) {
  return msg::json_object()
      .number("Group", 0)
      .number("Seq", entry.seq)
      .text("Time", to_text(entry.time))
      .text("File", entry.file)
      .raw("Line", std::to_string(entry.line))
      .text("Level", entry.level)
      .text("Service", entry.service)
      .text("Principal", "")
      .text("Message", entry.message)
      .raw("Data", "[]")
      .flag("IgnorePublish", false)
      .take();
}

std::string log_ring::text() const {
  std::vector<log_entry> copy;
  {
    const std::lock_guard lock(guard_);
    copy.assign(kept_.begin(), kept_.end());
  }
  std::string out = "[";
  for (const auto& entry : copy) {
    if (out.size() > 1)
      out += ',';
    out += to_json(entry);
  }
  return out + "]";
}

std::uint64_t log_ring::newest() const {
  const std::lock_guard lock(guard_);
  return next_ - 1;
}

std::vector<log_entry> log_ring::after(std::uint64_t seq, std::size_t most) const {
  const std::lock_guard lock(guard_);
  const auto first = std::ranges::upper_bound(kept_, seq, {}, &log_entry::seq);
  return {first, first + std::min(kept_.end() - first, static_cast<std::ptrdiff_t>(most))};
}

void log_ring::notify(std::function<void(const log_entry&)> callback) {
  const std::lock_guard no_call_runs(mutex_); // the caller may then destroy what the old callback refers to
  const std::lock_guard lock(guard_);
  callback_ = std::move(callback);
}

void log_ring::sink_it_(const spdlog::details::log_msg& line) {
  log_entry entry;
  entry.time.ms = std::chrono::duration_cast<std::chrono::milliseconds>(line.time.time_since_epoch()).count();
  entry.level = level_word(line.level);
  entry.service = std::string(line.logger_name.data(), line.logger_name.size());
  if (line.source.filename)
    entry.file = line.source.filename;
  entry.line = line.source.line;
  entry.message.assign(line.payload.data(), std::min(line.payload.size(), longest_));
  std::function<void(const log_entry&)> callback;
  {
    const std::lock_guard lock(guard_);
    entry.seq = next_++;
    kept_.push_back(entry);
    if (kept_.size() > lines_)
      kept_.pop_front();
    callback = callback_;
  }
  if (callback)
    callback(entry);
}

} // namespace holdfast::api
