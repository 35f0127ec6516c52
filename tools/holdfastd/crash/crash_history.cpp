#include "tools/holdfastd/crash/crash_history.hpp"

#include "tools/holdfastd/crash/report_text.hpp"
#include "util/log_line.hpp"
#include "util/logged_fields.hpp"
#include "util/unique_fd.hpp"
#include "util/wall_clock.hpp"

#include <cxxabi.h>
#include <fcntl.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <charconv>
#include <condition_variable>
#include <cstdlib>
#include <fstream>
#include <map>
#include <memory>
#include <mutex>
#include <sstream>

namespace holdfast::daemon {

namespace {

constexpr std::size_t crash_reports_kept = 10;
constexpr std::size_t max_report_lines = 1000;
constexpr std::size_t max_report_value = 400;
constexpr std::chrono::milliseconds crash_finding_lifetime = std::chrono::hours(24);

struct report_line {
  std::vector<std::pair<std::string, std::string>> fields; ///< the first is `event`

  [[nodiscard]] std::string text(std::string_view key) const {
    const auto found = std::ranges::find_if(fields, [key](const auto& one) { return one.first == key; });
    return found == fields.end() ? std::string() : found->second;
  }
  [[nodiscard]] std::int64_t number(std::string_view key) const {
    const auto digits = text(key);
    std::int64_t value = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), value);
    return value;
  }
  /// `prefix` is put before the name of the event.
  [[nodiscard]] msg::log_line as_log_line(const std::string& prefix) const {
    msg::log_line line(prefix + text("event"));
    for (const auto& [key, value] : std::span(fields).subspan(1))
      line.with(key, value);
    return line;
  }
};
using parsed_report = std::vector<report_line>;

/// The beginning of a regular file, as printable ASCII; empty for anything else.
std::string read_report_file(const std::filesystem::path& path) {
  const net::unique_fd file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC));
  struct stat status {};
  if (::fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode))
    return {};
  std::string text(std::min(static_cast<std::size_t>(status.st_size), max_crash_report_bytes), '\0');
  const auto size = ::read(file.get(), text.data(), text.size());
  text.resize(size < 0 ? 0 : static_cast<std::size_t>(size));
  std::ranges::replace_if(
      text, [](char byte) { return byte != '\n' && (byte < ' ' || byte > '~' || byte == '\\'); }, '?');
  return text;
}

/// Omits template arguments, which make up most of the names from CAF and Asio.
std::string demangled(const std::string& name) {
  const std::unique_ptr<char, void (*)(void*)> full(
      abi::__cxa_demangle(name.c_str(), nullptr, nullptr, nullptr), std::free);
  if (!full)
    return name;
  std::string shortened;
  int depth = 0;
  for (const char letter : std::string_view(full.get())) {
    depth -= letter == '>' ? 1 : 0;
    if (depth == 0)
      shortened += letter;
    depth += letter == '<' ? 1 : 0;
  }
  return depth == 0 ? shortened : full.get(); // operator< and the like
}

/// Skips the lines that are not part of a report. The result begins with an `event=crash` line, which is made up if it is missing.
parsed_report parse_report(const std::string& text) {
  parsed_report lines;
  std::istringstream stream(text);
  for (std::string raw; lines.size() < max_report_lines && std::getline(stream, raw);) {
    report_line line{msg::logged_fields(raw)};
    const auto event = line.text("event");
    if (event != "crash_thread" && event != "crash_frame" && (event != "crash" || !lines.empty()))
      continue;
    for (auto& [key, value] : line.fields) {
      if (key == "exception" || (key == "function" && value.starts_with("_Z")))
        value = demangled(value);
      value.resize(std::min(value.size(), max_report_value));
    }
    lines.push_back(std::move(line));
  }
  if (lines.empty() || lines.front().text("event") != "crash")
    lines.insert(lines.begin(), report_line{{{"event", "crash"}, {"damaged", "true"}}});
  return lines;
}

/// Such as "SIGSEGV in actor replay (message apply) on thread core".
std::string crash_summary(const parsed_report& report) {
  const auto& head = report.front();
  auto out = head.text("signal").empty() ? "the report is damaged" : head.text("signal");
  if (const auto type = head.text("exception"); !type.empty())
    out = "uncaught exception " + type;
  const auto sender = head.text("sender");
  if (!sender.empty())
    out += " from process " + sender + (sender == "1" ? " (such as the systemd watchdog)" : "");
  // A fault belongs to the first thread. For a signal from outside, the longest-running actor is the suspect.
  const auto rank = [](const report_line& line) {
    return std::pair(!line.text("actor").empty(), line.number("running_ms"));
  };
  const report_line* thread = nullptr;
  for (const auto& line : report) {
    if (line.text("event") == "crash_thread" &&
        (thread == nullptr || (!sender.empty() && rank(line) > rank(*thread))))
      thread = &line;
  }
  if (thread == nullptr)
    return out;
  if (const auto actor = thread->text("actor"); !actor.empty())
    out += fmt::format(" in actor {} (message {}, running for {} ms)", actor, thread->text("message"),
                       thread->number("running_ms"));
  return out + " on thread " + thread->text("thread");
}

