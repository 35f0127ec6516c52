#include "evaluator.hpp"
#include "functions/function.hpp"

#include <cmath>

namespace holdfast::gotemplate {
namespace {

/// Storage for evaluated arguments that needs no allocation for most calls.
class argument_buffer {
public:
  argument_buffer(context& ctx, std::size_t count) : reserved_(ctx) {
    if (count > small_.size()) {
      reserved_.add(count * sizeof(value));
      large_.resize(count);
    }
    values = {large_.empty() ? small_.data() : large_.data(), count};
  }

  std::span<value> values;

private:
  reservation reserved_;
  std::array<value, 4> small_;
  std::vector<value> large_;
};

/// A nil interface becomes a missing value when it leaves a command or enters a function.
value plain(value data) {
  return data.is_nil() ? value() : data;
}

/// Numeric constants are untyped: they take the type of the parameter if they fit.
value convert_constant(value constant, char parameter) {
  if (parameter != 'i' && parameter != 'f')
    return constant;
  if (constant.kind() == type::complex128 && constant.as_complex()[1] == 0)
    constant = value::of_float(constant.as_complex()[0]);
  if (parameter == 'f' && constant.is_int())
    return value::of_float(static_cast<double>(constant.as_int()));
  if (parameter == 'i' && constant.kind() == type::float64)
    if (const double real = constant.as_float(); real == std::trunc(real) && std::abs(real) < 0x1p63)
      return value::of_int(static_cast<std::int64_t>(real));
  return constant;
}

/// Applies a letter of `function::parameters`.
value check_argument(context& ctx, value given, char parameter) {
  const auto require = [&](bool matches, std::string_view expected) {
    if (!matches)
      given.throw_wrong_type(expected);
    return given;
  };
  switch (parameter) {
  case 's':
    ctx.charge_bytes(given.as_string().size());
    return given;
  case 'i':
    return require(given.kind() == type::integer, "int");
  case 'f':
    return require(given.kind() == type::float64, "float64");
  case 'b':
    return require(given.kind() == type::boolean, "bool");
  case 'l':
    given = unwrap(ctx, given);
    return require(given.is_list(), "list");
  case 'd':
    if (given.is_nil() && !given.is_typed_nil())
      return value::typed_nil(type::dict);
    given = unwrap(ctx, given);
    return require(given.kind() == type::dict, "map[string]interface {}");
  default:
    return plain(given);
  }
}

} // namespace

value& evaluator::variable(variable_id id) {
  for (std::size_t at = variables_.size(); at-- > 0;) {
    if (variables_[at].id == id) {
      ctx_.charge((variables_.size() - at) / 16);
      return variables_[at].current;
    }
  }
  throw error("undefined variable");
}

value evaluator::evaluate(const pipeline& expression, value dot) {
  value result;
  const value* piped = nullptr;
  for (const command& stage : expression.commands) {
    const operand& head = stage.operands.front();
    if (head.is == operand::form::nil) {
      position_ = stage.source;
      throw error("nil is not a command");
    }
    result = plain(evaluate(head, std::span(stage.operands).subspan(1), piped, dot, stage.source));
    piped = &result;
  }
  position_ = expression.source;
  for (const variable_id id : expression.variables) {
    if (expression.assigns) {
      variable(id) = result;
      continue;
    }
    if (variables_.size() > reserved_variables_) {
      variable_bytes_.add(sizeof(binding));
      ++reserved_variables_;
    }
    variables_.push_back({id, result});
  }
  return result;
}

value evaluator::evaluate(const operand& head, std::span<const operand> args, const value* piped, value dot,
                          std::string_view source) {
  position_ = source;
  ctx_.charge(1);
  if (head.fields.empty()) {
    if (head.is == operand::form::function)
      return call(*head.callee, args, piped, dot);
    if (!args.empty() || piped != nullptr)
      throw error("only functions and methods take arguments");
    return evaluate_term(head, dot);
  }
  value receiver = evaluate_term(head, dot);
  position_ = source;
  for (const std::string_view name : std::span(head.fields).first(head.fields.size() - 1))
    receiver = access(receiver, name, {}, nullptr, dot);
  return access(receiver, head.fields.back(), args, piped, dot);
}

value evaluator::evaluate_term(const operand& term, value dot) {
  switch (term.is) {
  case operand::form::dot:
    return dot;
  case operand::form::variable:
    return variable(term.variable);
  case operand::form::function:
    return call(*term.callee, {}, nullptr, dot);
  case operand::form::oversized_integer:
    throw error("constant overflows int");
  case operand::form::pipeline: {
    const depth_guard level(ctx_);
    return evaluate(*term.nested, dot);
  }
  default:
    return term.constant;
  }
}

value evaluator::access(value receiver, std::string_view name, std::span<const operand> args,
                        const value* piped, value dot) {
  const missing_key on_missing = ctx_.internal().settings.on_missing_key;
  ctx_.charge_bytes(name.size());
  std::optional<value> found;
  if (receiver.is_object()) {
    const std::string_view source = position_;
    const argument_buffer given(ctx_, args.size() + (piped != nullptr ? 1 : 0));
    for (std::size_t at = 0; at < args.size(); ++at)
      given.values[at] = plain(evaluate(args[at], dot));
    if (piped != nullptr)
      given.values.back() = *piped;
    position_ = source;
    found = receiver.as_object().member(ctx_, name, given.values);
  } else if (receiver.is_dict()) {
    if (!args.empty() || piped != nullptr)
      throw error("only functions and methods take arguments");
    found = ctx_.find(receiver, name);
    if (!found && on_missing == missing_key::error)
      throw error("dictionary has no such key");
    if (!found && on_missing == missing_key::no_value)
      return {};
    if (!found)
      found = receiver.kind() == type::string_dict ? value::of_string({}) : value();
  } else if (receiver.is_nil() && !receiver.is_typed_nil() && on_missing != missing_key::error) {
    return {};
  }
  if (!found)
    throw error("no such field or method in " + std::string(receiver.type_name()));
  return found->is_nil() ? value::typed_nil(type::nil) : *found;
}

value evaluator::call(const function& callee, std::span<const operand> args, const value* piped, value dot) {
  const std::string_view source = position_;
  const std::size_t count = args.size() + (piped != nullptr ? 1 : 0);
  const bool variadic = callee.parameters.ends_with('*');
  const std::size_t required = callee.parameters.size() - (variadic ? 2 : 0);
  if (count < required || (count > required && !variadic))
    throw error(std::string("wrong number of arguments: expected ") + (variadic ? "at least " : "") +
                std::to_string(required) + ", got " + std::to_string(count));
  if (callee.body == nullptr)
    return short_circuit(callee.name == "or", args, piped, dot);
  const argument_buffer given(ctx_, count);
  for (std::size_t at = 0; at < args.size(); ++at) {
    const char parameter = callee.parameters[std::min(at, required)];
    value next = evaluate(args[at], dot);
    if (args[at].is == operand::form::constant)
      next = convert_constant(next, parameter);
    position_ = source;
    given.values[at] = check_argument(ctx_, next, parameter);
  }
  if (piped != nullptr)
    given.values.back() = check_argument(ctx_, *piped, callee.parameters[std::min(args.size(), required)]);
  return callee.body(ctx_, given.values);
}

value evaluator::short_circuit(bool stop_at, std::span<const operand> args, const value* piped, value dot) {
  value last;
  for (const operand& next : args) {
    last = evaluate(next, dot);
    if (is_true(ctx_, last) == stop_at)
      return last;
  }
  return piped != nullptr ? *piped : last;
}

} // namespace holdfast::gotemplate
