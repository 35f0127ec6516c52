#include "tools/chaos/cluster/json_edit.hpp"

namespace holdfast::chaos {

namespace {

json::document parse(std::string_view text) {
  auto parsed = json::parse(text, {.bytes = text.size()});
  return parsed ? std::move(*parsed) : json::document();
}

using json::compact;

std::string plain(const rapidjson::Value& value) {
  return value.IsString() ? std::string(value.GetString(), value.GetStringLength()) : compact(value);
}

} // namespace

std::string text_of(std::string_view json) {
  const auto doc = parse(json);
  return doc.IsString() ? plain(doc) : std::string();
}

std::optional<std::string> member_of(std::string_view json, const std::string& name) {
  const auto doc = parse(json);
  if (!doc.IsObject() || !doc.HasMember(name.c_str()))
    return std::nullopt;
  return plain(doc[name.c_str()]);
}

std::string with_members(std::string_view json, const std::map<std::string, std::string>& values) {
  auto doc = parse(json);
  if (!doc.IsObject())
    doc.SetObject();
  auto& memory = doc.GetAllocator();
  for (const auto& [name, text] : values) {
    json::set_member(doc, name, json::value(parse(text), memory), memory);
  }
  return compact(doc);
}

std::map<std::string, std::string> members_json(std::string_view from,
                                                const std::vector<std::string>& names) {
  std::map<std::string, std::string> out;
  const auto doc = parse(from);
  for (const auto& name : names) {
    if (doc.IsObject() && doc.HasMember(name.c_str()))
      out[name] = compact(doc[name.c_str()]);
  }
  return out;
}

std::map<std::string, std::string> named(std::string_view list, std::string_view prefix) {
  std::map<std::string, std::string> out;
  const auto doc = parse(list);
  if (!doc.IsArray())
    return out;
  for (const auto& one : doc.GetArray()) {
    auto name = json::string_at(one, "Name");
    if (!name.empty() && name.starts_with(prefix))
      out[std::move(name)] = one.HasMember("Description") ? plain(one["Description"]) : "";
  }
  return out;
}

std::vector<std::uint64_t> logged(std::string_view list, std::string_view prefix) {
  std::vector<std::uint64_t> out;
  const auto doc = parse(list);
  if (!doc.IsArray())
    return out;
  for (const auto& one : doc.GetArray()) {
    const auto* params = json::object_at(one, "Params");
    if (!params || !json::text_at(one, "Name").starts_with(prefix))
      continue;
    for (const auto& id : json::array_at(*params, "log")) {
      if (id.IsUint64())
        out.push_back(id.GetUint64());
    }
  }
  return out;
}

std::vector<std::string> column(std::string_view list, const std::string& name) {
  std::vector<std::string> out;
  const auto doc = parse(list);
  if (!doc.IsArray())
    return out;
  for (const auto& one : doc.GetArray())
    out.push_back(one.IsObject() && one.HasMember(name.c_str()) ? plain(one[name.c_str()]) : "");
  return out;
}

} // namespace holdfast::chaos
