// Users as the store holds them, and the identity of a request made from one: its roles' claims, the
// restriction its token carries, and what its tenant hides (contract §1.4). Pure; any thread.
//
// In the store: `users/<name>` is the object clients see; `_passwords/<name>` is {"Hash": scrypt text}, apart
// from the object so that no route can ever return it.
#pragma once

#include "crypto/api_token.hpp"
#include "objects/access/claims.hpp"
#include "objects/model/caller.hpp"
#include "objects/model/model.hpp"
#include "store/object_view.hpp"
#include "store/system_secrets.hpp"
#include "util/json_value.hpp"
#include "util/result.hpp"

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::api {

inline constexpr std::string_view users_prefix = "users";
inline constexpr std::string_view passwords_prefix = "_passwords";
inline constexpr std::string_view secrets_prefix = "_secrets";
inline constexpr std::string_view superuser_role = "superuser";
/// The user that an empty store gets, so that somebody can log in.
inline constexpr std::string_view default_user = "rocketskates";

/// The grant of a token that the etcd port has issued.
inline constexpr std::string_view etcd_login_grant = "etcd-login";

struct user_record {
  std::string name;
  std::string secret; ///< with its salt
  std::vector<std::string> roles;
  msg::object_ref object; ///< as stored
};

[[nodiscard]] std::optional<user_record> read_user(const msg::object_view& view, std::string_view name);
/// An agent as the holder of a token (contract §1.2). Nothing when there is no such agent or it has no secret.
[[nodiscard]] std::optional<user_record> read_agent(const msg::object_view& view, std::string_view uuid);
/// The members of the cluster as the holder of its token (TOK-01). Nothing while that has no secret.
[[nodiscard]] std::optional<user_record> read_cluster_holder(const msg::object_view& view);

/// The scrypt text; empty when the user has no password.
[[nodiscard]] std::string read_password_hash(const msg::object_view& view, std::string_view name);
[[nodiscard]] std::string password_json(std::string_view hash);

/// The claims in a field of a role, task or job.
[[nodiscard]] std::vector<claim> claims_of(json::value& object, std::string_view field);
/// The tenant of a user, who sees the objects of this tenant alone. Empty: he has none and sees all objects.
[[nodiscard]] std::string tenant_of(const msg::object_view& view, std::string_view user);
/// The claims of one role; `superuser` is built in and needs no object. Unknown roles grant nothing.
[[nodiscard]] std::vector<claim> role_claims(const msg::object_view& view, std::string_view role);

/// The restriction a token carries. Empty parts do not restrict.
struct restriction {
  std::string scope;
  std::string action;
  std::string specific;
  std::vector<std::string> roles;
  [[nodiscard]] bool none() const {
    return scope.empty() && action.empty() && specific.empty() && roles.empty();
  }
};

class user_identity final : public identity {
public:
  user_identity(const msg::object_view& view, const user_record& user, restriction limits,
                std::vector<std::string> grants = {});
  /// A machine or the members of the cluster, with exactly these claims.
  user_identity(std::string name, std::vector<claim> claims, restriction limits,
                std::vector<std::string> grants = {});

  [[nodiscard]] const std::string& name() const override { return name_; }
  [[nodiscard]] bool superuser() const override { return superuser_; }
  [[nodiscard]] bool may(std::string_view scope, std::string_view action,
                         std::string_view specific) const override;
  [[nodiscard]] bool may_in_part(std::string_view scope, std::string_view action,
                                 std::string_view specific) const override;
  [[nodiscard]] bool hidden(std::string_view prefix, std::string_view key) const override;
  [[nodiscard]] bool hides_some(std::string_view prefix) const override;
  [[nodiscard]] const std::set<std::string, std::less<>>* tenant_keys(std::string_view prefix) const override;
  [[nodiscard]] bool is_account() const override;
  [[nodiscard]] std::size_t names_held() const override;
  [[nodiscard]] std::optional<error_body> overreach(const msg::object_view& before,
                                                    const msg::transaction& tx,
                                                    std::string_view target) const override;

  /// For two identities of one credential, which therefore have the same name and limits.
  [[nodiscard]] bool has_same_permissions(const user_identity& other) const;

  [[nodiscard]] const restriction& limits() const { return limits_; }
  [[nodiscard]] const std::vector<claim>& claims() const { return claims_; }
  [[nodiscard]] const std::vector<std::string>& grants() const { return grants_; }

private:
  struct members {
    std::string prefix;
    std::set<std::string, std::less<>> keys;
    bool operator==(const members&) const = default;
  };
  void narrow();
  void read_tenant(const msg::object_view& view);

  std::string name_;
  std::vector<claim> claims_;
  restriction limits_;
  std::vector<std::string> grants_; ///< of its token
  std::optional<claim> limit_claim_;
  std::vector<members> tenant_;
  bool superuser_ = false;
};

/// The identity behind a token whose signature is good, or why it is refused: the user or the grantor is
/// gone, or one of the secrets it refers to has changed.
[[nodiscard]] msg::result<identity_ptr> identity_of(const msg::object_view& view,
                                                    const msg::system_secrets& secrets,
                                                    const net::token_claims& claims);

/// The secret of secure params; empty when there is none, or when this node cannot open the cluster's secrets.
[[nodiscard]] std::string read_param_secret(const msg::object_view& view);

} // namespace holdfast::api
