// The data that templates work on.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace holdfast::gotemplate {

class object;
struct dictionary;

/// Go's types. Those with the same representation differ in formatting and in the functions that accept them.
enum class type : std::uint8_t {
  nil,
  boolean,
  integer, ///< int
  int64,
  uint8,
  float64,
  complex128,
  string,
  list,        ///< []any
  string_list, ///< []string
  int_list,    ///< []int
  dict,        ///< map[string]any
  string_dict, ///< map[string]string
  object,
};

/// A handle that owns nothing, like std::string_view. What it refers to must outlive every context that sees
/// it; allocate from an `arena` to ensure that.
class value {
public:
  value() = default;

  [[nodiscard]] static value of_bool(bool truth) noexcept { return of_int(truth ? 1 : 0, type::boolean); }
  [[nodiscard]] static value of_int(std::int64_t number, type as = type::integer) noexcept {
    value result{as, nullptr};
    result.payload_.integer = number;
    return result;
  }
  [[nodiscard]] static value of_float(double number) noexcept {
    value result{type::float64, nullptr};
    result.payload_.floating = number;
    return result;
  }
  [[nodiscard]] static value of_complex(std::span<const double, 2> parts) noexcept {
    return {type::complex128, parts.data()};
  }
  [[nodiscard]] static value of_string(std::string_view text);
  [[nodiscard]] static value of_list(std::span<const value> items, type as = type::list);
  [[nodiscard]] static value of_object(const object& host) noexcept { return {type::object, &host}; }
  /// Go's nil slice or nil map, which is empty but encodes as JSON null. With type::nil it is a nil interface:
  /// unlike a missing value, it makes field access fail.
  [[nodiscard]] static value typed_nil(type as) noexcept {
    value result{as, nullptr};
    result.typed_nil_ = true;
    return result;
  }

  [[nodiscard]] type kind() const noexcept { return type_; }
  /// As printed by %T.
  [[nodiscard]] std::string_view type_name() const;
  [[nodiscard]] bool is_nil() const noexcept { return type_ == type::nil; }
  [[nodiscard]] bool is_typed_nil() const noexcept { return typed_nil_; }
  [[nodiscard]] bool is_int() const noexcept { return type_ >= type::integer && type_ <= type::uint8; }
  [[nodiscard]] bool is_string() const noexcept { return type_ == type::string; }
  [[nodiscard]] bool is_list() const noexcept { return type_ >= type::list && type_ <= type::int_list; }
  [[nodiscard]] bool is_dict() const noexcept { return type_ == type::dict || type_ == type::string_dict; }
  [[nodiscard]] bool is_object() const noexcept { return type_ == type::object; }

  // Each accessor throws `error` for another type, so host methods can apply them directly to arguments.
  [[nodiscard]] bool as_bool() const {
    expect(type_ == type::boolean, "bool");
    return payload_.integer != 0;
  }
  [[nodiscard]] std::int64_t as_int() const {
    expect(is_int(), "int");
    return payload_.integer;
  }
  [[nodiscard]] double as_float() const {
    expect(type_ == type::float64, "float64");
    return payload_.floating;
  }
  [[nodiscard]] std::span<const double, 2> as_complex() const {
    expect(type_ == type::complex128, "complex128");
    return std::span<const double, 2>{static_cast<const double*>(payload_.pointer), 2};
  }
  [[nodiscard]] std::string_view as_string() const {
    expect(is_string(), "string");
    return {static_cast<const char*>(payload_.pointer), size_};
  }
  [[nodiscard]] std::span<const value> as_list() const {
    expect(is_list(), "list");
    return {static_cast<const value*>(payload_.pointer), size_};
  }
  /// Only an identity, and null for a nil map. Read entries through the context.
  [[nodiscard]] const dictionary* as_dict() const {
    expect(is_dict(), "dictionary");
    return static_cast<const dictionary*>(payload_.pointer);
  }
  [[nodiscard]] const object& as_object() const {
    expect(is_object(), "object");
    return *static_cast<const object*>(payload_.pointer);
  }

  [[noreturn]] void throw_wrong_type(std::string_view expected) const;

private:
  friend class arena;

  value(type as, const void* pointer, std::uint32_t size = 0) noexcept
      : payload_{pointer}, size_(size), type_(as) {}
  void expect(bool matches, const char* expected) const {
    if (!matches)
      throw_wrong_type(expected);
  }

  union {
    const void* pointer;
    std::int64_t integer;
    double floating;
  } payload_{nullptr};
  std::uint32_t size_ = 0;
  type type_ = type::nil;
  bool typed_nil_ = false;
};

using arguments = std::span<const value>;

} // namespace holdfast::gotemplate
