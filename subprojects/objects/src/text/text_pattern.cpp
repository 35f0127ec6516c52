#include "objects/text/text_pattern.hpp"

#include "util/limit_values.hpp"
#include "util/work_meter.hpp"

#include <re2/re2.h>

#include <algorithm>
#include <charconv>

namespace holdfast::api {
namespace {

constexpr std::int64_t most_memory = std::int64_t{256} << 10; ///< of a program and its automaton
constexpr std::int64_t most_memory_unicode = std::int64_t{8} << 20;

/// How often a counted repeat makes its text be written out, at most; repeats may stand inside one another.
std::uint64_t copies(std::string_view text) {
  constexpr std::uint64_t most = 1000; // more is refused by RE2
  std::uint64_t all = 1;
  for (auto at = text.find('{'); at != std::string_view::npos && all < most; at = text.find('{', at + 1)) {
    std::uint64_t highest = 1;
    for (auto from = at + 1;
         from < text.size() && (text[from] == ',' || (text[from] >= '0' && text[from] <= '9'));) {
      std::uint64_t count = 0;
      const auto read = std::from_chars(text.data() + from, text.data() + text.size(), count);
      highest = std::max(highest, read.ec == std::errc{} ? count : 1);
      from = std::max(from + 1, static_cast<std::size_t>(read.ptr - text.data()));
    }
    all *= std::min(highest, most);
  }
  return std::min(all, most);
}

std::uint64_t unicode_classes(std::string_view text) {
  std::uint64_t classes = 0;
  for (std::size_t at = 1; at < text.size(); ++at)
    classes += text[at - 1] == '\\' && (text[at] == 'p' || text[at] == 'P') ? 1U : 0U;
  return classes;
}

/// Go reads (?<name>x), which RE2 before 2023 knows only as (?P<name>x).
std::string with_classic_groups(std::string_view text) {
  // The first alternatives skip quoted text, escapes and character classes.
  static const re2::RE2 token(R"((?s)(\\Q.*?(?:\\E|$)|\\.|\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]])*\]|\(\?<\w|.))");
  re2::StringPiece rest(text.data(), text.size());
  std::string out;
  for (std::string part; re2::RE2::Consume(&rest, token, &part);)
    out += part.starts_with("(?<") ? part.insert(2, "P") : part;
  return out.append(rest.data(), rest.size());
}

/// Units of work to compile a pattern, at most: what is written out, and classes of Unicode letters, are
/// dear.
std::uint64_t compile_cost(std::string_view text) {
  constexpr std::uint64_t a_byte = 50;
  constexpr std::uint64_t a_copied_byte = 5;
  constexpr std::uint64_t a_class = 10'000;
  return text.size() * (a_byte + copies(text) * a_copied_byte) +
         unicode_classes(text) * copies(text) * a_class;
}

} // namespace

text_pattern::text_pattern(std::shared_ptr<const re2::RE2> program)
    : program_(std::move(program)), size_(static_cast<std::uint64_t>(std::max(program_->ProgramSize(), 1))) {}

msg::result<text_pattern> text_pattern::compile(std::string_view text) {
  const auto longest = msg::limit_of::pattern_length;
  if (text.size() > longest)
    return msg::failure("it is longer than " + std::to_string(longest) + " bytes");
  msg::work_meter::spend(compile_cost(text));
  re2::RE2::Options options;
  options.set_log_errors(false);
  const bool unicode = unicode_classes(text) > 0;
  options.set_max_mem(unicode ? most_memory_unicode : most_memory);
  auto program = std::make_shared<const re2::RE2>(
      text.find("(?<") == std::string_view::npos ? std::string(text) : with_classic_groups(text), options);
  if (!program->ok())
    return msg::failure(program->error());
  if (program->ProgramSize() >
      static_cast<int>(unicode ? msg::limit_of::pattern_size_unicode : msg::limit_of::pattern_size))
    return msg::failure("it is too large: use smaller counts of repetition");
  return text_pattern(std::move(program));
}

bool text_pattern::found_in(std::string_view text) const {
  // At worst 7 ns for each instruction and byte; most patterns take as much for a byte alone.
  msg::work_meter::spend(size_ * text.size() / 2);
  return re2::RE2::PartialMatch(re2::StringPiece(text.data(), text.size()), *program_);
}

} // namespace holdfast::api
