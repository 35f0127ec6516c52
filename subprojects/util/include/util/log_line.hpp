// One event, one line: `event=vip_taken term=3 index=17 reason="lease lost"`. Values are quoted when they
// hold anything but plain characters, and control characters are escaped, so that a line stays one line and
// can be parsed back. Never give it a secret. Usage: msg::log_line("role").with("term", 3).info();
#pragma once

#include <concepts>
#include <string>
#include <string_view>

namespace holdfast::msg {

class log_line {
public:
  explicit log_line(std::string_view event) : text_("event=") { append(event); }

  log_line& with(std::string_view key, std::string_view value) {
    begin(key);
    append(value);
    return *this;
  }
  template <std::integral T>
  log_line& with(std::string_view key, T value) {
    begin(key);
    if constexpr (std::same_as<T, bool>)
      text_ += value ? "true" : "false";
    else
      text_ += std::to_string(value);
    return *this;
  }
  /// The event goes into the journal too, with `sentence` for people and with the values of the keys `term`, `index` and
  /// `principal` (util/journal_sink.hpp).
  log_line& journal(std::string_view sentence) {
    sentence_ = sentence;
    return *this;
  }
  [[nodiscard]] const std::string& str() const { return text_; }

  // Into the log. The logger is compiled into log_line.cpp alone.
  void info() const;
  void warn() const;
  void error() const;
  void critical() const;
  /// An error that is logged once per `reason`, and is a finding until resolve_error() is called with its event.
  void raise() const;
  /// For an operation that is retried: raises the event with that reason, or resolves it if the reason is empty.
  void track(std::string_view reason);

private:
  void begin(std::string_view key) {
    text_ += ' ';
    text_ += key;
    text_ += '=';
  }
  void append(std::string_view value);

  std::string text_;
  std::string sentence_;
};

void resolve_error(std::string_view event);

} // namespace holdfast::msg
