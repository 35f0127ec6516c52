#include "tools/holdfastd/log/log_setup.hpp"

#include "tools/holdfastd/crash/text_buffer.hpp"
#include "tools/holdfastd/log/log_output.hpp"
#include "util/json_text.hpp"
#include "util/limit_values.hpp"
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
#include <climits>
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
bool stderr_as_json = false;
bool stderr_has_priorities = false;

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

using signal_safe_line = text_buffer<PIPE_BUF>;

void add_current_time(signal_safe_line& into) {
  using namespace std::chrono;
  const auto now = floor<microseconds>(system_clock::now());
  const auto midnight = floor<days>(now);
  const year_month_day date(midnight);
  const hh_mm_ss time(now - midnight);
  const auto add = [&into](auto value, std::size_t width, std::string_view separator) {
    into.number(static_cast<std::uint64_t>(value), 10, width).add(separator);
  };
  add(static_cast<int>(date.year()), 4, "-");
  add(static_cast<unsigned>(date.month()), 2, "-");
  add(static_cast<unsigned>(date.day()), 2, "T");
  add(time.hours().count(), 2, ":");
  add(time.minutes().count(), 2, ":");
  add(time.seconds().count(), 2, ".");
  add(time.subseconds().count(), 6, "Z");
}

/// As log_formatter, which allocates.
void format_critical(signal_safe_line& into, std::string_view pairs) {
  const auto add = [&into](std::string_view text) {
    for (const char& letter : text) {
      if (stderr_as_json && (letter == '=' || letter == ' '))
        into.add(letter == '=' ? R"(":")" : R"(",")");
      else
        into.add({&letter, 1});
    }
  };
  into.add(stderr_has_priorities ? "<2>" : "").add(stderr_as_json ? R"({")" : "");
  add("time=");
  add_current_time(into);
  add(" level=critical ");
  add(pairs);
  into.add(stderr_as_json ? "\"}\n" : "\n");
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
  stderr_as_json = json;
  stderr_has_priorities = priorities;
  stderr_output =
      new log_output(STDERR_FILENO, msg::limit_of::unread_log, [json, priorities](std::uint64_t lines) {
        return lost_lines_text({json, priorities}, lines);
      });
  auto logger = std::make_shared<spdlog::logger>("holdfastd", std::make_shared<stderr_sink>());
  logger->set_formatter(std::make_unique<log_formatter>(json, priorities));
  logger->set_level(spdlog::level::from_str(std::string(level)));
  spdlog::set_default_logger(std::move(logger));
}

void start_log_thread() {
  if (stderr_output != nullptr)
    stderr_output->start();
}

void log_in_signal_handler(std::string_view lines) {
  stderr_output->drain(reader_patience); // the lines before a crash may explain it
  const auto deadline = std::chrono::steady_clock::now() + reader_patience;
  for (auto end = lines.find('\n'); end != std::string_view::npos; end = lines.find('\n')) {
    signal_safe_line line;
    format_critical(line, lines.substr(0, end));
    if (!stderr_output->write_unlocked(line.view(), deadline))
      return;
    lines.remove_prefix(end + 1);
  }
}

std::uint64_t lost_log_lines() {
  return stderr_output == nullptr ? 0 : stderr_output->lost();
}

} // namespace holdfast::daemon
