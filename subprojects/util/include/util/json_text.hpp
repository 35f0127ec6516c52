// A few helpers around RapidJSON for small objects. Reading is bounded and iterative. Pure; any thread.
#pragma once

#include "util/json_value.hpp"

#ifndef HOLDFAST_NO_TRANSITIVE_TABLES
#include "util/limits.hpp"
#endif

#include <rapidjson/document.h>
#include <rapidjson/stringbuffer.h>
#include <rapidjson/writer.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::msg {

/// Of what another member sent.
inline constexpr std::size_t call_depth = 16;
/// Of what this node wrote or checked before: its files, and the objects of the store.
inline constexpr std::size_t own_text_depth = 64;

/// True when `text` is one JSON object of at most 1 MiB that is nested no deeper than `levels`.
[[nodiscard]] bool parse_object(std::string_view text, rapidjson::Document& out,
                                std::size_t levels = call_depth);
/// True when `text` is any one JSON value, within the same bounds.
[[nodiscard]] bool parse_value(std::string_view text, rapidjson::Document& out, std::size_t levels);

using json::flag_at;
using json::number_at;
inline constexpr auto& text_at = json::string_at;
inline constexpr auto& json_of = json::compact;

/// Writes JSON member by member. Whoever nests says through raw() where an object or a list begins and ends.
class object_writer {
public:
  using json_writer = rapidjson::Writer<rapidjson::StringBuffer>;

  void key(std::string_view name);
  void string(std::string_view value);
  void text(std::string_view name, std::string_view value);
  void flag(std::string_view name, bool value);
  void number(std::string_view name, std::uint64_t value);
  void signed_number(std::string_view name, std::int64_t value);
  void empty_list(std::string_view name);
  json_writer& raw() { return out_; }
  [[nodiscard]] std::string take() const { return {buffer_.GetString(), buffer_.GetSize()}; }

private:
  rapidjson::StringBuffer buffer_;
  json_writer out_{buffer_};
};

/// Writes one object in one expression.
class json_object {
public:
  json_object();
  json_object& text(std::string_view name, std::string_view value) {
    out_.text(name, value);
    return *this;
  }
  json_object& flag(std::string_view name, bool value) {
    out_.flag(name, value);
    return *this;
  }
  json_object& number(std::string_view name, std::uint64_t value) {
    out_.number(name, value);
    return *this;
  }
  /// `json` is taken as it is.
  json_object& raw(std::string_view name, const std::string& json);
  [[nodiscard]] object_writer& writer() { return out_; }
  /// Ends the object; once.
  [[nodiscard]] std::string take();

private:
  object_writer out_;
};

/// JSON text of one string.
[[nodiscard]] std::string json_string(std::string_view value);

/// A list of JSON texts.
[[nodiscard]] std::string json_list(const std::vector<std::string>& items);

} // namespace holdfast::msg
