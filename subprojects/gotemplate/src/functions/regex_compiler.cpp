#include "regex_compiler.hpp"

#include <re2/re2.h>

#include <algorithm>
#include <charconv>

namespace holdfast::gotemplate {
namespace {

constexpr std::size_t max_pattern_bytes = 4096;
constexpr std::uint64_t max_pattern_atoms = 4096;
constexpr std::int64_t max_program_bytes = 2 << 20;
constexpr std::size_t max_cached_patterns = 8;

std::size_t size_through(std::string_view text, std::string_view closing, std::size_t from) {
  const std::size_t at = text.find(closing, from);
  return at == text.npos ? text.size() : at + closing.size();
}

/// The length of the character, escape sequence or class at the start of the pattern.
std::size_t atom_size(std::string_view pattern) {
  if (pattern.starts_with("\\x{"))
    return size_through(pattern, "}", 3);
  if (pattern[0] != '[')
    return std::min<std::size_t>(pattern[0] == '\\' ? 2 : 1, pattern.size());
  std::size_t at = pattern.starts_with("[^") ? 2 : 1;
  do { // a leading "]" is literal
    const std::size_t name_end =
        pattern.substr(at).starts_with("[:") ? pattern.find(":]", at + 2) : pattern.npos;
    at = name_end != pattern.npos ? name_end + 2 : at + (pattern.substr(at).starts_with('\\') ? 2 : 1);
  } while (at < pattern.size() && pattern[at] != ']');
  return std::min(at + 1, pattern.size());
}

/// The larger bound of a leading "{n}", "{n,}" or "{n,m}", and at least 1.
std::uint64_t repetition_bound(std::string_view pattern) {
  const char* const end = pattern.data() + pattern.size();
  std::uint16_t low = 0;
  std::uint16_t high = 0;
  const char* const after = std::from_chars(pattern.data() + 1, end, low).ptr;
  if (after != end && *after == ',')
    std::from_chars(after + 1, end, high);
  return std::max<std::uint64_t>({low, high, 1});
}

/// An upper bound on the atoms after counted repetitions are expanded. It stops counting above the limit.
std::uint64_t count_atoms(std::string_view pattern) {
  std::vector<std::uint64_t> group_starts;
  std::uint64_t total = 0;
  std::uint64_t last = 0; // the atoms that a repetition would apply to
  for (std::size_t size = 0; !pattern.empty() && total <= max_pattern_atoms; pattern.remove_prefix(size)) {
    size = atom_size(pattern);
    if (pattern.starts_with("\\Q")) {
      size = size_through(pattern, "\\E", 2);
      total += size;
      last = std::max<std::uint64_t>(last, 1); // the quoted text may be empty
    } else if (pattern.starts_with("(?") && pattern.find_first_not_of("imsU-", 2) == pattern.find(')')) {
      size = size_through(pattern, ")", 2); // flags are not an operand
    } else if (pattern[0] == '(') {
      group_starts.push_back(total++);
    } else if (pattern[0] == ')' && !group_starts.empty()) {
      last = total - group_starts.back();
      group_starts.pop_back();
    } else if (const std::uint64_t times = pattern[0] == '{' ? repetition_bound(pattern) : 1; times > 1) {
      size = std::min(pattern.find_first_not_of("0123456789,", 1), pattern.size());
      const bool closed = pattern.substr(size).starts_with('}'); // otherwise the text is literal
      total += closed ? last * (times - 1) : size;
      last = closed ? last * times : 1;
      size += closed ? 1 : 0;
    } else if (std::string_view("{},?*+0123456789").find(pattern[0]) != pattern.npos) {
      ++total; // possibly an operator, whose operand a further repetition would repeat too
      last = pattern[0] >= '0' && pattern[0] <= '9' && last <= 1 ? 1 : last + 1;
    } else {
      ++total;
      last = 1;
    }
  }
  return total;
}

/// Compilation is quadratic in the number of optional atoms. Unicode classes and case folding of ranges cost far
/// more than their length suggests.
std::uint64_t compilation_steps(std::string_view pattern, std::uint64_t atoms) {
  std::uint64_t steps = 500 + 32 * pattern.size() + atoms * atoms / 4;
  const bool has_flags = pattern.find("(?") != pattern.npos;
  for (; !pattern.empty(); pattern.remove_prefix(1))
    if (pattern.starts_with("\\p") || pattern.starts_with("\\P") || (has_flags && pattern.starts_with('-')))
      steps += 10'000;
  return steps;
}

} // namespace

const RE2& compile_pattern(context& ctx, std::string_view pattern) {
  auto& cache = ctx.internal().patterns;
  if (const auto known = cache.find(pattern); known != cache.end())
    return *known->second;
  if (pattern.size() > max_pattern_bytes)
    throw error("regular expression exceeds the limit of " + std::to_string(max_pattern_bytes) + " bytes",
                error_kind::limit);
  const std::uint64_t atoms = count_atoms(pattern);
  if (atoms > max_pattern_atoms)
    throw error("regular expression is too complex", error_kind::limit);
  ctx.charge(compilation_steps(pattern, atoms));
  RE2::Options settings;
  settings.set_log_errors(false); // the log would contain the pattern
  settings.set_max_mem(max_program_bytes);
  auto compiled = std::make_shared<const RE2>(re2::StringPiece(pattern.data(), pattern.size()), settings);
  if (compiled->error_code() == RE2::ErrorPatternTooLarge)
    throw error("regular expression is too complex", error_kind::limit);
  ctx.charge(compiled->ok() ? 16 * static_cast<std::uint64_t>(compiled->ProgramSize()) : 0);
  if (cache.size() == max_cached_patterns)
    cache.clear();
  return *cache.emplace(pattern, std::move(compiled)).first->second;
}

} // namespace holdfast::gotemplate
