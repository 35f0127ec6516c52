#include "store/file_records.hpp"

#include "util/hex.hpp"
#include "util/json_text.hpp"

#include <algorithm>

namespace holdfast::msg {

namespace {

std::optional<blob> blob_in(const rapidjson::Value& object) {
  const auto id = parse_blob_id(text_at(object, "Sha256"));
  if (!id)
    return std::nullopt;
  return blob{*id, number_at(object, "Size")};
}

} // namespace

std::string to_string(const blob_id& id) {
  return to_hex(id.sha256);
}

std::optional<blob_id> parse_blob_id(std::string_view text) {
  blob_id out;
  const auto bytes = from_hex(text);
  if (!bytes || bytes->size() != out.sha256.size())
    return std::nullopt;
  std::transform(bytes->begin(), bytes->end(), out.sha256.begin(),
                 [](char c) { return static_cast<std::uint8_t>(c); });
  return out;
}

std::string to_json(const file_record& record) {
  return json_object()
      .number("Size", record.content.size)
      .text("Sha256", to_string(record.content.id))
      .number("Time", static_cast<std::uint64_t>(record.time.ms))
      .take();
}

std::optional<file_record> parse_file_record(std::string_view json) {
  rapidjson::Document object;
  if (!parse_object(json, object, own_text_depth))
    return std::nullopt;
  const auto content = blob_in(object);
  if (!content)
    return std::nullopt;
  return file_record{*content, log_time{static_cast<std::int64_t>(number_at(object, "Time"))}};
}

std::vector<blob> blobs_named_by(std::string_view prefix, std::string_view json) {
  std::vector<blob> out;
  rapidjson::Document object;
  if (!parse_object(json, object, own_text_depth)) // a piece of a job's log is a string
    return out;
  if (prefix != logged_jobs_prefix) {
    if (const auto one = blob_in(object))
      out.push_back(*one);
    return out;
  }
  const auto parts = object.FindMember("Parts");
  if (parts == object.MemberEnd() || !parts->value.IsArray())
    return out;
  for (const auto& part : parts->value.GetArray()) {
    if (const auto one = part.IsObject() ? blob_in(part) : std::nullopt)
      out.push_back(*one);
  }
  return out;
}

} // namespace holdfast::msg
