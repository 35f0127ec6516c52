#include "lexer.hpp"

#include "unicode.hpp"

#include <algorithm>

namespace holdfast::gotemplate {
namespace {

constexpr std::string_view white_space = " \t\r\n";

bool is_one_of(std::string_view text, std::size_t at, std::string_view choices) {
  return at < text.size() && choices.find(text[at]) != choices.npos;
}

std::size_t skip_all(std::string_view text, std::size_t at, std::string_view choices) {
  return std::min(text.find_first_not_of(choices, at), text.size());
}

std::size_t skip_word(std::string_view text, std::size_t at) {
  while (at < text.size()) {
    const decoded_rune next = first_rune(text.substr(at));
    if (next.rune != '_' && !is_letter(next.rune) && !is_digit(next.rune))
      break;
    at += next.size;
  }
  return at;
}

/// Accepts more than the valid numbers; the parser rejects the rest.
std::size_t skip_number(std::string_view text, std::size_t at) {
  std::string_view digits = "0123456789_";
  std::string_view exponent = "eE";
  if (is_one_of(text, at, "+-"))
    ++at;
  if (is_one_of(text, at, "0") && is_one_of(text, at + 1, "xXoObB")) {
    if (is_one_of(text, at + 1, "xX")) {
      digits = "0123456789abcdefABCDEF_";
      exponent = "pP";
    }
    at += 2;
  }
  at = skip_all(text, at, digits);
  if (is_one_of(text, at, "."))
    at = skip_all(text, at + 1, digits);
  if (is_one_of(text, at, exponent))
    at = skip_all(text, at + (is_one_of(text, at + 1, "+-") ? 2 : 1), "0123456789_");
  return skip_word(text, at);
}

bool opens_with_trim_marker(std::string_view text) {
  return text.starts_with("{{-") && is_one_of(text, 3, white_space);
}

} // namespace

void lexer::fail(std::string cause, std::string_view source, error_kind kind) const {
  error failure(std::move(cause), kind);
  locate(failure, parsed_, source);
  throw error(std::move(failure));
}

token lexer::next() {
  return open_delimiter_.empty() ? next_outside_action() : next_inside_action();
}

token lexer::take(token::form is, std::size_t size) {
  const token result{is, false, rest_.substr(0, size)};
  rest_.remove_prefix(size);
  return result;
}

token lexer::next_outside_action() {
  while (!rest_.empty()) {
    if (!rest_.starts_with("{{")) {
      token text = take(token::form::text, std::min(rest_.find("{{"), rest_.size()));
      if (opens_with_trim_marker(rest_))
        text.source = text.source.substr(0, text.source.find_last_not_of(white_space) + 1);
      if (!text.source.empty())
        return text;
      continue;
    }
    const token open = take(token::form::open_action, opens_with_trim_marker(rest_) ? 4 : 2);
    if (!rest_.starts_with("/*")) {
      open_delimiter_ = open.source;
      return open;
    }
    skip_comment();
  }
  return take(token::form::end_of_source, 0);
}

void lexer::skip_comment() {
  const std::size_t end = rest_.find("*/", 2);
  if (end == rest_.npos)
    fail("unclosed comment", rest_.substr(0, 2));
  const std::string_view close = rest_.substr(end, 2);
  rest_.remove_prefix(end + 2);
  if (!skip_closing_delimiter())
    fail("comment ends before the closing delimiter", close);
}

bool lexer::skip_closing_delimiter() {
  if (rest_.starts_with("}}"))
    rest_.remove_prefix(2);
  else if (is_one_of(rest_, 0, white_space) && rest_.substr(1).starts_with("-}}"))
    rest_.remove_prefix(skip_all(rest_, 4, white_space));
  else
    return false;
  open_delimiter_ = {};
  return true;
}

token lexer::next_inside_action() {
  using enum token::form;
  bool after_space = false;
  for (;; after_space = true, rest_.remove_prefix(1)) {
    const std::string_view before = rest_;
    if (skip_closing_delimiter())
      return {close_action, after_space, before.substr(before[0] == '}' ? 0 : 2, 2)};
    if (!is_one_of(rest_, 0, white_space))
      break;
  }
  if (rest_.empty())
    fail("unclosed action", open_delimiter_);
  token result;
  if (const auto at = std::string_view("()|,=").find(rest_[0]); at != rest_.npos)
    result = take(std::array{open_paren, close_paren, pipe, comma, assign}[at], 1);
  else if (rest_.starts_with(":="))
    result = take(declare, 2);
  else if (is_one_of(rest_, 0, "\"'`"))
    result = take_quoted();
  else if (rest_[0] == '$')
    result = take_word(variable, 1);
  else if (rest_[0] == '.' && !is_one_of(rest_, 1, "0123456789"))
    result = take_word(skip_word(rest_, 1) == 1 ? dot : field, 1);
  else if (is_one_of(rest_, 0, "+-.0123456789"))
    result = take_number();
  else
    result = take_word(identifier, 0);
  result.after_space = after_space;
  return result;
}

token lexer::take_word(token::form is, std::size_t prefix_size) {
  const token word = take(is, skip_word(rest_, prefix_size));
  const bool terminated = rest_.empty() || is_one_of(rest_, 0, " \t\r\n.,|:()") || rest_.starts_with("}}");
  if (word.source.empty() || !terminated)
    fail("unexpected character", rest_.substr(0, first_rune(rest_).size));
  return word;
}

token lexer::take_quoted() {
  const char quote = rest_[0];
  for (std::size_t at = 1; at < rest_.size() && (quote == '`' || rest_[at] != '\n'); ++at) {
    if (rest_[at] == quote)
      return take(quote == '\'' ? token::form::character : token::form::string, at + 1);
    if (quote != '`' && rest_[at] == '\\' && !is_one_of(rest_, at + 1, "\n"))
      ++at;
  }
  fail("unterminated quoted text", rest_.substr(0, 1));
}

token lexer::take_number() {
  std::size_t end = skip_number(rest_, 0);
  if (is_one_of(rest_, end, "+-")) // the imaginary part of a complex number
    end = skip_number(rest_, end);
  return take(token::form::number, end);
}

} // namespace holdfast::gotemplate
