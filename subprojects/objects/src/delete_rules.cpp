#include "objects/delete_rules.hpp"

#include "objects/access/identity.hpp"
#include "objects/error_body.hpp"
#include "objects/object_records.hpp"
#include "objects/text/stored_json.hpp"
#include "util/http_status.hpp"

#include <algorithm>
#include <map>

namespace holdfast::api {
namespace {

bool lists(const json::value& object, std::string_view field, std::string_view name) {
  const auto* found = json::member(object, field);
  if (found && found->IsArray())
    for (const auto& item : found->GetArray())
      if (json::text(item) == name)
        return true;
  return false;
}

/// Takes the users out of their tenants. A tenant of a content pack stays as the pack has it.
void leave_tenants(transaction_draft& draft, const std::vector<std::string>& sorted_users) {
  std::map<std::string, json::document> changed;
  draft.scan("tenants", [&](std::string_view key, std::string_view text) {
    auto tenant = json::parse(text);
    auto* users = tenant && !json::flag_at(*tenant, "ReadOnly") ? json::member(*tenant, "Users") : nullptr;
    if (!users || !users->IsArray())
      return;
    const auto staying = std::remove_if(users->Begin(), users->End(), [&](const json::value& user) {
      return std::binary_search(sorted_users.begin(), sorted_users.end(), json::text(user));
    });
    if (staying == users->End())
      return;
    users->Erase(staying, users->End());
    changed.emplace(key, std::move(*tenant));
  });
  for (auto& [key, tenant] : changed)
    put_object(draft, *find_kind("tenants"), key, tenant, tenant.GetAllocator());
}

} // namespace

[[noreturn]] void in_use(const kind& desc, std::string_view key, std::vector<std::string> messages) {
  throw api_error({std::string(desc.name), std::string(key), "StillInUseError", std::move(messages),
                   http_status::conflict});
}

void refuse_used_role(const transaction_draft& draft, const kind& desc, std::string_view key,
                      const json::value&) {
  std::vector<std::string> messages;
  draft.scan("users", [&](std::string_view user, std::string_view text) {
    const auto doc = json::parse(text);
    if (doc && lists(*doc, "Roles", key))
      messages.push_back("In use by User " + std::string(user));
  });
  if (!messages.empty())
    in_use(desc, key, std::move(messages));
}

void refuse_used_tenant(const transaction_draft& draft, const kind& desc, std::string_view key,
                        const json::value& object) {
  const auto* users = json::member(object, "Users");
  if (!users || !users->IsArray() || users->Empty())
    return;
  std::string names;
  for (const auto& user : users->GetArray())
    if (draft.exists(users_prefix, json::text(user)))
      names += (names.empty() ? "" : " ") + std::string(json::text(user));
  if (!names.empty())
    in_use(desc, key, {"Constraining Users: [" + names + "]"});
}

void settle_users(transaction_draft& draft) {
  std::vector<std::string> gone;
  bool one_stays = false;
  draft.each_change([&](std::string_view prefix, std::string_view key, bool present) {
    if (prefix == users_prefix && present)
      one_stays = true;
    else if (prefix == users_prefix)
      gone.emplace_back(key);
  });
  if (gone.empty())
    return;
  for (const auto& key : gone)
    draft.remove(passwords_prefix, key);
  leave_tenants(draft, gone);
  draft.base().scan(users_prefix, "", [&](std::string_view key, const msg::object_ref&) {
    if (one_stays || !draft.exists(users_prefix, key))
      return !one_stays;
    // Two that are deleted at once must not each rely on the other.
    draft.expect_presence(users_prefix, key);
    one_stays = true;
    return false;
  });
  if (!one_stays)
    in_use(*find_kind(users_prefix), gone.front(),
           {"The last user cannot be deleted: a node without users starts with the default password"});
}

} // namespace holdfast::api
