// The syntax tree. Every string_view named `source` lies within the text of its parsed_template.
#pragma once

#include <gotemplate/context.hpp>

#include <array>
#include <forward_list>
#include <map>

namespace holdfast::gotemplate {

struct function;
struct pipeline;

/// Variables are numbered by name within a source. `$` is zero.
using variable_id = std::uint32_t;

struct operand {
  enum class form : std::uint8_t { constant, nil, oversized_integer, dot, variable, function, pipeline };

  form is = form::dot;
  variable_id variable = 0;
  value constant;
  const function* callee = nullptr;
  std::unique_ptr<pipeline> nested;
  /// The chain of field names that follows the term.
  std::vector<std::string_view> fields;
  std::string_view source;
};

struct command {
  /// Never empty. The first operand receives the others as arguments.
  std::vector<operand> operands;
  std::string_view source;
};

struct pipeline {
  std::vector<variable_id> variables;
  bool assigns = false; ///< `=` instead of `:=`
  std::vector<command> commands;
  std::string_view source;
};

struct node;
using node_list = std::vector<node>;

struct branch {
  pipeline condition;
  node_list body;
};

struct node {
  enum class form : std::uint8_t { text, action, if_, with, range, include, break_, continue_ };

  form is = form::text;
  /// For a text node, also its output.
  std::string_view source;
  /// The pipeline of an action or the argument of an include.
  std::unique_ptr<pipeline> expression;
  std::string_view included_name;
  /// A chain of `else if` or `else with` is flat, so that its length does not count as depth.
  std::vector<branch> branches;
  node_list otherwise;
};

struct parsed_template {
  std::string name;
  std::string text;
  /// The text is data and may be secret, so errors must not quote it.
  bool confidential = false;
  /// Includes the top-level body, under `name`.
  std::map<std::string_view, node_list> definitions;
  std::vector<std::string> included_names;
  // Storage for the constants that do not fit into a value.
  std::forward_list<std::string> strings;
  std::forward_list<std::array<double, 2>> complex_numbers;
};

/// Gives the error the position of `source`, unless a more deeply nested template has already done so.
void locate(error& failure, const parsed_template& parsed, std::string_view source);

/// Parses a text that is data, within the budget of the context.
[[nodiscard]] template_ptr parse_confidential(context& ctx, std::string_view name, std::string_view text);

} // namespace holdfast::gotemplate
