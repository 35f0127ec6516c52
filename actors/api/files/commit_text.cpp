#include "actors/api/files/commit_rules.hpp"
#include "actors/api/http/request_context.hpp"
#include "crypto/digest.hpp"
#include "objects/file_lists.hpp"
#include "store/file_path.hpp"
#include "util/base64.hpp"
#include "util/json_text.hpp"
#include "util/json_value.hpp"
#include "util/work_meter.hpp"

#include <utility>

namespace holdfast::api {

namespace {

[[noreturn]] void undecodable_commit(std::string_view why) {
  throw api_error(undecodable("POST", why));
}

void check_path(std::string_view prefix, std::string_view path) {
  auto defect = path.ends_with('/') ? msg::directory_defect(path) : msg::path_defect(path);
  if (defect.empty() && msg::store_prefix(prefix) == msg::providers_prefix &&
      path.find('/') != std::string_view::npos)
    defect = "a provider name must not contain a slash";
  if (!defect.empty())
    throw api_error({std::string(prefix),
                     shown_key(prefix, path),
                     "POST",
                     {"Invalid file path: " + defect},
                     http_status::unprocessable_content});
}

std::string text_member(const json::value& object, std::string_view name) {
  const auto* found = json::member(object, name);
  if (found != nullptr && !found->IsString())
    undecodable_commit(std::string(name) + " must be a string");
  return std::string(found != nullptr ? json::text(*found) : std::string_view());
}

const json::value* list_member(const json::value& object, std::string_view name) {
  const auto* found = json::member(object, name);
  if (found != nullptr && !found->IsArray())
    undecodable_commit(std::string(name) + " must be a list");
  return found;
}

named_content decode_name(const json::value& object, const file_commit& commit) {
  constexpr std::uint64_t cost_of_a_name = 50;
  msg::work_meter::spend(cost_of_a_name);
  named_content out;
  if (!object.IsObject())
    undecodable_commit("a name must be an object");
  out.path = text_member(object, "Path");
  check_path(commit.prefix, out.path);
  if (out.path.ends_with('/') || !commit.from.empty())
    return out;
  const auto id = msg::parse_blob_id(json::text_at(object, "Sha256"));
  const auto* size = json::member(object, "Size");
  if (!id || size == nullptr || !size->IsUint64())
    undecodable_commit("a name needs Sha256 and Size");
  out.content = {*id, size->GetUint64()};
  return out;
}

void decode_small_body(const json::value& object, file_commit& into) {
  const auto* found = json::member(object, "Body");
  if (found == nullptr)
    return;
  into.body = net::from_base64(json::text(*found));
  const bool fits = into.body && into.names.size() == 1 && !into.names.front().path.ends_with('/') &&
                    into.from.empty() && into.body->size() <= msg::small_body;
  if (!fits || into.names.front().content != msg::blob{{net::sha256(*into.body)}, into.body->size()})
    undecodable_commit("Body must be the base64 content of the single named file");
}

} // namespace

std::string encode_commit(const file_commit& commit) {
  msg::object_writer out;
  auto& raw = out.raw();
  raw.StartObject();
  out.text("Prefix", commit.prefix);
  out.key("Names");
  raw.StartArray();
  for (const auto& one : commit.names) {
    raw.StartObject();
    out.text("Path", one.path);
    if (!one.path.ends_with('/') && commit.from.empty()) {
      out.text("Sha256", to_string(one.content.id));
      out.number("Size", one.content.size);
    }
    raw.EndObject();
  }
  raw.EndArray();
  out.key("Holders");
  raw.StartArray();
  for (const auto& holder : commit.holders)
    raw.String(holder.data(), static_cast<rapidjson::SizeType>(holder.size()));
  raw.EndArray();
  for (const auto& [name, value] :
       {std::pair{"IfMatch", &commit.if_match}, std::pair{"IfNoneMatch", &commit.if_none_match},
        std::pair{"From", &commit.from}}) {
    if (!value->empty())
      out.text(name, *value);
  }
  if (commit.move)
    out.flag("Move", true);
  raw.EndObject();
  auto text = out.take();
  if (commit.body) // base64 needs no escapes, and the writer would look for them in each byte
    text.insert(text.size() - 1, ",\"Body\":\"" + net::to_base64(*commit.body) + '"');
  return text;
}

file_commit decode_commit(std::string_view text) {
  constexpr unsigned deepest = 4;
  const auto object = json::parse(text, {most_written, deepest});
  if (!object)
    undecodable_commit(object.error());
  if (!object->IsObject())
    undecodable_commit("a commit must be an object");
  file_commit out;
  out.prefix = text_member(*object, "Prefix");
  if (msg::store_prefix(out.prefix).empty())
    undecodable_commit("Prefix is not a type that has files");
  out.if_match = text_member(*object, "IfMatch");
  out.if_none_match = text_member(*object, "IfNoneMatch");
  out.from = text_member(*object, "From");
  out.move = json::flag_at(*object, "Move");
  if (!out.from.empty())
    check_path(out.prefix, out.from);
  const auto* names = list_member(*object, "Names");
  if (names == nullptr || names->Empty() || names->Size() > most_committed_names)
    undecodable_commit("Names must hold 1 to " + std::to_string(most_committed_names) + " names");
  for (const auto& one : names->GetArray())
    out.names.push_back(decode_name(one, out));
  const bool one_alone = out.names.size() == 1 && !out.names.front().path.ends_with('/');
  if (!one_alone && !out.from.empty())
    undecodable_commit("From requires exactly one name");
  if (out.move && out.from.empty())
    undecodable_commit("Move needs From");
  if (const auto* holders = list_member(*object, "Holders")) {
    for (const auto& one : holders->GetArray())
      out.holders.emplace_back(json::text(one));
  }
  decode_small_body(*object, out);
  return out;
}

} // namespace holdfast::api
