#include "runtime.hpp"

#include "unicode.hpp"

#include <algorithm>
#include <bit>

namespace holdfast::gotemplate {
namespace {

/// A search compares the key once per level of the tree.
void charge_search(context& ctx, const entry_map& entries, std::string_view key) {
  ctx.charge((1 + key.size() / 64) * (1 + std::bit_width(entries.size())));
}

/// The dictionary that receives writes, which is a private copy unless the context owns the original.
value writable(context& ctx, value dict) {
  const dictionary* original = dict.as_dict();
  if (original == nullptr)
    throw error("assignment to an entry of a nil dictionary");
  if (original->owner == &ctx.memory())
    return dict;
  auto& copies = ctx.internal().private_copies;
  if (const auto known = copies.find(original); known != copies.end())
    return known->second;
  ctx.charge(4 * original->entries.size());
  ctx.memory().reserve((original->entries.size() + 1) * entry_bytes);
  const value copy = ctx.memory().dict(dict.kind());
  copy.as_dict()->entries = original->entries;
  copies.emplace(original, copy);
  return copy;
}

bool equal_dicts(context& ctx, value left, value right) {
  const depth_guard level(ctx);
  return left.as_dict() == right.as_dict() ||
         std::ranges::equal(traversal(ctx, left), traversal(ctx, right), [&](const auto& a, const auto& b) {
           ctx.charge_bytes(a.first.size());
           return a.first == b.first && deep_equal(ctx, a.second, b.second);
         });
}

bool equal_lists(context& ctx, arguments left, arguments right) {
  const depth_guard level(ctx);
  return left.size() == right.size() &&
         (left.data() == right.data() ||
          std::ranges::equal(left, right, [&](value a, value b) { return deep_equal(ctx, a, b); }));
}

} // namespace

void throw_too_deep(std::size_t limit) {
  throw error("nesting exceeds the depth limit of " + std::to_string(limit), error_kind::limit);
}

void text_builder::account(std::size_t bytes) {
  if (pool_ == budget::values) {
    reserved_.add(bytes);
  } else {
    auto& state = ctx_.internal();
    const std::size_t limit = state.settings.bounds.output_bytes;
    if (bytes > limit - state.output_bytes)
      throw error("output exceeds the limit of " + std::to_string(limit) + " bytes", error_kind::limit);
    state.output_bytes += bytes;
  }
  ctx_.charge_bytes(bytes);
}

void text_builder::append_rune(char32_t rune) {
  append(encode_rune(rune));
}

value text_builder::finish() {
  reserved_.clear();
  return ctx_.memory().string(text_);
}

void list_builder::push(value item) {
  ctx_.charge(1);
  reserved_.add(sizeof(value));
  items_.push_back(item);
}

value list_builder::finish(type as) {
  reserved_.clear();
  return ctx_.memory().list(items_, as);
}

const entry_map& entries_of(context& ctx, value dict) {
  static const entry_map none;
  const dictionary* stored = dict.as_dict();
  if (stored == nullptr)
    return none;
  const auto& copies = ctx.internal().private_copies;
  const auto copy = copies.find(stored);
  return (copy == copies.end() ? stored : copy->second.as_dict())->entries;
}

std::optional<value> context::find(value dict, std::string_view key) {
  const entry_map& entries = entries_of(*this, dict);
  charge_search(*this, entries, key);
  const auto found = entries.find(key);
  return found == entries.end() ? std::nullopt : std::optional(found->second);
}

std::vector<std::string_view> context::keys(value dict) {
  const entry_map& entries = entries_of(*this, dict);
  charge(entries.size());
  std::vector<std::string_view> result;
  result.reserve(entries.size());
  for (const auto& entry : entries)
    result.push_back(entry.first);
  return result;
}

void set_entry(context& ctx, value dict, std::string_view key, value item) {
  const value target = writable(ctx, dict);
  charge_search(ctx, target.as_dict()->entries, key);
  ctx.memory().set(target, key, item);
}

void erase_entry(context& ctx, value dict, std::string_view key) {
  if (!ctx.find(dict, key))
    return;
  entry_map& entries = writable(ctx, dict).as_dict()->entries;
  if (std::ranges::count(ctx.internal().traversed, &entries) != 0)
    throw error("cannot remove an entry while the dictionary is being read");
  entries.erase(key);
}

value unwrap(context& ctx, value data) {
  if (!data.is_object())
    return data;
  auto& cache = ctx.internal().object_contents;
  const object* host = &data.as_object();
  if (const auto known = cache.find(host); known != cache.end())
    return known->second;
  const depth_guard level(ctx);
  ctx.memory().reserve(entry_bytes);
  const value contents = host->contents(ctx).value_or(data);
  return cache.emplace(host, contents).first->second;
}

bool is_true(context& ctx, value data) {
  switch (data.kind()) {
  case type::nil:
    return false;
  case type::boolean:
    return data.as_bool();
  case type::float64:
    return data.as_float() != 0;
  case type::complex128:
    return data.as_complex()[0] != 0 || data.as_complex()[1] != 0;
  case type::string:
    return !data.as_string().empty();
  case type::object:
    return data.as_object().truth(ctx);
  default:
    if (data.is_int())
      return data.as_int() != 0;
    return data.is_list() ? !data.as_list().empty() : !entries_of(ctx, data).empty();
  }
}

bool deep_equal(context& ctx, value left, value right) {
  ctx.charge(1);
  left = unwrap(ctx, left);
  right = unwrap(ctx, right);
  if (left.kind() != right.kind())
    return false;
  switch (left.kind()) {
  case type::nil:
    return true;
  case type::boolean:
    return left.as_bool() == right.as_bool();
  case type::float64:
    return left.as_float() == right.as_float();
  case type::complex128:
    return std::ranges::equal(left.as_complex(), right.as_complex());
  case type::string:
    ctx.charge(std::min(left.as_string().size(), right.as_string().size()) / 64);
    return left.as_string() == right.as_string();
  case type::object:
    return &left.as_object() == &right.as_object();
  default:
    if (left.is_int())
      return left.as_int() == right.as_int();
    if (left.is_typed_nil() != right.is_typed_nil())
      return false;
    return left.is_list() ? equal_lists(ctx, left.as_list(), right.as_list()) : equal_dicts(ctx, left, right);
  }
}

} // namespace holdfast::gotemplate
