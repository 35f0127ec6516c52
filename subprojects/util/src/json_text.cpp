#include "util/json_text.hpp"

#include "util/json_depth.hpp"
#include "util/json_value.hpp"
#include "util/utf8.hpp"
#include "util/utf8_repair.hpp"

namespace holdfast::msg {

namespace {

/// Paths and cut lines of the log are any bytes. One of them would make parse_value() refuse the whole text, and the reader of a
/// websocket close it (RFC 6455 §8.1).
template <class Writer>
void write_as_utf8(Writer& out, std::string_view value) {
  std::string repaired;
  if (!valid_utf8(value))
    value = repaired = as_utf8(value);
  out.String(value.data(), static_cast<rapidjson::SizeType>(value.size()));
}

} // namespace

bool parse_value(std::string_view text, rapidjson::Document& out, std::size_t levels) {
  if (text.size() > (std::size_t{1} << 20) || nested_deeper(text, levels))
    return false;
  json::fit_pool(out.GetAllocator(), text);
  out.Parse<rapidjson::kParseIterativeFlag | rapidjson::kParseValidateEncodingFlag>(text.data(), text.size());
  return !out.HasParseError();
}

bool parse_object(std::string_view text, rapidjson::Document& out, std::size_t levels) {
  return parse_value(text, out, levels) && out.IsObject();
}

std::string json_string(std::string_view value) {
  rapidjson::StringBuffer buffer;
  rapidjson::Writer<rapidjson::StringBuffer> out(buffer);
  write_as_utf8(out, value);
  return {buffer.GetString(), buffer.GetSize()};
}

std::string json_list(const std::vector<std::string>& items) {
  object_writer out;
  out.raw().StartArray();
  for (const auto& item : items)
    out.raw().RawValue(item.data(), item.size(), rapidjson::kObjectType);
  out.raw().EndArray();
  return out.take();
}

void object_writer::key(std::string_view name) {
  out_.Key(name.data(), static_cast<rapidjson::SizeType>(name.size()));
}
void object_writer::text(std::string_view name, std::string_view value) {
  key(name);
  write_as_utf8(out_, value);
}
void object_writer::string(std::string_view value) {
  write_as_utf8(out_, value);
}

void object_writer::flag(std::string_view name, bool value) {
  key(name);
  out_.Bool(value);
}
void object_writer::number(std::string_view name, std::uint64_t value) {
  key(name);
  out_.Uint64(value);
}
void object_writer::signed_number(std::string_view name, std::int64_t value) {
  key(name);
  out_.Int64(value);
}
void object_writer::empty_list(std::string_view name) {
  key(name);
  out_.StartArray();
  out_.EndArray();
}

json_object::json_object() {
  out_.raw().StartObject();
}

json_object& json_object::raw(std::string_view name, const std::string& json) {
  out_.key(name);
  out_.raw().RawValue(json.data(), json.size(), rapidjson::kObjectType);
  return *this;
}

std::string json_object::take() {
  out_.raw().EndObject();
  return out_.take();
}

} // namespace holdfast::msg
