#include "objects/access/grants.hpp"

#include "objects/access/identity.hpp"
#include "objects/model/model.hpp"
#include "util/json_value.hpp"

#include <algorithm>
#include <set>

namespace holdfast::api {
namespace {

using lack_or_none = std::optional<missing_right>;
using name_set = std::set<std::string, std::less<>>;

json::document parsed(std::optional<std::string_view> text) {
  if (text)
    if (auto doc = json::parse(*text); doc && doc->IsObject())
      return std::move(*doc);
  return json::document(rapidjson::kObjectType);
}

name_set list_of(const json::value& object, std::string_view field) {
  name_set out;
  if (const auto* list = json::member(object, field); list != nullptr && list->IsArray()) {
    for (const auto& one : list->GetArray())
      out.emplace(json::text(one));
  }
  return out;
}

/// The first of the wanted rights that `who` lacks.
lack_or_none lacks(const identity& who, const std::vector<claim>& wanted, const std::string& giver) {
  for (const auto& one : wanted) {
    for (const auto& scope : one.scopes) {
      for (const auto& action : one.actions) {
        for (const auto& specific : one.specifics) {
          if (!who.may(scope, action, specific))
            return missing_right{scope, action, specific, giver};
        }
      }
    }
  }
  return std::nullopt;
}

missing_right everything(const std::string& giver) {
  return {"*", "*", "*", giver};
}

/// Looks at the changes of one transaction for one asker.
class judge {
public:
  judge(const msg::object_view& before, const identity& asker, const msg::transaction& tx)
      : before_(before), asker_(asker), tx_(tx), tenant_(tenant_of(before, asker.name())) {}

  lack_or_none look(const msg::mutation& change) const {
    const auto& prefix = change.prefix;
    const auto giver = prefix + "/" + change.key;
    // A user who knows a signing secret can make any token.
    if (prefix == secrets_prefix)
      return everything(change.key);
    // A new password opens the account to its writer, who then has the rights of that user.
    if (prefix == passwords_prefix)
      return change.json ? others_rights(change.key, "the password of users/" + change.key) : lack_or_none();
    const auto stored = before_.get(prefix, change.key);
    auto was = parsed(stored ? std::optional(stored->json) : std::nullopt);
    auto is = parsed(change.json);
    if (prefix == "tenants")
      return tenant_change(was, is, giver);
    if (prefix == users_prefix)
      return new_roles(was, is, "Roles", giver, tenant_of(before_, change.key));
    const std::string_view field = prefix == "roles" ? "Claims" : "ExtraClaims";
    const auto& agents = installed_model().agents;
    const bool inherits = !stored && prefix == agents.owned_kind && agents.inherited_claims;
    const auto old = inherits ? agents.inherited_claims(before_, is) : claims_of(was, field);
    if (auto lack = new_claims(old, is, field, giver))
      return lack;
    return new_roles(was, is, "ExtraRoles", giver, {});
  }

private:
  /// The claims of a role as the transaction leaves it; nothing when there is no such role.
  std::optional<std::vector<claim>> claims_after(const std::string& role) const {
    if (role == superuser_role)
      return all_claims();
    for (const auto& change : tx_.mutations) {
      if (change.prefix != "roles" || change.key != role)
        continue;
      auto changed = parsed(change.json);
      return change.json ? std::optional(claims_of(changed, "Claims")) : std::nullopt;
    }
    return before_.get("roles", role) ? std::optional(role_claims(before_, role)) : std::nullopt;
  }

  /// `receivers` is the tenant of the users who get the roles. An asker with a tenant may give roles inside
  /// it alone.
  lack_or_none new_roles(const json::value& was, const json::value& is, std::string_view field,
                         const std::string& giver, const std::string& receivers) const {
    const auto old = list_of(was, field);
    for (const auto& role : list_of(is, field)) {
      if (old.contains(role))
        continue;
      const auto claims = claims_after(role);
      // A role that does not exist yet may give anything later.
      if (!claims || (!tenant_.empty() && receivers != tenant_))
        return everything(giver);
      if (auto lack = lacks(asker_, *claims, giver))
        return lack;
    }
    return std::nullopt;
  }

