#include "util/json_value.hpp"

#include "util/json_reader.hpp"
#include "util/work_meter.hpp"

#include <rapidjson/prettywriter.h>
#include <rapidjson/reader.h>
#include <rapidjson/stringbuffer.h>
#include <rapidjson/writer.h>

#include <algorithm>
#include <cstring>
#include <memory>
#include <vector>

namespace holdfast::json {
namespace {

constexpr std::size_t most_compared = 40; ///< a search among more members is metered
constexpr std::size_t usual_text = 1024;  ///< room for the text of an ordinary object

/// As text(a) == b, but without the calls, because this runs for every member of every object.
bool named(const value& name, std::string_view wanted) {
  return name.GetStringLength() == wanted.size() &&
         std::memcmp(name.GetString(), wanted.data(), wanted.size()) == 0;
}

bool equal_numbers(const value& a, const value& b) {
  if (a.IsDouble() || b.IsDouble())
    return !(a.GetDouble() < b.GetDouble()) && !(b.GetDouble() < a.GetDouble());
  if (a.IsInt64() && b.IsInt64())
    return a.GetInt64() == b.GetInt64();
  return a.IsUint64() && b.IsUint64() && a.GetUint64() == b.GetUint64();
}

using member_list = std::vector<std::pair<std::string_view, const value*>>;

member_list sorted_members(const value& object) {
  member_list members;
  members.reserve(object.MemberCount());
  for (auto m = object.MemberBegin(); m != object.MemberEnd(); ++m)
    members.emplace_back(text(m->name), &m->value);
  std::sort(members.begin(), members.end(), [](const auto& x, const auto& y) { return x.first < y.first; });
  return members;
}

bool equal_objects(const value& a, const value& b) {
  if (a.MemberCount() != b.MemberCount())
    return false;
  msg::work_meter::spend(std::uint64_t{a.MemberCount()} * 8);
  const auto left = sorted_members(a);
  const auto right = sorted_members(b);
  return std::equal(left.begin(), left.end(), right.begin(), [](const auto& x, const auto& y) {
    return x.first == y.first && equal(*x.second, *y.second);
  });
}

char lower(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

bool same_folded(std::string_view a, std::string_view b) {
  return a.size() == b.size() &&
         std::equal(a.begin(), a.end(), b.begin(), [](char x, char y) { return lower(x) == lower(y); });
}

rapidjson::SizeType narrow(std::size_t n) {
  return static_cast<rapidjson::SizeType>(n);
}

} // namespace

void fit_pool(allocator& pool, std::string_view text) {
  constexpr std::size_t largest_chunk = std::size_t{64} << 10;
  constexpr std::size_t tree_bytes_per_byte = 4;
  if (pool.Capacity() != 0)
    return;
  // RapidJSON takes the chunk size only in the constructor, and a document constructs its own pool.
  std::destroy_at(&pool);
  std::construct_at(&pool, std::min(largest_chunk, usual_text + tree_bytes_per_byte * text.size()));
}

msg::result<document> parse(std::string_view text, const limits& bounds, allocator* memory,
                            std::optional<std::string>* repeated) {
  if (text.size() > bounds.bytes)
    return msg::failure("JSON is longer than " + std::to_string(bounds.bytes) + " bytes");
  constexpr std::size_t bytes_a_unit = 8; // one long string is a single event
  msg::work_meter::spend(text.size() / bytes_a_unit);
  static rapidjson::CrtAllocator heap; // has no state; without it each document allocates one
  document out(memory, usual_text, &heap);
  if (memory == nullptr)
    fit_pool(out.GetAllocator(), text);
  if (const auto error = msg::read_json(text, bounds.depth, out, repeated))
    return msg::failure(
        error->too_deep ? "JSON is nested deeper than " + std::to_string(bounds.depth) + " levels"
                        : "invalid JSON at offset " + std::to_string(error->offset) + ": " + error->cause);
  return out;
}

std::string compact(const value& v) {
  msg::work_meter::spend(); // the length is that of a text that was parsed before
  constexpr std::size_t kept_text = 16 * usual_text;
  thread_local rapidjson::StringBuffer buffer(nullptr, usual_text);
  thread_local rapidjson::Writer<rapidjson::StringBuffer> writer;
  buffer.Clear();
  writer.Reset(buffer);
  v.Accept(writer);
  std::string out(buffer.GetString(), buffer.GetSize());
  if (out.size() > kept_text) {
    buffer.Clear();
    buffer.ShrinkToFit();
  }
  return out;
}

std::string pretty(const value& v) {
  rapidjson::StringBuffer buffer;
  rapidjson::PrettyWriter<rapidjson::StringBuffer> writer(buffer);
  writer.SetIndent(' ', 2);
  v.Accept(writer);
  return {buffer.GetString(), buffer.GetSize()};
}

bool equal(const value& a, const value& b) {
  msg::work_meter::spend();
  if (a.IsNumber() && b.IsNumber())
    return equal_numbers(a, b);
  if (a.GetType() != b.GetType())
    return false;
  switch (a.GetType()) {
  case rapidjson::kStringType:
    return text(a) == text(b);
  case rapidjson::kArrayType:
    return a.Size() == b.Size() && std::equal(a.Begin(), a.End(), b.Begin(), equal);
  case rapidjson::kObjectType:
    return equal_objects(a, b);
  default:
    return true;
  }
}

value* member(value& object, std::string_view name) {
  if (!object.IsObject())
    return nullptr;
  if (const std::size_t size = object.MemberCount(); size > most_compared)
    msg::work_meter::spend(size / 4);
  for (auto m = object.MemberBegin(); m != object.MemberEnd(); ++m)
    if (named(m->name, name))
      return &m->value;
  return nullptr;
}

const value* member(const value& object, std::string_view name) {
  return member(const_cast<value&>(object), name);
}

value* member_folded(value& object, std::string_view name) {
  if (auto* exact = member(object, name); exact || !object.IsObject())
    return exact;
  msg::work_meter::spend(object.MemberCount() / 4);
  for (auto m = object.MemberBegin(); m != object.MemberEnd(); ++m)
    if (same_folded(text(m->name), name))
      return &m->value;
  return nullptr;
}

std::string_view text(const value& v) {
  return v.IsString() ? std::string_view(v.GetString(), v.GetStringLength()) : std::string_view();
}

std::string_view text_at(const value& object, std::string_view name) {
  const auto* found = member(object, name);
  return found ? text(*found) : std::string_view();
}

bool flag_at(const value& object, std::string_view name) {
  const auto* found = member(object, name);
  return found && found->IsTrue();
}

std::string string_at(const value& object, std::string_view name) {
  return std::string(text_at(object, name));
}

std::uint64_t number_at(const value& object, std::string_view name) {
  const auto* found = member(object, name);
  return found && found->IsUint64() ? found->GetUint64() : 0;
}

std::int64_t integer_at(const value& object, std::string_view name) {
  const auto* found = member(object, name);
  return found && found->IsInt64() ? found->GetInt64() : -1;
}

const value* object_at(const value& object, std::string_view name) {
  const auto* found = member(object, name);
  return found && found->IsObject() ? found : nullptr;
}

std::span<const value> array_at(const value& object, std::string_view name) {
  const auto* found = member(object, name);
  return found && found->IsArray() ? std::span(found->Begin(), found->Size()) : std::span<const value>();
}

value make_text(std::string_view s, allocator& memory) {
  return value(s.empty() ? "" : s.data(), narrow(s.size()), memory);
}

void set_member(value& object, std::string_view name, value&& v, allocator& memory) {
  if (auto* found = member(object, name))
    *found = v;
  else
    object.AddMember(make_text(name, memory), v, memory);
}

std::string quoted(std::string_view s) {
  rapidjson::StringBuffer buffer;
  rapidjson::Writer<rapidjson::StringBuffer> writer(buffer);
  writer.String(s.empty() ? "" : s.data(), narrow(s.size()));
  return {buffer.GetString(), buffer.GetSize()};
}

std::string_view kind_word(const value& v) {
  switch (v.GetType()) {
  case rapidjson::kNullType:
    return "null";
  case rapidjson::kFalseType:
  case rapidjson::kTrueType:
    return "bool";
  case rapidjson::kObjectType:
    return "object";
  case rapidjson::kArrayType:
    return "array";
  case rapidjson::kStringType:
    return "string";
  default:
    return "number";
  }
}

} // namespace holdfast::json
