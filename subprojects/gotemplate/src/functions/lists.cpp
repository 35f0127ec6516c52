// Sprig's list functions. Lists are immutable, so results may share elements with their arguments.
#include "function.hpp"

#include <algorithm>

namespace holdfast::gotemplate {
namespace {

bool list_contains(context& ctx, arguments items, value wanted) {
  return std::ranges::any_of(items, [&](value item) { return deep_equal(ctx, item, wanted); });
}

/// `keep` receives an element and those kept so far.
template <class Predicate>
value filter_list(context& ctx, value list, Predicate keep) {
  ctx.charge(list.as_list().size());
  list_builder kept(ctx);
  for (const value item : list.as_list())
    if (keep(item, kept.items()))
      kept.push(item);
  return kept.finish();
}

value list_uniq(context& ctx, arguments a) {
  return filter_list(ctx, a[0], [&](value item, arguments kept) { return !list_contains(ctx, kept, item); });
}

value list_without(context& ctx, arguments a) {
  return filter_list(ctx, a[0],
                     [&](value item, arguments) { return !list_contains(ctx, a.subspan(1), item); });
}

value list_compact(context& ctx, arguments a) {
  return filter_list(ctx, a[0], [&](value item, arguments) { return is_true(ctx, item); });
}

value list_has(context& ctx, arguments a) {
  return value::of_bool(!a[1].is_nil() && list_contains(ctx, unwrap(ctx, a[1]).as_list(), a[0]));
}

value list_rest(context&, arguments a) {
  const arguments items = a[0].as_list();
  return items.empty() ? value::typed_nil(type::list) : value::of_list(items.subspan(1));
}

value list_initial(context&, arguments a) {
  const arguments items = a[0].as_list();
  return items.empty() ? value::typed_nil(type::list) : value::of_list(items.first(items.size() - 1));
}

value list_append(context& ctx, arguments a) {
  ctx.charge(4 + a[0].as_list().size() / 16);
  return ctx.memory().append(a[0].as_list(), a[1]);
}

value list_prepend(context& ctx, arguments a) {
  list_builder result(ctx);
  result.push(a[1]);
  for (const value item : a[0].as_list())
    result.push(item);
  return result.finish();
}

value list_concat(context& ctx, arguments a) {
  list_builder result(ctx);
  for (const value list : a)
    for (const value item : list.as_list())
      result.push(item);
  return result.items().empty() ? value::typed_nil(type::list) : result.finish();
}

value list_reverse(context& ctx, arguments a) {
  list_builder result(ctx);
  for (const value item : a[0].as_list())
    result.push(item);
  std::ranges::reverse(result.items());
  return result.finish();
}

value list_slice(context& ctx, arguments a) {
  const arguments items = a[0].as_list();
  if (items.empty())
    return {};
  const std::int64_t begin = a.size() > 1 ? coerce_to_int(ctx, a[1]) : 0;
  const std::int64_t end = a.size() > 2 ? coerce_to_int(ctx, a[2]) : std::ssize(items);
  if (begin < 0 || begin > end || end > std::ssize(items))
    throw error("slice bounds out of range");
  return value::of_list(items.subspan(static_cast<std::size_t>(begin), static_cast<std::size_t>(end - begin)),
                        a[0].kind());
}

value sort_alpha(context& ctx, arguments a) {
  const value subject = unwrap(ctx, a[0]);
  if (subject.kind() == type::string_list && subject.as_list().empty())
    return subject;
  list_builder sorted(ctx);
  const value items = coerce_to_strings(ctx, subject.is_list() ? subject : ctx.to_string(a[0]));
  for (const value item : items.as_list())
    sorted.push(item);
  std::ranges::sort(sorted.items(), [&](value left, value right) {
    ctx.charge(1 + std::min(left.as_string().size(), right.as_string().size()) / 64);
    return left.as_string() < right.as_string();
  });
  return sorted.finish(type::string_list);
}

constexpr function list_table[] = {
    {"list", "a*", [](context& ctx, arguments a) { return ctx.memory().list(a); }, "tuple"},
    {"first", "l",
     [](context&, arguments a) { return a[0].as_list().empty() ? value() : a[0].as_list().front(); },
     "mustFirst"},
    {"last", "l",
     [](context&, arguments a) { return a[0].as_list().empty() ? value() : a[0].as_list().back(); },
     "mustLast"},
    {"rest", "l", list_rest, "mustRest"},
    {"initial", "l", list_initial, "mustInitial"},
    {"append", "la", list_append, "mustAppend"},
    {"push", "la", list_append, "mustPush"},
    {"prepend", "la", list_prepend, "mustPrepend"},
    {"concat", "l*", list_concat},
    {"reverse", "l", list_reverse, "mustReverse"},
    {"uniq", "l", list_uniq, "mustUniq"},
    {"without", "la*", list_without, "mustWithout"},
    {"compact", "l", list_compact, "mustCompact"},
    {"has", "aa", list_has, "mustHas"},
    {"slice", "la*", list_slice, "mustSlice"},
    {"sortAlpha", "a", sort_alpha},
    {"toStrings", "a", [](context& ctx, arguments a) { return coerce_to_strings(ctx, a[0]); }},
};

} // namespace

value coerce_to_strings(context& ctx, value data) {
  const value subject = unwrap(ctx, data);
  if (subject.kind() == type::string_list)
    return subject;
  const arguments items = subject.is_list() ? subject.as_list() : arguments(&data, 1);
  ctx.charge(items.size());
  list_builder strings(ctx);
  for (const value item : items)
    if (!item.is_nil())
      strings.push(ctx.to_string(item));
  return strings.finish(type::string_list);
}

function_table list_functions() {
  return list_table;
}

} // namespace holdfast::gotemplate