  lack_or_none new_claims(const std::vector<claim>& old, json::value& is, std::string_view field,
                          const std::string& giver) const {
    std::vector<claim> fresh;
    for (auto& one : claims_of(is, field)) {
      if (!contains_all(old, {one}))
        fresh.push_back(std::move(one));
    }
    // Claims hold in every tenant, so an asker who is bound to one cannot give any.
    if (!fresh.empty() && !tenant_.empty())
      return everything(giver);
    return lacks(asker_, fresh, giver);
  }

  /// A tenant limits where the rights of its users hold, so a change of it can widen them.
  lack_or_none tenant_change(const json::value& was, const json::value& is, const std::string& giver) const {
    const auto* old_members = json::member(was, "Members");
    const auto* new_members = json::member(is, "Members");
    const bool same_members =
        old_members != nullptr && new_members != nullptr && json::equal(*old_members, *new_members);
    auto users = list_of(was, "Users");
    // A user who leaves the tenant because he is deleted gains nothing.
    const auto staying = list_of(is, "Users");
    for (const auto& change : tx_.mutations)
      if (change.prefix == users_prefix && !change.json && !staying.contains(change.key))
        users.erase(change.key);
    if (same_members && users == staying)
      return std::nullopt;
    if (!tenant_.empty())
      return everything(giver);
    users.merge(list_of(is, "Users"));
    for (const auto& user : users) {
      if (auto lack = others_rights(user, giver))
        return lack;
    }
    return std::nullopt;
  }

  lack_or_none others_rights(const std::string& user, const std::string& giver) const {
    const auto record = read_user(before_, user);
    if (!record)
      return std::nullopt;
    if (!tenant_.empty() && tenant_of(before_, user) != tenant_)
      return everything(giver);
    for (const auto& role : record->roles) {
      if (auto lack = lacks(asker_, role_claims(before_, role), giver))
        return lack;
    }
    return std::nullopt;
  }

  const msg::object_view& before_;
  const identity& asker_;
  const msg::transaction& tx_;
  std::string tenant_; ///< of the asker; empty: none bounds him
};

} // namespace

bool gives_rights(std::string_view prefix) {
  return prefix == "users" || prefix == "roles" || prefix == "tenants" ||
         prefix == installed_model().claim_kind || prefix == installed_model().agents.owned_kind ||
         prefix == passwords_prefix || prefix == secrets_prefix;
}

lack_or_none overreach(const msg::object_view& before, const identity& asker, const msg::transaction& tx) {
  const auto may_give = [](const msg::mutation& change) {
    // Agents write jobs all the time, hardly ever with claims. A search in the text finds those that have
    // some.
    return gives_rights(change.prefix) &&
           (change.prefix != installed_model().agents.owned_kind ||
            (change.json && change.json->find("\"ExtraClaims\"") != std::string::npos));
  };
  if (asker.superuser() || std::none_of(tx.mutations.begin(), tx.mutations.end(), may_give))
    return std::nullopt;
  const judge judging(before, asker, tx);
  for (const auto& change : tx.mutations) {
    if (!may_give(change))
      continue;
    if (auto lack = judging.look(change))
      return lack;
  }
  return std::nullopt;
}

lack_or_none overreach(const msg::object_view& view, const identity& asker, std::string_view holder,
                       const std::vector<claim>& claims) {
  if (asker.superuser() || asker.name() == holder)
    return std::nullopt;
  const auto giver = "a token of " + std::string(holder);
  const auto tenant = tenant_of(view, asker.name());
  if (!tenant.empty() && tenant != tenant_of(view, holder))
    return everything(giver);
  return lacks(asker, claims, giver);
}

std::optional<error_body> refuse_overreach(const msg::object_view& before, const identity& asker,
                                           const msg::transaction& tx, std::string_view target) {
  const auto lack = overreach(before, asker, tx);
  return lack ? std::optional(overreach_refused(target, *lack)) : std::nullopt;
}

error_body overreach_refused(std::string_view target, const missing_right& lack) {
  auto out = claim_missing(target, lack.scope, lack.action, lack.specific);
  out.messages.push_back("This would grant that permission (" + lack.giver +
                         "), and users cannot grant permissions they do not have");
  return out;
}

} // namespace holdfast::api
