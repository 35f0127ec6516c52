// Converts messages to and from the binary form of wire.hpp. A layout lists the fields once, for both directions:
//
//   void layout(auto& field, wire::is<piece> auto& m) { field.fixed(m.offset).text(m.bytes, most_bytes); }
//
//   const auto bytes = wire::encode([&](auto& field) { layout(field, message); });
//   const bool valid = wire::decode(bytes, [&](auto& field) { layout(field, message); });
//
// The decoder enforces every limit. The encoder does not shorten texts or lists: its caller keeps them within the limits. Pure.
#pragma once

#include "util/wire.hpp"

#include <algorithm>
#include <chrono>
#include <concepts>
#include <limits>
#include <memory>
#include <optional>
#include <type_traits>
#include <variant>

namespace holdfast::wire {

/// The encoder passes a const message, and the decoder a mutable one.
template <class Actual, class... Message>
concept is = (std::same_as<std::remove_const_t<Actual>, Message> || ...);

/// The form of the length before a text or list.
enum class length : std::uint8_t { varint, u8, u16 };

/// Whether bytes may follow the last field, so that a later release can add fields.
enum class trailing_bytes : std::uint8_t { refuse, ignore };

/// The byte that identifies an alternative of a variant: its constant `type` if it has one, else `position`.
template <class Alternative>
constexpr std::size_t tag_of(std::size_t position) {
  if constexpr (requires { std::integral_constant<std::uint8_t, Alternative::type>{}; })
    return Alternative::type;
  else
    return position;
}

/// The operations are described in `decoder`.
class encoder {
public:
  explicit encoder(msg::byte_buffer& bytes) : out_(bytes) {}

  encoder& fixed(const auto&... values) {
    (write_fixed(static_cast<std::uint64_t>(values), sizeof values), ...);
    return *this;
  }
  encoder& within(auto value, auto /*lowest*/, auto /*highest*/) { return fixed(value); }
  encoder& flag(bool value) { return fixed(value); }
  encoder& varint(std::unsigned_integral auto... values) {
    (out_.varint(values), ...);
    return *this;
  }
  /// A longer time is sent as `most`.
  encoder& varint(std::chrono::milliseconds value, std::uint64_t most) {
    return varint(std::min(static_cast<std::uint64_t>(value.count()), most));
  }
  encoder& zigzag(std::int64_t value) {
    out_.zigzag(value);
    return *this;
  }
  encoder& bytes(std::span<const std::uint8_t> value) {
    out_.raw(std::as_bytes(value));
    return *this;
  }
  encoder& text(std::string_view value, std::size_t /*most*/, length form = length::varint) {
    write_length(value.size(), form);
    out_.raw(msg::as_bytes(value));
    return *this;
  }
  /// Null is sent as an empty text.
  encoder& text(const std::shared_ptr<const std::string>& value, std::size_t most) {
    return text(value ? std::string_view(*value) : std::string_view(), most);
  }
  template <class T>
  const std::vector<T>& list(const std::vector<T>& values, std::size_t /*most*/,
                             length form = length::varint) {
    write_length(values.size(), form);
    return values;
  }
  template <class T>
  const T* optional(const std::optional<T>& value) {
    return flag(value.has_value()).trailing(value);
  }
  template <class T>
  const T* trailing(const std::optional<T>& value) {
    return value ? &*value : nullptr;
  }
  template <class... T>
  void one_of(const std::variant<T...>& value, const auto& layout, std::size_t first_tag = 0) {
    std::visit(
        [&]<class Alternative>(const Alternative& one) {
          out_.u8(static_cast<std::uint8_t>(tag_of<Alternative>(first_tag + value.index())));
          layout(one);
        },
        value);
  }
  encoder& constant(std::uint8_t value) { return fixed(value); }

private:
  void write_fixed(std::uint64_t value, std::size_t size) {
    for (std::size_t at = 0; at < size; ++at)
      out_.u8(static_cast<std::uint8_t>(value >> (8 * at)));
  }
  void write_length(std::size_t count, length form) {
    if (form == length::varint)
      out_.varint(count);
    else
      write_fixed(count, form == length::u8 ? 1 : 2);
  }

  msg::wire_writer out_;
};

/// After the first fault, every further field is read as zero or empty.
class decoder {
public:
  explicit decoder(std::string_view bytes) : in_(msg::as_bytes(bytes)) {}

