#include "tools/holdfastd/log/log_setup.hpp"

#include "tools/holdfastd/log/log_output.hpp"
#include "util/json_text.hpp"
#include "util/limits.hpp"
#include "util/logged_fields.hpp"
#include "util/utf8.hpp"

#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <memory>
#include <mutex>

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

constexpr std::chrono::milliseconds reader_patience{250};

/// Set once and never freed: threads may log, and abort, until the process is gone.
log_output* stderr_output = nullptr;

class stderr_sink final : public spdlog::sinks::base_sink<std::mutex> {
  void sink_it_(const spdlog::details::log_msg& line) override {
    spdlog::memory_buf_t text;
    formatter_->format(line, text);
    stderr_output->write({text.data(), text.size()}, line.level == spdlog::level::critical);
  }
  /// Only a process that ends flushes, possibly before the thread was started.
  void flush_() override {
    if (stderr_output->start())
      stderr_output->drain(reader_patience);
  }
};

/// The lines before an abort are those that explain it.
void drain_log_and_abort(int number) {
  stderr_output->drain(reader_patience);
  std::signal(number, SIG_DFL);
  std::raise(number);
}

std::string lost_lines_text(log_formatter formatter, std::uint64_t lines) {
  const auto pairs =
      "event=log_lines_lost lines=" + std::to_string(lines) +
      R"( advice="the reader of standard error did not take them; look at the journal's service or the pipe")";
  spdlog::memory_buf_t text;
  formatter.format({"holdfastd", spdlog::level::warn, pairs}, text);
  return {text.data(), text.size()};
}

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
  std::signal(SIGPIPE, SIG_IGN); // a reader that is gone ends nothing either
  const bool priorities = stderr_is_journal();
  stderr_output =
      new log_output(STDERR_FILENO, msg::limit("unread-log"), [json, priorities](std::uint64_t lines) {
        return lost_lines_text({json, priorities}, lines);
      });
  auto logger = std::make_shared<spdlog::logger>("holdfastd", std::make_shared<stderr_sink>());
  logger->set_formatter(std::make_unique<log_formatter>(json, priorities));
  logger->set_level(spdlog::level::from_str(std::string(level)));
  spdlog::set_default_logger(std::move(logger));
}

void start_log_thread() {
  if (stderr_output != nullptr && stderr_output->start())
    std::signal(SIGABRT, drain_log_and_abort);
}

std::uint64_t lost_log_lines() {
  return stderr_output == nullptr ? 0 : stderr_output->lost();
}

} // namespace holdfast::daemon
