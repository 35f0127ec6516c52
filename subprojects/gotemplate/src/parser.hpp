// A recursive-descent parser. parser.cpp handles control structures, and parse_pipeline.cpp expressions.
#pragma once

#include "lexer.hpp"

#include <set>

namespace holdfast::gotemplate {

class parser {
public:
  /// If `budget` is not null, the parser starts at its depth and charges it for each token.
  parser(parsed_template& parsed, std::size_t max_depth, context* budget);

  /// Fills in the definitions and included names.
  void run();

private:
  /// The keyword that ended a list of nodes. The tokens after it are still unread.
  enum class terminator : std::uint8_t { end_of_source, end, else_ };

  token advance();
  bool accept(token::form is);
  bool accept_keyword(std::string_view keyword);
  void expect_close();
  [[noreturn]] void fail_unexpected() const;
  /// The source from `start` to the end of the last consumed token.
  [[nodiscard]] std::string_view since(std::string_view start) const;
  void enter();

  terminator parse_list(node_list& into);
  node parse_action();
  void parse_control(node& into, std::string_view keyword);
  void parse_include(node& into, bool is_block);
  std::string_view parse_template_name();
  void parse_definition(std::string_view name, std::string_view source);
  void expect_end(terminator found, std::string_view opening);
  void define(std::string_view name, node_list body, std::string_view source);

  pipeline parse_pipeline(token::form closing, std::size_t max_variables = 1);
  void parse_declarations(pipeline& into, std::size_t max_variables);
  command parse_command();
  operand parse_operand();
  void parse_identifier(operand& into, std::string_view name);
  void parse_number(operand& into, std::string_view text);
  std::string_view parse_string_token(std::string_view text);
  variable_id variable_named(std::string_view name);
  void leave_scope(std::size_t size);

  /// What a `define` or `block` does not inherit.
  struct scope {
    std::vector<variable_id> declared;
    std::multiset<variable_id> visible;
    std::size_t range_depth = 0;
  };

  parsed_template& parsed_;
  lexer lexer_;
  context* budget_;
  std::size_t max_depth_;
  std::size_t depth_;
  std::size_t top_level_depth_;
  token current_;
  std::string_view previous_;
  scope scope_;
  std::map<std::string_view, variable_id> variable_ids_{{"$", 0}};
  std::set<std::string_view> included_;
  /// A definition of only white space neither replaces another nor conflicts with it.
  std::set<std::string_view> nonblank_definitions_;
};

} // namespace holdfast::gotemplate
