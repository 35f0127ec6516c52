// Converts structs to and from JSON. A struct lists its keys once, for both directions:
//
//   static void fields(auto& self, auto&& map) { map("Index", self.index, "Alone", self.alone); }
//
// A struct that has no such member, or JSON that has no struct, is described in place:
//
//   json::object([&](auto& map) { map("Epoch", required(record.epoch), "Forced", if_set(record.forced)); })
//
// Keys are written in that order, and an empty optional is left out. Reading ignores unknown keys and keeps the default of a
// missing one, so that releases can differ in their fields. Pure.
#pragma once

#include "util/json_text.hpp"

#include <algorithm>
#include <optional>
#include <type_traits>
#include <utility>
#include <variant>

namespace holdfast::json {

/// For a function that lists the keys of a record: it gets a const record for writing, and a mutable one for reading.
template <class Actual, class Record>
concept is = std::is_same_v<std::remove_const_t<Actual>, Record>;

/// What a value of the wrong JSON type does.
enum class typing : std::uint8_t {
  lenient, ///< it is read as zero or empty
  strict,  ///< it makes the record invalid
};

/// Keys with their JSON text, in the order read.
using unknown_keys = std::vector<std::pair<std::string, std::string>>;

template <class T>
void write_value(msg::object_writer& out, const T& from);
template <class T>
bool read_value(const value& from, T& into, typing mode = typing::lenient);

/// Left out while the field has its type's default value.
template <class T>
struct if_set {
  explicit if_set(T& field) : field_value(field) {}
  T& field_value;
};

/// The record is invalid unless the key is present and read_value() accepts it.
template <class T>
struct required {
  explicit required(T field) : field_value(std::forward<T>(field)) {}
  T field_value; ///< a reference, or an adapter such as `enum_name`
};
template <class T>
required(T&&) -> required<T>;

struct field_writer {
  msg::object_writer& out;

  void operator()() const {}
  void operator()(std::string_view key, const auto& field, const auto&... rest) const {
    write(key, field);
    (*this)(rest...);
  }
  /// As the call operator, and then writes the keys that field_reader::keeping() has kept.
  void keeping(const unknown_keys& unknown, const auto&... fields) const {
    (*this)(fields...);
    for (const auto& [key, text] : unknown) {
      out.key(key);
      out.raw().RawValue(text.data(), text.size(), rapidjson::kObjectType);
    }
  }

private:
  void write(std::string_view key, const auto& field) const {
    if constexpr (requires { field.has_value(); }) {
      if (field)
        write(key, *field);
    } else {
      out.key(key);
      write_value(out, field);
    }
  }
  template <class T>
  void write(std::string_view key, const if_set<T>& field) const {
    if (field.field_value != T{})
      write(key, field.field_value);
  }
  template <class T>
  void write(std::string_view key, const required<T>& field) const {
    write(key, field.field_value);
  }
};

struct field_reader {
  const value& object;
  typing mode = typing::lenient;
  mutable bool valid = true;

