#include "util/secret_line.hpp"

#include "util/comment_lines.hpp"
#include "util/text_input.hpp"
#include "util/values.hpp"

#include <fmt/format.h>

#include <span>
#include <vector>

namespace holdfast::util {

namespace {

struct numbered_line {
  std::string_view text;
  std::size_t number = 0;
};

bool has_inner_blank(std::string_view line) {
  return trim(line).find_first_of(" \t") != std::string_view::npos;
}

bool begins_like_comment(std::string_view line) {
  line = trim(line);
  return line.starts_with('#') || line.starts_with(';') || line.starts_with("//");
}

bool may_be_comment(std::string_view line) {
  return begins_like_comment(line) && has_inner_blank(line);
}

bool is_one_word(const numbered_line& line) {
  return !has_inner_blank(line.text);
}

/// Whether the secret may be among the `later` lines instead. A passphrase with notes below it, as password managers
/// print it, differs from a sentence above a secret only in that each note has a blank.
bool may_be_header(std::string_view line, std::span<const numbered_line> later) {
  const auto word = to_lower(trim(line));
  return begins_like_comment(word) || word.ends_with(':') || (word.starts_with('[') && word.ends_with(']')) ||
         word.starts_with("$ansible_vault;") || word.starts_with("-----begin") || word == "{" ||
         word == "password" || word == "secret" || word == "token" ||
         (has_inner_blank(word) && std::ranges::any_of(later, is_one_word));
}

} // namespace

secret_line find_secret(std::string_view bytes, std::string_view source) {
  const auto text = decode_text(bytes, source);
  const auto first = std::string_view(text).substr(0, text.find('\n'));
  if (first.empty())
    throw input_error(fmt::format("{}, line 1: empty; the secret must be on the first line", source));
  // A row of punctuation is a password unless it frames something.
  if (trim(std::string_view(text).substr(first.size())).empty() && !has_inner_blank(first))
    return {.text = std::string(first)};
  std::vector<numbered_line> candidates;
  for (std::size_t at = 0, number = 1; at < text.size(); ++number) {
    const auto line = std::string_view(text).substr(at, text.find('\n', at) - at);
    at += line.size() + 1;
    if (!trim(line).empty() && !is_comment_line(line) && (candidates.empty() || !begins_like_comment(line)))
      candidates.push_back({line, number});
  }
  // A template whose variable is unset leaves an empty line below its header.
  if (candidates.empty() || (candidates.size() == 1 && may_be_comment(candidates.front().text) &&
                             std::string_view(text).substr(first.size()).starts_with("\n\n")))
    throw input_error(fmt::format("{} has only comments; write the secret on a line of its own", source));
  const auto& [secret, number] = candidates.front();
  const auto later = std::span(candidates).subspan(1);
  // Line 1 has always been the secret. Below a comment, nothing doubtful needs to be accepted.
  if (number > 1 &&
      (secret.starts_with('#') || secret.starts_with(';') || secret.find(": ") != std::string_view::npos))
    throw input_error(
        fmt::format("{}, line {}: looks like a comment or a note; if it is the secret, remove the "
                    "lines above it",
                    source, number));
  if (!later.empty() &&
      (may_be_header(secret, later) || (number > 1 && std::ranges::any_of(later, is_one_word))))
    throw input_error(
        fmt::format("{}: the secret could be on line {} or on line {}; remove the other lines, or "
                    "begin them with # and a space",
                    source, number, later.front().number));
  secret_line out{.text = std::string(secret), .number = number};
  if (may_be_comment(secret) || secret.find(" #") != std::string_view::npos)
    out.warning =
        fmt::format("{}: all of line {} is the secret, although it seems to have a comment", source, number);
  else if (!later.empty())
    out.warning =
        fmt::format("{}: line {} is the secret, and line {} is ignored; remove it, or begin it with "
                    "# and a space",
                    source, number, later.front().number);
  return out;
}

std::string header_line(std::string_view bytes, std::string_view source) {
  const auto text = decode_text(bytes, source);
  auto first = text.substr(0, text.find('\n'));
  try {
    return find_secret(bytes, source).number == 1 ? "" : first;
  } catch (const input_error&) {
    return first;
  }
}

} // namespace holdfast::util
