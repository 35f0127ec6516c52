// The built-in functions of text/template, except for escaping. Sprig replaces `slice`.
#include "../format.hpp"
#include "function.hpp"

#include <algorithm>

namespace holdfast::gotemplate {
namespace {

[[noreturn]] void throw_incomparable(value left, value right) {
  throw error("cannot compare " + std::string(left.type_name()) + " with " + std::string(right.type_name()));
}

bool values_equal(context& ctx, value left, value right) {
  if (left.is_int() && right.is_int())
    return left.as_int() == right.as_int();
  const bool left_nil = left.is_nil() || left.is_typed_nil();
  const bool right_nil = right.is_nil() || right.is_typed_nil();
  const bool containers = (left.is_list() && right.is_list()) || (left.is_dict() && right.is_dict());
  if (left.is_nil() || right.is_nil() || (containers && (left_nil || right_nil)))
    return left_nil == right_nil;
  if (containers || left.kind() != right.kind())
    throw_incomparable(left, right);
  return left.is_object() ? &left.as_object() == &right.as_object() : deep_equal(ctx, left, right);
}

bool value_less(context& ctx, value left, value right) {
  if (left.is_int() && right.is_int())
    return left.as_int() < right.as_int();
  if (left.kind() == type::float64 && right.kind() == type::float64)
    return left.as_float() < right.as_float();
  if (!left.is_string() || !right.is_string())
    throw_incomparable(left, right);
  ctx.charge_bytes(std::min(left.as_string().size(), right.as_string().size()));
  return left.as_string() < right.as_string();
}

bool value_at_most(context& ctx, arguments a) {
  return value_less(ctx, a[0], a[1]) || values_equal(ctx, a[0], a[1]);
}

value builtin_eq(context& ctx, arguments a) {
  return value::of_bool(
      std::ranges::any_of(a.subspan(1), [&](value other) { return values_equal(ctx, a[0], other); }));
}

value builtin_len(context& ctx, arguments a) {
  const value subject = unwrap(ctx, a[0]);
  if (subject.is_string())
    return value::of_int(std::ssize(subject.as_string()));
  if (subject.is_list())
    return value::of_int(std::ssize(subject.as_list()));
  if (subject.is_dict())
    return value::of_int(std::ssize(entries_of(ctx, subject)));
  throw error("cannot take the length of " + std::string(subject.type_name()));
}

std::size_t checked_index(value index, std::size_t size) {
  if (index.as_int() < 0 || static_cast<std::size_t>(index.as_int()) >= size)
    throw error("index out of range");
  return static_cast<std::size_t>(index.as_int());
}

value index_once(context& ctx, value subject, value key) {
  if (subject.is_list())
    return subject.as_list()[checked_index(key, subject.as_list().size())];
  if (subject.is_dict())
    return ctx.find(subject, key.as_string())
        .value_or(subject.kind() == type::string_dict ? value::of_string({}) : value());
  if (!subject.is_string())
    throw error("cannot index " + std::string(subject.type_name()));
  const std::string_view text = subject.as_string();
  return value::of_int(static_cast<unsigned char>(text[checked_index(key, text.size())]), type::uint8);
}

value builtin_index(context& ctx, arguments a) {
  value subject = a[0];
  if (subject.is_nil())
    throw error("cannot index <nil>");
  for (const value key : a.subspan(1))
    subject = index_once(ctx, unwrap(ctx, subject), key);
  return subject;
}

value builtin_call(context&, arguments a) {
  a[0].throw_wrong_type("function"); // no value is a function; hosts provide methods instead
}

value builtin_print(context& ctx, arguments a) {
  text_builder out(ctx);
  format_operands(out, a);
  return out.finish();
}

value builtin_println(context& ctx, arguments a) {
  text_builder out(ctx);
  for (std::size_t at = 0; at < a.size(); ++at) {
    out.append(at > 0 ? " " : "");
    format_value(out, a[at]);
  }
  out.append('\n');
  return out.finish();
}

value builtin_printf(context& ctx, arguments a) {
  text_builder out(ctx);
  format_directives(out, a[0].as_string(), a.subspan(1));
  return out.finish();
}

constexpr function builtin_table[] = {
    {"and", "aa*", nullptr},
    {"or", "aa*", nullptr},
    {"not", "a", [](context& ctx, arguments a) { return value::of_bool(!is_true(ctx, a[0])); }},
    {"eq", "aaa*", builtin_eq},
    {"ne", "aa", [](context& ctx, arguments a) { return value::of_bool(!values_equal(ctx, a[0], a[1])); }},
    {"lt", "aa", [](context& ctx, arguments a) { return value::of_bool(value_less(ctx, a[0], a[1])); }},
    {"le", "aa", [](context& ctx, arguments a) { return value::of_bool(value_at_most(ctx, a)); }},
    {"gt", "aa", [](context& ctx, arguments a) { return value::of_bool(!value_at_most(ctx, a)); }},
    {"ge", "aa", [](context& ctx, arguments a) { return value::of_bool(!value_less(ctx, a[0], a[1])); }},
    {"len", "a", builtin_len},
    {"index", "aa*", builtin_index},
    {"call", "aa*", builtin_call},
    {"print", "a*", builtin_print},
    {"println", "a*", builtin_println},
    {"printf", "sa*", builtin_printf},
};

} // namespace

function_table builtin_functions() {
  return builtin_table;
}

} // namespace holdfast::gotemplate
