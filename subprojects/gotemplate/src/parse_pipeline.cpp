#include "functions/function.hpp"
#include "literals.hpp"
#include "parser.hpp"

#include <algorithm>

namespace holdfast::gotemplate {
namespace {

bool is_literal(const operand& term) {
  using enum operand::form;
  return term.is == constant || term.is == nil || term.is == oversized_integer;
}

/// Parses "2i" or "1+2i", given without the "i".
std::optional<std::array<double, 2>> parse_complex(std::string_view text) {
  if (const auto imaginary = parse_float(text))
    return std::array{0.0, *imaginary};
  for (auto at = text.find_first_of("+-", 1); at != text.npos; at = text.find_first_of("+-", at + 1)) {
    const auto real = parse_float(text.substr(0, at));
    const auto imaginary = parse_float(text.substr(at));
    if (real && imaginary)
      return std::array{*real, *imaginary};
  }
  return std::nullopt;
}

} // namespace

variable_id parser::variable_named(std::string_view name) {
  return variable_ids_.try_emplace(name, static_cast<variable_id>(variable_ids_.size())).first->second;
}

void parser::leave_scope(std::size_t size) {
  for (; scope_.declared.size() > size; scope_.declared.pop_back())
    scope_.visible.erase(scope_.visible.find(scope_.declared.back()));
}

pipeline parser::parse_pipeline(token::form closing, std::size_t max_variables) {
  pipeline result;
  const std::string_view start = current_.source;
  parse_declarations(result, max_variables);
  if (current_.is == closing)
    lexer_.fail("missing value", current_.source);
  do {
    command next = parse_command();
    const operand& head = next.operands.front();
    if (!result.commands.empty()) {
      if (is_literal(head) || (head.is == operand::form::dot && head.fields.empty()))
        lexer_.fail("cannot pipe into a value", next.source);
      // Errors quote only source text, so the message of `"text" | fail` must be part of the excerpt.
      if (head.source == "fail")
        next.source = since(result.commands.back().source);
    }
    result.commands.push_back(std::move(next));
  } while (accept(token::form::pipe) && current_.is != closing);
  result.source = since(start);
  if (!accept(closing))
    fail_unexpected();
  return result;
}

void parser::parse_declarations(pipeline& into, std::size_t max_variables) {
  using enum token::form;
  if (current_.is != variable)
    return;
  if (const auto after = lexer(lexer_).next().is; after != declare && after != assign && after != comma)
    return;
  do {
    if (current_.is != variable)
      fail_unexpected();
    if (into.variables.size() == max_variables)
      lexer_.fail("too many variables", current_.source);
    into.variables.push_back(variable_named(advance().source));
    // As in Go, assignment to an undeclared variable fails only when it is executed.
    scope_.declared.push_back(into.variables.back());
    scope_.visible.insert(into.variables.back());
  } while (accept(comma));
  into.assigns = accept(assign);
  if (!into.assigns && !accept(declare))
    fail_unexpected();
}

command parser::parse_command() {
  using enum token::form;
  command result;
  const std::string_view start = current_.source;
  result.operands.push_back(parse_operand());
  while (current_.is != pipe && current_.is != close_action && current_.is != close_paren) {
    if (!current_.after_space)
      fail_unexpected();
    result.operands.push_back(parse_operand());
  }
  result.source = since(start);
  return result;
}

operand parser::parse_operand() {
  operand result;
  const token first = advance();
  switch (first.is) {
  case token::form::dot:
    break;
  case token::form::field:
    result.fields.push_back(first.source.substr(1));
    break;
  case token::form::variable:
    result.is = operand::form::variable;
    result.variable = variable_named(first.source);
    if (result.variable != 0 && scope_.visible.find(result.variable) == scope_.visible.end())
      lexer_.fail("undefined variable", first.source);
    break;
  case token::form::identifier:
    parse_identifier(result, first.source);
    break;
  case token::form::number:
  case token::form::character:
    parse_number(result, first.source);
    break;
  case token::form::string:
    result.is = operand::form::constant;
    result.constant = value::of_string(parse_string_token(first.source));
    break;
  case token::form::open_paren:
    enter();
    result.is = operand::form::pipeline;
    result.nested = std::make_unique<pipeline>(parse_pipeline(token::form::close_paren));
    --depth_;
    break;
  default:
    lexer_.fail("unexpected token", first.source);
  }
  while (current_.is == token::form::field && !current_.after_space) {
    if (is_literal(result) || first.is == token::form::dot)
      fail_unexpected();
    result.fields.push_back(advance().source.substr(1));
  }
  result.source = since(first.source);
  return result;
}

void parser::parse_identifier(operand& into, std::string_view name) {
  static constexpr std::string_view keywords[] = {"block", "break", "continue", "define",   "else",
                                                  "end",   "if",    "range",    "template", "with"};
  if (name == "nil") {
    into.is = operand::form::nil;
  } else if (name == "true" || name == "false") {
    into.is = operand::form::constant;
    into.constant = value::of_bool(name == "true");
  } else {
    into.is = operand::form::function;
    into.callee = find_function(name);
    if (into.callee != nullptr)
      return;
    if (const char* reason = reason_for_unavailable_function(name))
      lexer_.fail(reason, name, error_kind::unavailable);
    lexer_.fail(std::ranges::binary_search(keywords, name) ? "unexpected keyword" : "unknown function", name);
  }
}

void parser::parse_number(operand& into, std::string_view text) {
  into.is = operand::form::constant;
  if (text[0] == '\'') {
    const auto code = parse_character(text);
    if (!code)
      lexer_.fail("invalid character constant", text);
    into.constant = value::of_int(*code);
  } else if (const auto parts =
                 text.ends_with('i') ? parse_complex(text.substr(0, text.size() - 1)) : std::nullopt) {
    into.constant = value::of_complex(parsed_.complex_numbers.emplace_front(*parts));
  } else if (const auto integer = parse_integer(text)) {
    // Go takes the digit E of a signed hexadecimal integer for an exponent, and makes the constant a float64.
    const bool is_float = text[0] != '0' && text.find_first_of("eE") != text.npos;
    into.constant = is_float ? value::of_float(static_cast<double>(*integer)) : value::of_int(*integer);
  } else if (parse_unsigned(text)) {
    into.is = operand::form::oversized_integer;
  } else if (const auto real = parse_float(text); real && text.find_first_of(".eEpP") != text.npos) {
    into.constant = value::of_float(*real);
  } else {
    lexer_.fail("invalid number", text);
  }
}

std::string_view parser::parse_string_token(std::string_view text) {
  auto decoded = parse_string(text);
  if (!decoded)
    lexer_.fail("invalid escape sequence", text);
  const std::string_view inner = text.substr(1, text.size() - 2);
  return *decoded == inner ? inner : parsed_.strings.emplace_front(std::move(*decoded));
}

} // namespace holdfast::gotemplate
