// Sprig's functions for defaults, flow control and reflection.
#include "function.hpp"

namespace holdfast::gotemplate {
namespace {

std::string_view kind_name(value data) {
  return data.is_nil()      ? "invalid"
         : data.is_list()   ? "slice"
         : data.is_dict()   ? "map"
         : data.is_object() ? "struct"
                            : data.type_name();
}

value type_is_like(context&, arguments a) {
  const std::string_view wanted = a[0].as_string(), actual = a[1].type_name();
  return value::of_bool(actual == wanted || (actual.starts_with('*') && actual.substr(1) == wanted));
}

value first_not_empty(context& ctx, arguments a) {
  for (const value candidate : a)
    if (is_true(ctx, candidate))
      return candidate;
  return {};
}

/// The argument may be secret. If it is a literal, the error shows it as part of the source excerpt.
value fail_rendering(context&, arguments) {
  throw error("template reported a failure");
}

constexpr function type_table[] = {
    {"default", "aa*",
     [](context& ctx, arguments a) { return a.size() > 1 && is_true(ctx, a[1]) ? a[1] : a[0]; }},
    {"empty", "a", [](context& ctx, arguments a) { return value::of_bool(!is_true(ctx, a[0])); }},
    {"coalesce", "a*", first_not_empty},
    {"ternary", "aab", [](context&, arguments a) { return a[2].as_bool() ? a[0] : a[1]; }},
    {"fail", "s", fail_rendering},
    {"toString", "a", [](context& ctx, arguments a) { return ctx.to_string(a[0]); }},
    {"typeOf", "a", [](context&, arguments a) { return value::of_string(a[0].type_name()); }},
    {"typeIs", "sa",
     [](context&, arguments a) { return value::of_bool(a[0].as_string() == a[1].type_name()); }},
    {"typeIsLike", "sa", type_is_like},
    {"kindOf", "a", [](context&, arguments a) { return value::of_string(kind_name(a[0])); }},
    {"kindIs", "sa",
     [](context&, arguments a) { return value::of_bool(a[0].as_string() == kind_name(a[1])); }},
    {"deepEqual", "aa",
     [](context& ctx, arguments a) { return value::of_bool(deep_equal(ctx, a[0], a[1])); }},
};

} // namespace

function_table type_functions() {
  return type_table;
}

} // namespace holdfast::gotemplate
