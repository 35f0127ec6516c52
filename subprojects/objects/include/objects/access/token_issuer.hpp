// Signs tokens for users and agents. The caller has checked that the issuer may obtain them. Pure; any thread.
#pragma once

#include "objects/access/identity.hpp"

namespace holdfast::api {

struct token_terms {
  msg::log_time issued;
  std::int64_t lifetime_s = 0;
  restriction limits{};
  std::vector<std::string> grants{};
};

/// False for the owner token and the cluster token: a removed node may still have the secrets with which its
/// former cluster signs tokens.
[[nodiscard]] bool can_obtain_tokens(const identity& issuer);

/// The token is revoked with the secret of its holder or of its issuer. Throws api_error 503 while this member
/// lacks the signing secrets.
[[nodiscard]] std::string sign_token(const msg::object_view& view, const identity& issuer,
                                     const user_record& holder, token_terms terms);

} // namespace holdfast::api
