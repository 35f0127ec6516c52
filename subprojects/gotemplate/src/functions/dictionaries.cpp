// Sprig's dictionary functions.
#include "function.hpp"

namespace holdfast::gotemplate {
namespace {

value dict_make(context& ctx, arguments a) {
  const value result = ctx.memory().dict();
  for (std::size_t at = 0; at < a.size(); at += 2)
    set_entry(ctx, result, ctx.to_string(a[at]).as_string(),
              at + 1 < a.size() ? a[at + 1] : value::of_string({}));
  return result;
}

value dict_set(context& ctx, arguments a) {
  set_entry(ctx, a[0], a[1].as_string(), a[2]);
  return a[0];
}

value dict_unset(context& ctx, arguments a) {
  erase_entry(ctx, a[0], a[1].as_string());
  return a[0];
}

value dict_pluck(context& ctx, arguments a) {
  list_builder result(ctx);
  for (const value dict : a.subspan(1))
    if (const auto found = ctx.find(dict, a[0].as_string()))
      result.push(*found);
  return result.finish();
}

value dict_keys(context& ctx, arguments a) {
  list_builder result(ctx);
  for (const value dict : a)
    for (const auto& entry : entries_of(ctx, dict))
      result.push(value::of_string(entry.first));
  return result.finish(type::string_list);
}

value dict_values(context& ctx, arguments a) {
  list_builder result(ctx);
  for (const auto& entry : entries_of(ctx, a[0]))
    result.push(entry.second);
  return result.finish();
}

value dict_pick(context& ctx, arguments a) {
  const value result = ctx.memory().dict();
  for (const value key : a.subspan(1))
    if (const auto found = ctx.find(a[0], key.as_string()))
      set_entry(ctx, result, key.as_string(), *found);
  return result;
}

value dict_omit(context& ctx, arguments a) {
  const value result = ctx.memory().dict();
  for (const auto& [key, item] : entries_of(ctx, a[0]))
    set_entry(ctx, result, key, item);
  for (const value key : a.subspan(1))
    erase_entry(ctx, result, key.as_string());
  return result;
}

/// The two may be the same dictionary or contain each other. That is safe because merging never erases entries.
void merge_into(context& ctx, value target, value source, bool overwrite) {
  const depth_guard level(ctx);
  for (const auto& [key, incoming] : traversal(ctx, source)) {
    const value present = ctx.find(target, key).value_or(value());
    if (incoming.is_nil())
      continue;
    if (present.kind() == type::string_dict && incoming.kind() == type::dict && is_true(ctx, incoming))
      incoming.throw_wrong_type(present.type_name());
    if (incoming.is_dict() && present.is_dict() && !present.is_typed_nil())
      merge_into(ctx, present, incoming, overwrite);
    if (!is_true(ctx, present) || (overwrite && !incoming.is_dict()))
      set_entry(ctx, target, key, incoming);
  }
}

template <bool Overwrite>
value dict_merge(context& ctx, arguments a) {
  value target = a[0];
  for (const value source : a.subspan(1)) {
    if (target.is_typed_nil() && !source.is_typed_nil())
      target = ctx.memory().dict();
    merge_into(ctx, target, source, Overwrite);
  }
  return target;
}

value copy_deeply(context& ctx, value data) {
  data = unwrap(ctx, data);
  if (data.is_typed_nil() || (!data.is_list() && !data.is_dict()))
    return data;
  const depth_guard level(ctx);
  if (data.is_list()) {
    list_builder copy(ctx);
    for (const value item : data.as_list())
      copy.push(copy_deeply(ctx, item));
    return copy.finish(data.kind());
  }
  const value copy = ctx.memory().dict(data.kind());
  for (const auto& [key, item] : traversal(ctx, data))
    set_entry(ctx, copy, key, copy_deeply(ctx, item));
  return copy;
}

value deep_copy(context& ctx, arguments a) {
  if (a[0].is_nil())
    throw error("cannot copy <nil>");
  return copy_deeply(ctx, a[0]);
}

constexpr function dictionary_table[] = {
    {"dict", "a*", dict_make},
    {"get", "ds",
     [](context& ctx, arguments a) {
       return ctx.find(a[0], a[1].as_string()).value_or(value::of_string({}));
     }},
    {"hasKey", "ds",
     [](context& ctx, arguments a) { return value::of_bool(ctx.find(a[0], a[1].as_string()).has_value()); }},
    {"set", "dsa", dict_set},
    {"unset", "ds", dict_unset},
    {"pluck", "sd*", dict_pluck},
    {"keys", "d*", dict_keys},
    {"values", "d", dict_values},
    {"pick", "ds*", dict_pick},
    {"omit", "ds*", dict_omit},
    {"merge", "dd*", dict_merge<false>, "mustMerge"},
    {"mergeOverwrite", "dd*", dict_merge<true>, "mustMergeOverwrite"},
    {"deepCopy", "a", deep_copy, "mustDeepCopy"},
};

} // namespace

function_table dictionary_functions() {
  return dictionary_table;
}

} // namespace holdfast::gotemplate
