#include "rebar/content/user_data.hpp"

#include "etcd/keyspace.hpp"
#include "objects/access/identity.hpp"
#include "objects/kinds.hpp"
#include "objects/text/stored_json.hpp"
#include "rebar/content/content_layers.hpp"
#include "store/file_records.hpp"
#include "store/key_records.hpp"

#include <fmt/ranges.h>

#include <set>

namespace holdfast::api {

namespace {

bool is_initial_object(std::string_view prefix, std::string_view key, const msg::object_ref& stored) {
  if (prefix == users_prefix)
    return key == default_user;
  const auto object = json::parse_stored(stored);
  if (!object || prefix != "profiles" || key != "global")
    return object && json::text_at(*object, "Bundle") == "BasicStore";
  return std::ranges::all_of(std::array{"Params", "Meta"}, [&object](const char* field) {
    const auto* map = json::member(*object, field);
    return map == nullptr || !map->IsObject() || map->ObjectEmpty();
  });
}

} // namespace

std::string kinds_with_user_data(const msg::object_view& view) {
  std::set<std::string_view> found;
  for (const auto& desc : all_kinds()) {
    view.scan(desc.name, {}, [&](std::string_view key, const msg::object_ref& stored) {
      if (!is_initial_object(desc.name, key, stored))
        found.insert(desc.name);
      return !found.contains(desc.name);
    });
  }
  for (const auto prefix : {msg::files_prefix, msg::isos_prefix, msg::providers_prefix}) {
    if (view.count(prefix) > 0)
      found.insert(msg::public_name(prefix));
  }
  if (view.count(contents_prefix) > 1)
    found.insert("contents");
  if (view.count(msg::keys_prefix) > 0)
    found.insert("keys");
  if (const auto etcd_head = etcd::read_head(view); etcd_head.keys > 0 || etcd_head.leases > 0)
    found.insert("etcd keys");
  return fmt::format("{}", fmt::join(found, ", "));
}

} // namespace holdfast::api
