#include "evaluator.hpp"

#include "format.hpp"

#include <cassert>

namespace holdfast::gotemplate {

evaluator::evaluator(const parsed_template& parsed, text_builder& out)
    : ctx_(out.ctx()), out_(out), position_(std::string_view(parsed.text).substr(0, 0)),
      variable_bytes_(ctx_) {}

void evaluator::run(template_body body, value data, text_builder& out) {
  evaluator self(*body.parsed, out);
  self.variables_.push_back({0, data});
  auto& running = out.ctx().internal().running;
  running.push_back(body.parsed);
  struct pop_on_exit {
    std::vector<const parsed_template*>& stack;
    ~pop_on_exit() { stack.pop_back(); }
  } const pop{running};
  try {
    [[maybe_unused]] const flow result = self.run_list(*body.nodes, data);
    assert(result == flow::next); // the parser accepts break and continue only inside a range
  } catch (error& failure) {
    // An error before the first node, such as the depth limit, is better reported at the caller.
    if (!self.position_.empty() || running.size() == 1)
      locate(failure, *body.parsed, self.position_);
    throw;
  }
}

evaluator::flow evaluator::run_list(const node_list& nodes, value dot) {
  const depth_guard level(ctx_);
  for (const node& item : nodes) {
    flow result = flow::next;
    position_ = item.source;
    switch (item.is) {
    case node::form::text:
      position_ = item.source.substr(0, 40);
      out_.append(item.source);
      break;
    case node::form::action:
      run_action(item, dot);
      break;
    case node::form::include:
      run_include(item, dot);
      break;
    case node::form::if_:
    case node::form::with:
    case node::form::range: {
      const std::size_t outer_variables = variables_.size();
      result = item.is == node::form::range ? run_range(item, dot) : run_conditional(item, dot);
      variables_.resize(outer_variables);
      break;
    }
    case node::form::break_:
      return flow::break_;
    case node::form::continue_:
      return flow::continue_;
    }
    if (result != flow::next)
      return result;
  }
  return flow::next;
}

void evaluator::run_action(const node& action, value dot) {
  const value result = evaluate(*action.expression, dot);
  if (!action.expression->variables.empty())
    return;
  position_ = action.source;
  if (result.is_nil())
    out_.append("<no value>");
  else
    format_value(out_, result);
}

void evaluator::run_include(const node& include, value dot) {
  const template_body body = resolve_template(ctx_, include.included_name);
  const value data = include.expression ? evaluate(*include.expression, dot) : value();
  position_ = include.source;
  run(body, data, out_);
}

evaluator::flow evaluator::run_conditional(const node& control, value dot) {
  for (const branch& option : control.branches) {
    const value condition = evaluate(option.condition, dot);
    if (is_true(ctx_, condition))
      return run_list(option.body, control.is == node::form::with ? condition : dot);
  }
  return control.otherwise.empty() ? flow::next : run_list(control.otherwise, dot);
}

evaluator::flow evaluator::run_range(const node& control, value dot) {
  const branch& loop = control.branches.front();
  const value subject = unwrap(ctx_, evaluate(loop.condition, dot));
  position_ = loop.condition.source;
  bool empty = true;
  const auto iterate = [&](value key, value element) {
    empty = false;
    return run_iteration(loop, key, element);
  };
  if (subject.is_list()) {
    std::int64_t index = 0;
    for (const value element : subject.as_list())
      if (!iterate(value::of_int(index++), element))
        break;
  } else if (subject.is_dict()) {
    // The body may modify the dictionary.
    list_builder snapshot(ctx_);
    for (const auto& [key, element] : entries_of(ctx_, subject)) {
      snapshot.push(value::of_string(key));
      snapshot.push(element);
    }
    const arguments pairs = snapshot.items();
    for (std::size_t at = 0; at < pairs.size(); at += 2)
      if (!iterate(pairs[at], pairs[at + 1]))
        break;
  } else if (subject.is_int()) {
    if (loop.condition.variables.size() > 1)
      throw error("a range over an integer has only one variable");
    for (std::int64_t index = 0; index < subject.as_int(); ++index)
      if (!iterate({}, value::of_int(index, subject.kind())))
        break;
  } else if (!subject.is_nil()) {
    throw error("cannot range over " + std::string(subject.type_name()));
  }
  // In Go, a break in the else branch ends only this range, but a continue applies to the enclosing one.
  return empty && run_list(control.otherwise, dot) == flow::continue_ ? flow::continue_ : flow::next;
}

bool evaluator::run_iteration(const branch& loop, value key, value element) {
  position_ = loop.condition.source;
  if (element.is_nil())
    element = value::typed_nil(type::nil);
  const auto& ids = loop.condition.variables;
  const std::size_t loop_variables = variables_.size();
  for (std::size_t at = 0; at < ids.size(); ++at) {
    value& target =
        loop.condition.assigns ? variable(ids[at]) : variables_[loop_variables - ids.size() + at].current;
    target = at + 1 == ids.size() ? element : key;
  }
  const flow result = run_list(loop.body, element);
  variables_.resize(loop_variables);
  return result != flow::break_;
}

} // namespace holdfast::gotemplate