std::string crash_sentence(const parsed_report& report) {
  constexpr std::int64_t latest_plausible_s = 100'000'000'000;
  const auto at_s = std::clamp<std::int64_t>(report.front().number("at_ms") / 1000, 0, latest_plausible_s);
  return fmt::format("crashed at {:%Y-%m-%d %H:%M:%S} UTC: {}", fmt::gmtime(at_s), crash_summary(report));
}

/// The stored reports by number.
std::map<std::uint32_t, std::filesystem::path> list_reports(const std::filesystem::path& folder) {
  std::map<std::uint32_t, std::filesystem::path> found;
  std::error_code failed;
  for (std::filesystem::directory_iterator at(folder, failed), end; !failed && at != end;
       at.increment(failed)) {
    const auto name = at->path().filename().string();
    std::uint32_t number = 0;
    std::from_chars(name.data(), name.data() + name.size(), number);
    if (name == fmt::format("{:06}.txt", number))
      found.emplace(number, at->path());
  }
  return found;
}

/// On a full disk the report stays as the handler wrote it.
void rewrite_report(const std::filesystem::path& path, const parsed_report& report) {
  const auto draft = path.parent_path() / "draft";
  std::error_code ignored;
  std::filesystem::remove(draft, ignored);
  std::ofstream file(draft);
  for (const auto& line : report)
    file << line.as_log_line("").str() << '\n';
  if (file.flush())
    std::filesystem::rename(draft, path, ignored);
  std::filesystem::remove(draft, ignored);
}

void announce_report(const std::filesystem::path& pending, const std::filesystem::path& stored) {
  // Renamed first, so that a report is announced once even if this start fails.
  std::error_code failed;
  std::filesystem::rename(pending, stored, failed);
  auto report = parse_report(read_report_file(failed ? pending : stored));
  if (auto& head = report.front(); head.text("at_ms").empty())
    head.fields.emplace_back("at_ms", std::to_string(msg::wall_ms()));
  if (!failed)
    rewrite_report(stored, report);
  const auto file = (failed ? pending : stored).string();
  report.front()
      .as_log_line("previous_")
      .with("report", file)
      .journal("the previous run " + crash_sentence(report) + "; the backtrace is in " + file)
      .warn();
  for (const auto& line : std::span(report).subspan(1))
    line.as_log_line("previous_").warn();
}

} // namespace

std::filesystem::path pending_crash_report(const std::filesystem::path& base_root) {
  return base_root / "crashes" / "pending";
}

crash_history::crash_history(const std::filesystem::path& base_root) {
  const auto pending = pending_crash_report(base_root);
  const auto folder = pending.parent_path();
  auto files = list_reports(folder);
  std::error_code ignored;
  if (std::filesystem::exists(std::filesystem::symlink_status(pending, ignored))) {
    const std::uint32_t number = files.empty() ? 1 : files.rbegin()->first + 1;
    announce_report(pending, folder / fmt::format("{:06}.txt", number));
    files = list_reports(folder);
  }
  for (; files.size() > crash_reports_kept; files.erase(files.begin()))
    std::filesystem::remove(files.begin()->second, ignored);
  for (const auto& [number, path] : files)
    reports_.push_back({path.filename().string(), read_report_file(path)});
  if (!reports_.empty())
    raise_finding(folder);
}

void crash_history::raise_finding(const std::filesystem::path& folder) {
  const auto report = parse_report(reports_.back().text);
  const auto now_ms = msg::wall_ms();
  const auto at_ms = std::max<std::int64_t>(report.front().number("at_ms"), 0);
  const std::chrono::milliseconds age(std::abs(now_ms - at_ms)); // the clock may have been set back
  if (age >= crash_finding_lifetime)
    return;
  msg::log_line("daemon_crashed")
      .with("reason", "the daemon " + crash_sentence(report))
      .with("advice",
            "read " + (folder / reports_.back().name).string() +
                " on that member, and attach the output of `holdfast support` to a bug report; this "
                "finding ends a day after the crash")
      .raise();
  expiry_ = std::jthread([left = crash_finding_lifetime - age](const std::stop_token& stop) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any().wait_for(lock, stop, left, [] { return false; });
    msg::resolve_error("daemon_crashed");
  });
}

} // namespace holdfast::daemon
