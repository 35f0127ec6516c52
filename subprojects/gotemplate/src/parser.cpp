#include "parser.hpp"

#include "runtime.hpp"
#include "unicode.hpp"

#include <algorithm>
#include <cassert>
#include <utility>

namespace holdfast::gotemplate {
namespace {

/// An upper estimate of the syntax tree that one token produces.
constexpr std::size_t token_bytes = 160;

bool is_blank(const node_list& body) {
  bool blank = true;
  for (const node& item : body) {
    if (item.is != node::form::text)
      return false;
    for_each_rune(item.source,
                  [&](decoded_rune next, std::string_view) { blank = blank && is_space(next.rune); });
  }
  return blank;
}

} // namespace

parser::parser(parsed_template& parsed, std::size_t max_depth, context* budget)
    : parsed_(parsed), lexer_(parsed), budget_(budget), max_depth_(max_depth),
      depth_(budget != nullptr ? budget->internal().depth : 0), top_level_depth_(depth_ + 1) {
  current_.source = std::string_view(parsed.text).substr(0, 0);
}

void parser::run() {
  try {
    advance();
    node_list body;
    if (parse_list(body) != terminator::end_of_source)
      lexer_.fail("no control structure is open", previous_);
    define(parsed_.name, std::move(body), previous_);
  } catch (error& failure) {
    locate(failure, parsed_, current_.source);
    throw;
  }
  for (const std::string_view name : included_)
    if (!parsed_.definitions.contains(name))
      parsed_.included_names.emplace_back(name);
}

token parser::advance() {
  if (budget_ != nullptr) {
    budget_->charge(8);
    budget_->memory().reserve(token_bytes);
  }
  previous_ = current_.source;
  return std::exchange(current_, lexer_.next());
}

bool parser::accept(token::form is) {
  if (current_.is != is)
    return false;
  advance();
  return true;
}

bool parser::accept_keyword(std::string_view keyword) {
  return current_.source == keyword && accept(token::form::identifier);
}

void parser::expect_close() {
  if (!accept(token::form::close_action))
    fail_unexpected();
}

void parser::fail_unexpected() const {
  lexer_.fail("unexpected token", current_.source);
}

std::string_view parser::since(std::string_view start) const {
  assert(previous_.data() >= start.data());
  return {start.data(), previous_.data() + previous_.size()};
}

void parser::enter() {
  if (++depth_ > max_depth_)
    throw_too_deep(max_depth_);
}

parser::terminator parser::parse_list(node_list& into) {
  enter();
  terminator found = terminator::end_of_source;
  while (found == terminator::end_of_source && current_.is != token::form::end_of_source) {
    const token first = advance();
    if (first.is == token::form::text) {
      into.emplace_back().source = first.source;
    } else if (accept_keyword("end")) {
      found = terminator::end;
    } else if (accept_keyword("else")) {
      found = terminator::else_;
    } else if (depth_ == top_level_depth_ && accept_keyword("define")) {
      const std::string_view name = parse_template_name();
      expect_close();
      parse_definition(name, since(first.source));
    } else {
      into.push_back(parse_action());
    }
  }
  --depth_;
  return found;
}

node parser::parse_action() {
  node result;
  const std::string_view keyword = result.source = current_.source;
  if (accept_keyword("if") || accept_keyword("with") || accept_keyword("range")) {
    result.is = keyword == "if" ? node::form::if_ : keyword == "with" ? node::form::with : node::form::range;
    parse_control(result, keyword);
  } else if (accept_keyword("template") || accept_keyword("block")) {
    parse_include(result, keyword == "block");
  } else if (accept_keyword("break") || accept_keyword("continue")) {
    if (scope_.range_depth == 0)
      lexer_.fail("not inside a range", keyword);
    result.is = keyword == "break" ? node::form::break_ : node::form::continue_;
    expect_close();
  } else {
    result.is = node::form::action;
    result.expression = std::make_unique<pipeline>(parse_pipeline(token::form::close_action));
    result.source = result.expression->source;
  }
  return result;
}

void parser::parse_control(node& into, std::string_view keyword) {
  const std::size_t outer_variables = scope_.declared.size();
  const std::size_t loops = into.is == node::form::range ? 1 : 0;
  terminator found{};
  do {
    branch& next = into.branches.emplace_back();
    next.condition = parse_pipeline(token::form::close_action, 1 + loops);
    scope_.range_depth += loops;
    found = parse_list(next.body);
    scope_.range_depth -= loops;
  } while (found == terminator::else_ && loops == 0 && accept_keyword(keyword));
  if (found == terminator::else_) {
    expect_close();
    found = parse_list(into.otherwise);
  }
  expect_end(found, keyword);
  leave_scope(outer_variables);
}

void parser::expect_end(terminator found, std::string_view opening) {
  if (found == terminator::end_of_source)
    lexer_.fail("missing {{end}}", opening);
  if (found == terminator::else_)
    lexer_.fail("expected {{end}}", previous_);
  expect_close();
}

std::string_view parser::parse_template_name() {
  if (current_.is != token::form::string)
    lexer_.fail("expected a quoted template name", current_.source);
  return parse_string_token(advance().source);
}

void parser::parse_include(node& into, bool is_block) {
  into.is = node::form::include;
  into.included_name = parse_template_name();
  into.source = since(into.source);
  included_.insert(into.included_name);
  if (is_block || !accept(token::form::close_action))
    into.expression = std::make_unique<pipeline>(parse_pipeline(token::form::close_action));
  if (is_block)
    parse_definition(into.included_name, into.source);
}

void parser::parse_definition(std::string_view name, std::string_view source) {
  scope outer = std::exchange(scope_, {});
  node_list body;
  expect_end(parse_list(body), source);
  define(name, std::move(body), source);
  scope_ = std::move(outer);
}

void parser::define(std::string_view name, node_list body, std::string_view source) {
  const bool blank = is_blank(body);
  if (!blank && !nonblank_definitions_.insert(name).second)
    lexer_.fail("template is defined twice", source);
  if (!blank || !nonblank_definitions_.contains(name))
    parsed_.definitions[name] = std::move(body);
}

} // namespace holdfast::gotemplate
