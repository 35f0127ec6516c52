// JSON values for all programs: bounded parsing, compact and indented text, comparison by value.
// RapidJSON does the parsing and the writing; this file adds the limits and the rules of RFC 6902 §4.6. Pure: any thread, no clock.
#pragma once

#include "util/result.hpp"

#include <rapidjson/document.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace holdfast::json {

using value = rapidjson::Value;
using document = rapidjson::Document;
using allocator = document::AllocatorType;

/// Memory for the trees of one request. That of an ordinary object lies in this object itself. RapidJSON's own step of 64 KiB costs
/// the heap more than all the work on such an object.
class small_memory {
public:
  small_memory() : pool_(first_.data(), first_.size(), first_.size()) {}
  [[nodiscard]] allocator& get() { return pool_; }

private:
  alignas(std::max_align_t) std::array<char, 4096> first_;
  allocator pool_;
};

/// Makes an unused pool allocate in steps that suit the tree of `text`.
void fit_pool(allocator& pool, std::string_view text);

/// What a client may send in one body. Depth counts open arrays and objects.
struct limits {
  std::size_t bytes = std::size_t{16} << 20;
  unsigned depth = 64;
};

/// Parses one JSON text (RFC 8259, UTF-8 checked), or says why not. Of members with the same name the last
/// one counts, as in Go. The tree lives in `memory`, which then outlives it, or in memory of its own. That
/// stays a small multiple of `limits.bytes`; no recursion, so depth costs no stack.
/// `repeated` gets a name that one object has twice.
[[nodiscard]] msg::result<document> parse(std::string_view text, const limits& bounds = {},
                                          allocator* memory = nullptr,
                                          std::optional<std::string>* repeated = nullptr);

/// Compact text.
[[nodiscard]] std::string compact(const value& v);
/// Text indented by two spaces, as the client's error dumps show it.
[[nodiscard]] std::string pretty(const value& v);

/// Equal by value: numbers numerically (1 == 1.0), object members in any order.
[[nodiscard]] bool equal(const value& a, const value& b);

/// The member of that exact name, or null. `object` may be any value.
[[nodiscard]] const value* member(const value& object, std::string_view name);
[[nodiscard]] value* member(value& object, std::string_view name);
/// As member(), but falls back to a match that ignores ASCII case, as Go's decoder does.
[[nodiscard]] value* member_folded(value& object, std::string_view name);

/// The text of a string value, else empty.
[[nodiscard]] std::string_view text(const value& v);
/// The text of a string member, else empty.
[[nodiscard]] std::string_view text_at(const value& object, std::string_view name);
/// True when that member is `true`.
[[nodiscard]] bool flag_at(const value& object, std::string_view name);

/// As text_at(), but the result outlives the tree.
[[nodiscard]] std::string string_at(const value& object, std::string_view name);
/// An unsigned member, else 0.
[[nodiscard]] std::uint64_t number_at(const value& object, std::string_view name);
/// A signed member, else -1.
[[nodiscard]] std::int64_t integer_at(const value& object, std::string_view name);
/// A member that is an object, else null.
[[nodiscard]] const value* object_at(const value& object, std::string_view name);
/// The elements of an array member, else none.
[[nodiscard]] std::span<const value> array_at(const value& object, std::string_view name);

/// A string value that copies `s` into the allocator.
[[nodiscard]] value make_text(std::string_view s, allocator& memory);
/// Sets or replaces a member (name and value are taken over).
void set_member(value& object, std::string_view name, value&& v, allocator& memory);

/// JSON text of one string, quotes included.
[[nodiscard]] std::string quoted(std::string_view s);

/// Go's word for the kind of a value, for decoder-like error texts.
[[nodiscard]] std::string_view kind_word(const value& v);

/// A number without rounding: a long double holds every 64-bit integer.
[[nodiscard]] inline long double exact_number(const value& v) {
  if (v.IsDouble())
    return v.GetDouble();
  return v.IsInt64() ? static_cast<long double>(v.GetInt64()) : static_cast<long double>(v.GetUint64());
}

} // namespace holdfast::json

namespace holdfast::api {
namespace json = holdfast::json;
} // namespace holdfast::api
