// Splits a source into tokens. Comments and trimmed white space produce none.
#pragma once

#include "syntax.hpp"

namespace holdfast::gotemplate {

struct token {
  enum class form : std::uint8_t {
    end_of_source,
    text,
    open_action,
    close_action,
    open_paren,
    close_paren,
    pipe,
    comma,
    declare,
    assign,
    dot,
    field,
    variable,
    identifier,
    number,
    character,
    string,
  };

  form is = form::end_of_source;
  bool after_space = false;
  std::string_view source;
};

class lexer {
public:
  explicit lexer(const parsed_template& parsed) : parsed_(parsed), rest_(parsed.text) {}

  [[nodiscard]] token next();
  [[noreturn]] void fail(std::string cause, std::string_view source,
                         error_kind kind = error_kind::syntax) const;

private:
  token next_outside_action();
  token next_inside_action();
  void skip_comment();
  bool skip_closing_delimiter();
  token take(token::form is, std::size_t size);
  token take_word(token::form is, std::size_t prefix_size);
  token take_quoted();
  token take_number();

  const parsed_template& parsed_;
  std::string_view rest_;
  /// The opening delimiter of the current action; empty outside actions.
  std::string_view open_delimiter_;
};

} // namespace holdfast::gotemplate