  void operator()() const {}
  void operator()(std::string_view key, auto&& field, auto&&... rest) const {
    read(member(object, key), field);
    (*this)(rest...);
  }
  /// As the call operator, and keeps all other keys. For a record that an older release may read and write back.
  void keeping(unknown_keys& unknown, auto&&... fields) const {
    (*this)(fields...);
    unknown.clear();
    if (!object.IsObject())
      return;
    for (const auto& [key, content] : object.GetObject())
      if (!is_listed(text(key), fields...))
        unknown.emplace_back(text(key), compact(content));
  }

private:
  void read(const value* found, auto& field) const {
    if (found != nullptr && !read_value(*found, field, mode) && mode == typing::strict)
      valid = false;
  }
  template <class T>
  void read(const value* found, if_set<T>& field) const {
    read(found, field.field_value);
  }
  template <class T>
  void read(const value* found, required<T>& field) const {
    if (found == nullptr || !read_value(*found, field.field_value, mode))
      valid = false;
  }
  static bool is_listed(std::string_view /*name*/) { return false; }
  static bool is_listed(std::string_view name, std::string_view key, const auto& /*field*/,
                        const auto&... rest) {
    return name == key || is_listed(name, rest...);
  }
};

// Adapters give a field another form. They refer to their arguments, so they must not outlive them.

/// An object whose keys `fields(map)` lists. Reading refuses any other JSON type.
template <class Fields>
struct object {
  explicit object(Fields listed) : fields(std::move(listed)) {}
  void write_json(msg::object_writer& out) const {
    const field_writer map{out};
    out.raw().StartObject();
    fields(map);
    out.raw().EndObject();
  }
  [[nodiscard]] bool read_json(const value& from, typing mode) const {
    const field_reader map{from, mode};
    fields(map);
    return from.IsObject() && map.valid;
  }
  Fields fields;
};

/// An array of objects whose keys `fields(map, element)` lists. Reading refuses any other JSON type.
template <class Range, class Fields>
struct objects {
  objects(Range& all, Fields listed) : range(all), fields(std::move(listed)) {}
  void write_json(msg::object_writer& out) const {
    out.raw().StartArray();
    for (const auto& element : range)
      object([&](auto& map) { fields(map, element); }).write_json(out);
    out.raw().EndArray();
  }
  [[nodiscard]] bool read_json(const value& from, typing mode) const {
    range.clear();
    return from.IsArray() && std::all_of(from.Begin(), from.End(), [&](const value& element) {
             return object([&](auto& map) { fields(map, range.emplace_back()); }).read_json(element, mode);
           });
  }
  Range& range;
  Fields fields;
};

/// An enumeration as `names[value]`. Reading refuses an empty or unknown name.
template <class Enum>
struct enum_name {
  enum_name(Enum& field, std::span<const std::string_view> all) : field_value(field), names(all) {}
  [[nodiscard]] std::string_view name() const {
    const auto at = static_cast<std::size_t>(field_value);
    return at < names.size() ? names[at] : std::string_view();
  }
  void write_json(msg::object_writer& out) const { out.string(name()); }
  [[nodiscard]] bool read_json(const value& from, typing /*mode*/) const {
    const auto found = std::ranges::find(names, text(from));
    if (found == names.end() || found->empty())
      return false;
    field_value = static_cast<Enum>(found - names.begin());
    return true;
  }
  Enum& field_value;
  std::span<const std::string_view> names;
};

/// A string that holds JSON text. It is written unchecked.
template <class Text>
struct verbatim {
  explicit verbatim(Text& field) : json_text(field) {}
  void write_json(msg::object_writer& out) const {
    out.raw().RawValue(json_text.data(), json_text.size(), rapidjson::kObjectType);
  }
  [[nodiscard]] bool read_json(const value& from, typing /*mode*/) const {
    json_text = compact(from);
    return true;
  }
  Text& json_text;
};

template <class T>
void write_value(msg::object_writer& out, const T& from) {
  if constexpr (std::is_same_v<T, bool>) {
    out.raw().Bool(from);
  } else if constexpr (std::is_unsigned_v<T>) {
    out.raw().Uint64(from);
  } else if constexpr (std::is_integral_v<T>) {
    out.raw().Int64(from);
  } else if constexpr (std::is_floating_point_v<T>) {
    out.raw().Double(from);
  } else if constexpr (std::is_convertible_v<T, std::string_view>) {
    out.string(from);
  } else if constexpr (requires { from.write_json(out); }) {
    from.write_json(out);
  } else if constexpr (requires { T::fields(from, field_writer{out}); }) {
    out.raw().StartObject();
    T::fields(from, field_writer{out});
    out.raw().EndObject();
  } else if constexpr (requires { from.valueless_by_exception(); }) {
    std::visit([&out](const auto& one) { write_value(out, one); }, from);
  } else if constexpr (requires { to_json(from); }) {
    const auto record = to_json(from);
    verbatim(record).write_json(out);
  } else if constexpr (requires { typename T::mapped_type; }) {
    out.raw().StartObject();
    for (const auto& [key, element] : from)
      field_writer{out}(key, element);
    out.raw().EndObject();
  } else {
    out.raw().StartArray();
    for (const auto& element : from)
      write_value(out, element);
    out.raw().EndArray();
  }
}

/// False for a record that is invalid; an optional then stays empty. Lenient reading appends to a list.
template <class T>
bool read_value(const value& from, T& into, typing mode) {
  bool well_typed = true;
  if constexpr (std::is_arithmetic_v<T>) {
    well_typed = std::is_floating_point_v<T> ? from.IsNumber() : from.Is<T>();
    into = well_typed ? from.Get<T>() : T{};
  } else if constexpr (std::is_same_v<T, std::string>) {
    well_typed = from.IsString();
    into = text(from);
  } else if constexpr (requires { into.read_json(from, mode); }) {
    return into.read_json(from, mode);
  } else if constexpr (requires { into.has_value(); }) {
    well_typed = read_value(from, into.emplace(), mode);
    if (!well_typed)
      into.reset();
  } else if constexpr (requires { T::fields(into, field_reader{from}); }) {
    const field_reader map{from, mode};
    T::fields(into, map);
    return map.valid && (from.IsObject() || mode == typing::lenient);
  } else if constexpr (requires { parse_record(std::string_view(), into); }) {
    return parse_record(compact(from), into);
  } else if constexpr (requires { typename T::mapped_type; }) {
    into.clear();
    well_typed = from.IsObject();
    if (well_typed)
      for (const auto& [key, element] : from.GetObject())
        well_typed = read_value(element, into[std::string(text(key))], mode) && well_typed;
  } else {
    if (mode == typing::strict)
      into.clear();
    well_typed = from.IsArray();
    if (well_typed)
      for (const auto& element : from.GetArray())
        well_typed = read_value(element, into.emplace_back(), mode) && well_typed;
  }
  return well_typed || mode == typing::lenient;
}

[[nodiscard]] std::string encode(const auto& from) {
  msg::object_writer out;
  write_value(out, from);
  return out.take();
}

/// One object of these keys and values.
[[nodiscard]] std::string encode_object(const auto&... fields) {
  return encode(object([&](auto& map) { map(fields...); }));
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

/// False if `source` is not JSON within the limits of msg::parse_value(), or is invalid. `into` is then unspecified.
[[nodiscard]] bool decode_into(std::string_view source, auto&& into, typing mode = typing::lenient,
                               std::size_t depth = msg::own_text_depth) {
  document parsed;
  return msg::parse_value(source, parsed, depth) && read_value(parsed, into, mode);
}

} // namespace holdfast::json
