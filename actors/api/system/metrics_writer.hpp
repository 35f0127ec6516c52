// Writes the text format 0.0.4 of Prometheus. Pure; any thread.
#pragma once

#include <cstdint>
#include <cstdio>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace holdfast::api {

inline constexpr std::string_view metrics_content_type = "text/plain; version=0.0.4; charset=utf-8";

class text_writer {
public:
  void head(std::string_view name, std::string_view kind, std::string_view help) {
    out_ += "# HELP ";
    out_ += name;
    out_ += ' ';
    out_ += help;
    out_ += "\n# TYPE ";
    out_ += name;
    out_ += ' ';
    out_ += kind;
    out_ += '\n';
  }
  using label = std::pair<std::string_view, std::string_view>;
  void value(std::string_view name, std::initializer_list<label> labels, std::string_view number) {
    sample(name, {labels.begin(), labels.size()}, number);
  }
  void sample(std::string_view name, std::span<const label> labels, std::string_view number) {
    out_ += name;
    char before = '{';
    for (const auto& [label_name, content] : labels) {
      out_ += std::exchange(before, ',');
      out_ += label_name;
      out_ += "=\"";
      // The text format escapes quotes and backslashes; a line break would end the value.
      for (const char c : content) {
        if (c == '"' || c == '\\')
          out_ += '\\';
        out_ += c == '\n' ? ' ' : c;
      }
      out_ += '"';
    }
    out_ += labels.size() == 0 ? " " : "} ";
    out_ += number;
    out_ += '\n';
  }
  void value(std::string_view name, std::string_view label_name, std::string_view content,
             std::string_view number) {
    value(name, {{label_name, content}}, number);
  }
  void single(std::string_view name, std::string_view kind, std::string_view help, std::uint64_t number) {
    head(name, kind, help);
    value(name, {}, std::to_string(number));
  }
  [[nodiscard]] std::string take() { return std::move(out_); }

private:
  std::string out_;
};

[[nodiscard]] inline std::string seconds(std::uint64_t ns) {
  char text[40];
  constexpr std::uint64_t ns_per_s = 1000000000;
  const int size =
      std::snprintf(text, sizeof text, "%llu.%09llu", static_cast<unsigned long long>(ns / ns_per_s),
                    static_cast<unsigned long long>(ns % ns_per_s));
  return {text, static_cast<std::size_t>(size)};
}

[[nodiscard]] inline std::string signed_seconds(std::int64_t ms) {
  constexpr std::uint64_t ns_per_ms = 1000000;
  const auto size = static_cast<std::uint64_t>(ms < 0 ? -ms : ms);
  return (ms < 0 ? "-" : "") + seconds(size * ns_per_ms);
}

} // namespace holdfast::api
