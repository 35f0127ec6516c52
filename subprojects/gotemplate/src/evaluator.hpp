// Executes one invocation of a template. evaluator.cpp handles nodes, and evaluate_pipeline.cpp expressions.
#pragma once

#include "runtime.hpp"
#include "syntax.hpp"

namespace holdfast::gotemplate {

/// A definition and the source that contains it. The context retains the source.
struct template_body {
  const parsed_template* parsed;
  const node_list* nodes;
};

/// Searches the running sources, outermost first so that they can override a `block`, and then asks the host.
[[nodiscard]] template_body resolve_template(context& ctx, std::string_view name);

class evaluator {
public:
  static void run(template_body body, value data, text_builder& out);

private:
  enum class flow : std::uint8_t { next, break_, continue_ };

  struct binding {
    variable_id id;
    value current;
  };

  evaluator(const parsed_template& parsed, text_builder& out);

  flow run_list(const node_list& nodes, value dot);
  void run_action(const node& action, value dot);
  void run_include(const node& include, value dot);
  flow run_conditional(const node& control, value dot);
  flow run_range(const node& control, value dot);
  /// Returns whether the loop continues.
  bool run_iteration(const branch& loop, value key, value element);

  // `piped` is the result of the previous command, or null.
  value evaluate(const pipeline& expression, value dot);
  value evaluate(const operand& head, std::span<const operand> args, const value* piped, value dot,
                 std::string_view source);
  value evaluate(const operand& term, value dot) { return evaluate(term, {}, nullptr, dot, term.source); }
  value evaluate_term(const operand& term, value dot);
  value access(value receiver, std::string_view name, std::span<const operand> args, const value* piped,
               value dot);
  value call(const function& callee, std::span<const operand> args, const value* piped, value dot);
  value short_circuit(bool stop_at, std::span<const operand> args, const value* piped, value dot);
  value& variable(variable_id id);

  context& ctx_;
  text_builder& out_;
  /// The source text that an error would refer to.
  std::string_view position_;
  std::vector<binding> variables_;
  reservation variable_bytes_;
  std::size_t reserved_variables_ = 0;
};

} // namespace holdfast::gotemplate
