#include "nodefiles/drain_file.hpp"

#include "util/json_fields.hpp"

#include <algorithm>

namespace holdfast::cluster {

namespace {

constexpr const char* drain_file_name = "drain.json";
constexpr std::size_t largest_drain_file = 4096;

struct saved_drain {
  std::int64_t until_ms = 0;
  std::int64_t span_ms = 0;
  static void fields(auto& self, auto&& map) { map("UntilMs", self.until_ms, "SpanMs", self.span_ms); }
};

} // namespace

io_error save_drain(wal::file_system& files, const std::string& base_root, std::chrono::milliseconds span,
                    std::int64_t now_ms) {
  const auto directory = base_root + "/raft";
  if (span.count() > 0)
    return write_atomically(files, directory, drain_file_name,
                            json::encode(saved_drain{now_ms + span.count(), span.count()}));
  const auto error = remove_state_file(files, directory + "/" + drain_file_name);
  return error.empty() ? sync_state_directory(files, directory) : error;
}

std::chrono::milliseconds resume_drain(wal::file_system& files, const std::string& base_root,
                                       std::int64_t now_ms, io_error& error) {
  const auto path = base_root + "/raft/" + drain_file_name;
  const auto text = read_state_file(files, path, largest_drain_file, error);
  if (!text)
    return {};
  const auto saved = json::decode<saved_drain>(*text).value_or(saved_drain{});
  if (saved.span_ms <= 0 || saved.until_ms <= 0 || saved.span_ms > longest_drain.count() * 1000) {
    error = path + " is corrupt";
    return {};
  }
  const auto by_clock = saved.until_ms - now_ms;
  const std::chrono::milliseconds left(std::clamp<std::int64_t>(by_clock, 0, saved.span_ms));
  // Otherwise a clock that was set back would revive an expired drain, or renew this one at every start.
  if (left.count() == 0 || left.count() != by_clock)
    error = save_drain(files, base_root, left, now_ms);
  return left;
}

} // namespace holdfast::cluster
