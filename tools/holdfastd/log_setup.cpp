#include "tools/holdfastd/log_setup.hpp"

#include "messages/json_text.hpp"
#include "messages/logged_fields.hpp"
#include "messages/utf8.hpp"

#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <memory>

namespace holdfast::daemon {

namespace {

/// Children of a service inherit the variable, also when their stderr is something else (systemd.exec(5)).
bool stderr_is_journal() {
  const char* named = std::getenv("JOURNAL_STREAM");
  struct stat stream {};
  return named != nullptr && ::fstat(STDERR_FILENO, &stream) == 0 &&
         named == std::to_string(stream.st_dev) + ":" + std::to_string(stream.st_ino);
}

class log_formatter final : public spdlog::formatter {
public:
  log_formatter(bool json, bool priorities) : json_(json), priorities_(priorities) {}

  void format(const spdlog::details::log_msg& line, spdlog::memory_buf_t& into) override {
    static constexpr std::array<int, spdlog::level::n_levels> priorities = {
        LOG_DEBUG, LOG_DEBUG, LOG_INFO, LOG_WARNING, LOG_ERR, LOG_CRIT, LOG_DEBUG};
    spdlog::memory_buf_t stamp;
    time_.format(line, stamp);
    const std::string time(stamp.data(), stamp.size());
    const auto word = spdlog::level::to_string_view(line.level);
    const std::string level(word.data(), word.size());
    const std::string text(line.payload.data(), line.payload.size());
    std::string out;
    if (priorities_)
      out = "<" + std::to_string(priorities.at(static_cast<std::size_t>(line.level))) + ">";
    out += json_ ? json_log_line(time, level, text) : "time=" + time + " level=" + level + " " + text;
    out += '\n';
    into.append(out.data(), out.data() + out.size());
  }

  [[nodiscard]] std::unique_ptr<spdlog::formatter> clone() const override {
    return std::make_unique<log_formatter>(json_, priorities_);
  }

private:
  bool json_;
  bool priorities_;
  spdlog::pattern_formatter time_{"%Y-%m-%dT%H:%M:%S.%fZ", spdlog::pattern_time_type::utc, ""};
};

} // namespace

std::string json_log_line(std::string_view time, std::string_view level, std::string_view line) {
  auto fields = msg::logged_fields(line);
  if (fields.empty())
    fields.emplace_back("message", line);
  msg::json_object out;
  out.text("time", time).text("level", level);
  for (auto& [key, value] : fields) {
    if (!msg::valid_utf8(value)) // a collector would refuse the whole line
      std::ranges::replace_if(
          value, [](char byte) { return static_cast<unsigned char>(byte) >= 0x80; }, '?');
    out.text(key, value);
  }
  return out.take();
}

void set_up_log(std::string_view level, bool json) {
  auto sink = std::make_shared<spdlog::sinks::stderr_sink_mt>();
  auto logger = std::make_shared<spdlog::logger>("holdfastd", std::move(sink));
  logger->set_formatter(std::make_unique<log_formatter>(json, stderr_is_journal()));
  logger->set_level(spdlog::level::from_str(std::string(level)));
  logger->flush_on(spdlog::level::info);
  spdlog::set_default_logger(std::move(logger));
}

} // namespace holdfast::daemon
