#include "util/log_line.hpp"

#include "util/error_table.hpp"
#include "util/journal_sink.hpp"
#include "util/log_names.hpp"
#include "util/logged_fields.hpp"
#include "util/unicode.hpp"
#include "util/utf8_repair.hpp"

#include <spdlog/spdlog.h>

#include <charconv>
#include <mutex>

namespace holdfast::msg {

namespace {

struct journal_slot {
  std::mutex guard;
  std::function<void(journal_event)> sink;
};
journal_slot& the_journal() {
  static journal_slot slot;
  return slot;
}

std::string logged_value(std::string_view line, std::string_view key) {
  for (auto& [name, value] : logged_fields(line)) {
    if (name == key)
      return std::move(value);
  }
  return {};
}

std::uint64_t logged_number(std::string_view line, std::string_view key) {
  const auto text = logged_value(line, key);
  std::uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

persistent_error error_in(std::string_view line) {
  constexpr std::size_t longest_reason = 400;
  return {logged_value(line, "event"), as_utf8(logged_value(line, "reason").substr(0, longest_reason)),
          logged_value(line, "advice")};
}

/// The names come last, so that the other fields keep their places.
std::string with_node_names(const std::string& line) {
  if (node_names_in(line).empty())
    return line;
  log_line added("names");
  const auto start = added.str().size();
  for (const auto& [key, value] : logged_fields(line)) {
    if (const auto names = node_names_in(value); !names.empty())
      added.with(key + "_name", names);
  }
  return line + added.str().substr(start);
}

void emit(spdlog::level::level_enum level, const std::string& line, const std::string& sentence) {
  spdlog::log(level, with_node_names(line));
  if (!sentence.empty())
    add_to_journal({logged_value(line, "event"), sentence, logged_value(line, "principal"),
                    logged_number(line, "term"), logged_number(line, "index")});
}

} // namespace

void add_to_journal(journal_event event) {
  const std::lock_guard lock{the_journal().guard};
  if (the_journal().sink)
    the_journal().sink(std::move(event));
}

void set_journal_sink(std::function<void(journal_event)> sink) {
  const std::lock_guard lock{the_journal().guard};
  the_journal().sink = std::move(sink);
}

void log_line::append(std::string_view value) {
  const bool plain =
      !value.empty() && value.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                                "0123456789_-.:/@+,[]") == std::string_view::npos;
  if (plain) {
    text_ += value;
    return;
  }
  std::string quoted;
  for (const char c : value) {
    if (c == '"' || c == '\\')
      quoted += '\\';
    quoted += c;
  }
  text_ += '"' + util::escape_controls(quoted) + '"';
}

void log_line::info() const {
  emit(spdlog::level::info, text_, sentence_);
}
void log_line::warn() const {
  emit(spdlog::level::warn, text_, sentence_);
}
void log_line::raise() const {
  if (logged_errors().raise(error_in(text_)))
    emit(spdlog::level::err, text_, sentence_);
}

void log_line::track(std::string_view reason) {
  if (reason.empty())
    resolve_error(logged_value(text_, "event"));
  else
    with("reason", reason).raise();
}

void resolve_error(std::string_view event) {
  logged_errors().resolve(event);
}

void log_line::error() const {
  if (!text_.starts_with("event=finding_began ")) // the report of a finding must not raise another
    logged_errors().note_occurrence(error_in(text_), std::chrono::steady_clock::now());
  emit(spdlog::level::err, text_, sentence_);
}
void log_line::critical() const {
  logged_errors().note_occurrence(error_in(text_), std::chrono::steady_clock::now());
  emit(spdlog::level::critical, text_, sentence_);
}

} // namespace holdfast::msg
