#include "objects/access/token_issuer.hpp"

namespace holdfast::api {

bool can_obtain_tokens(const identity& issuer) {
  return issuer.name() != owner_name && issuer.name() != net::cluster_holder;
}

std::string sign_token(const msg::object_view& view, const identity& issuer, const user_record& holder,
                       token_terms terms) {
  const std::string_view name = issuer.name();
  const auto& agent_prefix = installed_model().agents.name_prefix;
  const auto grantor = name == holder.name              ? holder
                       : name.starts_with(agent_prefix) ? read_agent(view, name.substr(agent_prefix.size()))
                                                        : read_user(view, name);
  const auto secrets = msg::read_system_secrets(view);
  if (secrets.base_token.empty() || !grantor)
    throw api_error(unavailable("GET", "Not serving: no token secret yet"));
  net::token_claims claims;
  claims.user = holder.name;
  claims.grantor = grantor->name;
  claims.issued_s = terms.issued.ms / 1000;
  claims.expires_s = claims.issued_s + terms.lifetime_s;
  claims.user_ref = net::secret_reference(secrets, holder.name, holder.secret);
  claims.grantor_ref = net::grantor_reference(secrets, grantor->name, grantor->secret);
  claims.scope = std::move(terms.limits.scope);
  claims.action = std::move(terms.limits.action);
  claims.specific = std::move(terms.limits.specific);
  claims.roles = std::move(terms.limits.roles);
  claims.grants = std::move(terms.grants);
  if (const auto conditions = installed_model().agents.conditions)
    std::ranges::move(conditions(issuer, holder.name), std::back_inserter(claims.grants));
  return net::issue_token(secrets, claims);
}

} // namespace holdfast::api
