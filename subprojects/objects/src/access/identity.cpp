#include "objects/access/identity.hpp"

#include "crypto/digest.hpp"
#include "objects/access/grants.hpp"
#include "objects/model/model.hpp"
#include "objects/model/reference_rows.hpp"
#include "objects/text/stored_json.hpp"
#include "store/cluster_records.hpp"
#include "store/derived/outline.hpp"
#include "store/param_secret.hpp"
#include "store/salts.hpp"
#include "util/json_text.hpp"

#include <algorithm>

namespace holdfast::api {

namespace {

/// A stored object as a tree. What replay applied parses, so a failure means that there is none.
msg::result<json::document> load(const msg::object_view& view, std::string_view prefix,
                                 std::string_view key) {
  return json::parse_stored(view.get(prefix, key));
}

std::string read_value(const msg::object_view& view, std::string_view prefix, std::string_view key,
                       std::string_view field) {
  const auto doc = load(view, prefix, key);
  return doc ? std::string(json::text_at(*doc, field)) : std::string();
}

} // namespace

std::optional<user_record> read_user(const msg::object_view& view, std::string_view name) {
  user_record out;
  out.object = view.get(users_prefix, name);
  const auto doc = json::parse_stored(out.object);
  if (!doc || !doc->IsObject())
    return std::nullopt;
  out.name = name;
  out.secret = msg::salted(view, msg::token_salts_prefix, "users/" + out.name, json::string_at(*doc, "Secret"));
  if (const auto* roles = json::member(*doc, "Roles"); roles != nullptr && roles->IsArray()) {
    for (const auto& role : roles->GetArray())
      out.roles.emplace_back(json::text(role));
  }
  return out;
}

std::optional<user_record> read_agent(const msg::object_view& view, std::string_view uuid) {
  user_record out;
  // Its tokens have no secret of their own, and end with the system's grantor secret.
  if (const auto& agents = installed_model().agents; !uuid.empty() && uuid == agents.unregistered_key)
    return user_record{agents.name_prefix + std::string(uuid), std::string(uuid), {}, nullptr};
  out.object = view.get(installed_model().agents.kind, uuid);
  const auto secret = json::parse(out.object ? msg::field_text(*out.object, "Secret") : "");
  if (!secret || !secret->IsString())
    return std::nullopt;
  out.name = std::string(installed_model().agents.name_prefix) + std::string(uuid);
  out.secret = msg::salted(view, msg::token_salts_prefix, out.name, std::string(json::text(*secret)));
  return json::text(*secret).empty() ? std::nullopt : std::optional(std::move(out));
}

std::optional<user_record> read_cluster_holder(const msg::object_view& view) {
  const auto object = view.get(msg::cluster_secrets_prefix, msg::token_key);
  msg::token_record token;
  if (!object || !msg::parse_record(object->json, token) || token.holder.empty())
    return std::nullopt;
  user_record out;
  out.name = net::cluster_holder;
  out.secret = token.holder;
  return out;
}

std::string read_password_hash(const msg::object_view& view, std::string_view name) {
  return read_value(view, passwords_prefix, name, "Hash");
}

std::string password_json(std::string_view hash) {
  return msg::json_object().text("Hash", hash).take();
}

std::vector<claim> claims_of(json::value& object, std::string_view field) {
  std::vector<claim> out;
  auto* claims = json::member_folded(object, field);
  if (claims == nullptr || !claims->IsArray())
    return out;
  for (auto& one : claims->GetArray()) {
    const auto part = [&](std::string_view name) {
      const auto* value = json::member_folded(one, name);
      return value == nullptr ? std::string_view() : json::text(*value);
    };
    out.push_back(make_claim(part("scope"), part("action"), part("specific")));
  }
  return out;
}

std::string tenant_of(const msg::object_view& view, std::string_view user) {
  for (const auto& key : referring_keys(view, users_prefix, user, "tenants")) {
    const auto doc = load(view, "tenants", key);
    const auto* users = doc ? json::member(*doc, "Users") : nullptr;
    const auto* listed = doc ? json::member(*doc, "Members") : nullptr;
    if (users == nullptr || !users->IsArray() || listed == nullptr || !listed->IsObject())
      continue;
    const auto list = users->GetArray();
    if (std::any_of(list.begin(), list.end(),
                    [&](const json::value& one) { return json::text(one) == user; }))
      return key; // a user is in one tenant at most
  }
  return {};
}

std::vector<claim> role_claims(const msg::object_view& view, std::string_view role) {
  if (role == superuser_role)
    return all_claims();
  auto doc = load(view, "roles", role);
  return doc ? claims_of(*doc, "Claims") : std::vector<claim>();
}

user_identity::user_identity(const msg::object_view& view, const user_record& user, restriction limits,
                             std::vector<std::string> grants)
    : name_(user.name), limits_(std::move(limits)), grants_(std::move(grants)) {
  for (const auto& role : user.roles) {
    for (auto& one : role_claims(view, role))
      claims_.push_back(std::move(one));
  }
  if (!limits_.roles.empty()) {
    // Roles named by the token replace the user's, but only those that widen nothing.
    std::vector<claim> narrowed;
    for (const auto& role : limits_.roles) {
      auto wanted = role_claims(view, role);
      if (contains_all(claims_, wanted))
        narrowed.insert(narrowed.end(), std::make_move_iterator(wanted.begin()),
                        std::make_move_iterator(wanted.end()));
    }
    claims_ = std::move(narrowed);
  }
  narrow();
  read_tenant(view);
  superuser_ = tenant_.empty() && contains(claims_, "*", "*", "*") &&
               (!limit_claim_ || contains(*limit_claim_, "*", "*", "*"));
}

user_identity::user_identity(std::string name, std::vector<claim> claims, restriction limits,
                             std::vector<std::string> grants)
    : name_(std::move(name)), claims_(std::move(claims)), limits_(std::move(limits)),
      grants_(std::move(grants)) {
  narrow();
  superuser_ = contains(claims_, "*", "*", "*") && (!limit_claim_ || contains(*limit_claim_, "*", "*", "*"));
}

void user_identity::narrow() {
  if (limits_.scope.empty() && limits_.action.empty() && limits_.specific.empty())
    return;
  const auto all_if_empty = [](const std::string& text) { return text.empty() ? std::string("*") : text; };
  limit_claim_ =
      make_claim(all_if_empty(limits_.scope), all_if_empty(limits_.action), all_if_empty(limits_.specific));
}

void user_identity::read_tenant(const msg::object_view& view) {
  const auto key = tenant_of(view, name_);
  if (key.empty())
    return;
  const auto doc = load(view, "tenants", key);
  if (!doc)
    return;
  for (const auto& member : json::member(*doc, "Members")->GetObject()) {
    members made;
    made.prefix = json::text(member.name);
    if (member.value.IsArray()) {
      for (const auto& one : member.value.GetArray())
        made.keys.emplace(json::text(one));
    }
    tenant_.push_back(std::move(made));
  }
}

bool user_identity::may(std::string_view scope, std::string_view action, std::string_view specific) const {
  if (limit_claim_ && !contains(*limit_claim_, scope, action, specific))
    return false;
  if (superuser_)
    return true;
  // Everybody may see themselves, get a token (no wider than the one they ask with) and change their
  // password; a token with fewer roles may not, since the password gives them all.
  if (scope == users_prefix && specific == name_ &&
      (action == "get" || action == "token" || (action == "password" && limits_.roles.empty())))
    return true;
  return contains(claims_, scope, action, specific);
}

bool user_identity::may_in_part(std::string_view scope, std::string_view action,
                                std::string_view specific) const {
  if (limit_claim_ && !contains_part(*limit_claim_, scope, action, specific))
    return false;
  return superuser_ || (!specific.empty() && may(scope, action, specific)) ||
         std::any_of(claims_.begin(), claims_.end(),
                     [&](const claim& one) { return contains_part(one, scope, action, specific); });
}

bool user_identity::hidden(std::string_view prefix, std::string_view key) const {
  for (const auto& one : tenant_) {
    if (one.prefix == prefix)
      return one.keys.find(key) == one.keys.end();
  }
  return false;
}

bool user_identity::hides_some(std::string_view prefix) const {
  return std::ranges::find(tenant_, prefix, &members::prefix) != tenant_.end();
}

const std::set<std::string, std::less<>>* user_identity::tenant_keys(std::string_view prefix) const {
  const auto found = std::ranges::find(tenant_, prefix, &members::prefix);
  return found == tenant_.end() ? nullptr : &found->keys;
}

bool user_identity::has_same_permissions(const user_identity& other) const {
  const auto same = [](const claim& left, const claim& right) {
    return left.scopes == right.scopes && left.actions == right.actions && left.specifics == right.specifics;
  };
  return tenant_ == other.tenant_ && std::ranges::equal(claims_, other.claims_, same);
}

bool user_identity::is_account() const {
  return name_.starts_with(installed_model().agents.name_prefix) ? contains(claims_, "info", "get", "*")
                                                                 : std::ranges::count(grants_, etcd_login_grant) == 0;
}

std::size_t user_identity::names_held() const {
  const auto size_of = [](const claim& one) {
    return one.scopes.size() + one.actions.size() + one.specifics.size();
  };
  std::size_t count = limits_.roles.size() + (limit_claim_ ? size_of(*limit_claim_) : 0);
  for (const auto& one : claims_)
    count += size_of(one);
  for (const auto& one : tenant_)
    count += 1 + one.keys.size();
  return count;
}

std::optional<error_body> user_identity::overreach(const msg::object_view& before, const msg::transaction& tx,
                                                   std::string_view target) const {
  return refuse_overreach(before, *this, tx, target);
}

msg::result<identity_ptr> identity_of(const msg::object_view& view, const msg::system_secrets& secrets,
                                      const net::token_claims& claims) {
  constexpr const char* dead = "No valid key specified";
  const auto holder = [&view](const std::string& name) {
    if (name == net::cluster_holder)
      return read_cluster_holder(view);
    return name.starts_with(installed_model().agents.name_prefix)
               ? read_agent(view, std::string_view(name).substr(installed_model().agents.name_prefix.size()))
               : read_user(view, name);
  };
  const auto user = holder(claims.user);
  const auto grantor = claims.grantor == claims.user ? user : holder(claims.grantor);
  if (!user || !grantor)
    return msg::failure(dead);
  // Both references must match, so a token ends with the secret of either user.
  const bool good =
      net::same_secret(claims.user_ref, net::secret_reference(secrets, user->name, user->secret)) &&
      net::same_secret(claims.grantor_ref, net::grantor_reference(secrets, grantor->name, grantor->secret));
  if (!good)
    return msg::failure(dead);
  if (const auto hold = installed_model().agents.conditions_hold; hold && !hold(view, claims.grants))
    return msg::failure("The job that obtained this token has ended");
  restriction limits{claims.scope, claims.action, claims.specific, claims.roles};
  if (const auto& agents = installed_model().agents; claims.user.starts_with(agents.name_prefix)) {
    const auto key = std::string_view(claims.user).substr(agents.name_prefix.size());
    auto held = agents.granted_claims ? agents.granted_claims(view, key, claims.grants)
                                      : msg::result<std::vector<claim>>(agents.claims(key));
    if (!held)
      return msg::failure(held.error());
    return identity_ptr(
        std::make_shared<const user_identity>(user->name, std::move(*held), std::move(limits), claims.grants));
  }
  if (claims.user == net::cluster_holder)
    return identity_ptr(std::make_shared<const user_identity>(user->name, all_claims(), std::move(limits)));
  return identity_ptr(std::make_shared<const user_identity>(view, *user, std::move(limits), claims.grants));
}

std::string read_param_secret(const msg::object_view& view) {
  return read_value(view, secrets_prefix, msg::secure_param_secret, "Val");
}

} // namespace holdfast::api
