// Converts structs to and from JSON. A struct lists its keys once, for both directions:
//
//   static void fields(auto& self, auto&& map) { map("Index", self.index, "Alone", self.alone); }
//
// An empty optional is left out. Unknown keys are ignored, and a missing or mistyped value keeps its default, so that
// releases can differ in their fields. Stored records use their own to_json() and parse_record(). Pure.
#pragma once

#include "util/json_text.hpp"

#include <optional>
#include <type_traits>
#include <variant>

namespace holdfast::json {

template <class T>
void write_value(msg::object_writer& out, const T& from);
template <class T>
bool read_value(const value& from, T& into);

struct field_writer {
  msg::object_writer& out;

  void operator()() const {}
  void operator()(std::string_view key, const auto& field, const auto&... rest) const {
    if constexpr (requires { field.has_value(); }) {
      if (field)
        (*this)(key, *field);
    } else {
      out.key(key);
      write_value(out, field);
    }
    (*this)(rest...);
  }
};

struct field_reader {
  const value& object;

  void operator()() const {}
  void operator()(std::string_view key, auto& field, auto&... rest) const {
    if (const auto* found = member(object, key))
      read_value(*found, field);
    (*this)(rest...);
  }
};

template <class T>
void write_value(msg::object_writer& out, const T& from) {
  if constexpr (std::is_same_v<T, bool>) {
    out.raw().Bool(from);
  } else if constexpr (std::is_unsigned_v<T>) {
    out.raw().Uint64(from);
  } else if constexpr (std::is_integral_v<T>) {
    out.raw().Int64(from);
  } else if constexpr (std::is_convertible_v<T, std::string_view>) {
    out.string(from);
  } else if constexpr (requires { T::fields(from, field_writer{out}); }) {
    out.raw().StartObject();
    T::fields(from, field_writer{out});
    out.raw().EndObject();
  } else if constexpr (requires { from.valueless_by_exception(); }) {
    std::visit([&out](const auto& one) { write_value(out, one); }, from);
  } else if constexpr (requires { to_json(from); }) {
    const auto record = to_json(from);
    out.raw().RawValue(record.data(), record.size(), rapidjson::kObjectType);
  } else {
    out.raw().StartArray();
    for (const auto& element : from)
      write_value(out, element);
    out.raw().EndArray();
  }
}

/// False for a record that is invalid; an optional then stays empty.
template <class T>
bool read_value(const value& from, T& into) {
  if constexpr (std::is_integral_v<T>) {
    into = from.Is<T>() ? from.Get<T>() : T{};
  } else if constexpr (std::is_same_v<T, std::string>) {
    into = text(from);
  } else if constexpr (requires { into.has_value(); }) {
    if (!read_value(from, into.emplace()))
      into.reset();
  } else if constexpr (requires { T::fields(into, field_reader{from}); }) {
    T::fields(into, field_reader{from});
  } else if constexpr (requires { parse_record(std::string_view(), into); }) {
    return parse_record(compact(from), into);
  } else if (from.IsArray()) {
    for (const auto& element : from.GetArray())
      read_value(element, into.emplace_back());
  }
  return true;
}

[[nodiscard]] std::string encode(const auto& from) {
  msg::object_writer out;
  write_value(out, from);
  return out.take();
}

/// Nothing if `source` is not JSON within the limits of msg::parse_object(), or if a struct's source is no object.
template <class T>
[[nodiscard]] std::optional<T> decode(std::string_view source) {
  constexpr bool is_struct = std::is_aggregate_v<T>;
  document parsed;
  T out{};
  if (!msg::parse_value(source, parsed, msg::call_depth) || parsed.IsObject() != is_struct ||
      !read_value(parsed, out))
    return std::nullopt;
  return out;
}

} // namespace holdfast::json