  /// Integers and enumerations, each as wide as its type.
  template <class... T>
  decoder& fixed(T&... values) {
    ((values = static_cast<T>(read_fixed(sizeof values))), ...);
    return *this;
  }
  /// As fixed(), and refuses a value outside the range.
  template <class T>
  decoder& within(T& value, T lowest, T highest) {
    return fixed(value).require(value >= lowest && value <= highest);
  }
  /// One byte, 0 or 1.
  decoder& flag(bool& value) {
    const auto byte = in_.u8();
    value = byte == 1;
    return require(byte <= 1);
  }
  template <std::unsigned_integral... T>
  decoder& varint(T&... values) {
    ((values = static_cast<T>(in_.varint_up_to(std::numeric_limits<T>::max()))), ...);
    return *this;
  }
  decoder& varint(std::chrono::milliseconds& value, std::uint64_t most) {
    value = std::chrono::milliseconds(in_.varint_up_to(most));
    return *this;
  }
  decoder& zigzag(std::int64_t& value) {
    value = in_.zigzag();
    return *this;
  }
  /// As many as `value` holds, without a length.
  decoder& bytes(std::span<std::uint8_t> value) {
    std::ranges::copy(in_.raw(value.size()), std::as_writable_bytes(value).begin());
    return *this;
  }
  decoder& text(std::string& value, std::size_t most, length form = length::varint) {
    const auto read = in_.raw(read_length(most, form));
    value.assign(reinterpret_cast<const char*>(read.data()), read.size());
    return *this;
  }
  decoder& text(std::shared_ptr<const std::string>& value, std::size_t most) {
    value = std::make_shared<const std::string>(in_.text(most));
    return *this;
  }
  /// The count. The caller then lays out each element, which must take at least one byte.
  template <class T>
  std::vector<T>& list(std::vector<T>& values, std::size_t most, length form = length::varint) {
    values.resize(read_length(most, form));
    return values;
  }
  /// A flag. If it is set, the caller lays out the value that is returned.
  template <class T>
  T* optional(std::optional<T>& value) {
    bool present = false;
    flag(present);
    return present ? &value.emplace() : nullptr;
  }
  /// As optional(), for a last field that has no flag: it is present if bytes remain.
  template <class T>
  T* trailing(std::optional<T>& value) {
    return in_.at_end() ? nullptr : &value.emplace();
  }
  /// One byte (see tag_of()), then `layout` of that alternative. Positions are counted from `first_tag`.
  template <class... T>
  void one_of(std::variant<T...>& value, const auto& layout, std::size_t first_tag = 0) {
    const auto tag = in_.u8();
    auto position = first_tag;
    require(((tag == tag_of<T>(position++) && (layout(value.template emplace<T>()), true)) || ...));
  }
  /// A byte that must have this value, such as a version.
  decoder& constant(std::uint8_t value) { return require(in_.u8() == value); }

  [[nodiscard]] bool valid(trailing_bytes rest) const {
    return in_.ok() && (rest == trailing_bytes::ignore || in_.at_end());
  }

private:
  decoder& require(bool condition) {
    if (!condition)
      in_.refuse();
    return *this;
  }
  std::uint64_t read_fixed(std::size_t size) {
    return size == 1 ? in_.u8() : size == 2 ? in_.u16() : size == 4 ? in_.u32() : in_.u64();
  }
  /// No longer than the remaining input, so that a short message cannot cause a large allocation.
  std::size_t read_length(std::size_t most, length form) {
    const auto count = form == length::varint ? in_.varint() : read_fixed(form == length::u8 ? 1 : 2);
    require(count <= std::min(most, in_.remaining()));
    return in_.ok() ? count : 0;
  }

  msg::wire_reader in_;
};

/// `expected_bytes` avoids reallocations for a large message.
[[nodiscard]] std::string encode(const auto& layout, std::size_t expected_bytes = 0) {
  msg::byte_buffer bytes;
  bytes.reserve(std::max<std::size_t>(expected_bytes, 64));
  encoder field(bytes);
  layout(field);
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

/// False if `bytes` do not have that layout. The fields are then unspecified.
[[nodiscard]] bool decode(std::string_view bytes, const auto& layout,
                          trailing_bytes rest = trailing_bytes::refuse) {
  decoder field(bytes);
  layout(field);
  return field.valid(rest);
}

} // namespace holdfast::wire
