// Password checks. `api` does them for all ports, so that they share one throttle.
#pragma once

#include "messages/outcome.hpp"

#include <caf/all.hpp>

namespace holdfast::msg {

/// Holds a secret: never logged.
struct login_request {
  std::string user;
  std::string password;
  std::string peer; ///< the client's IP address and port
};
using login_request_ptr = std::shared_ptr<const login_request>;

struct login_result {
  outcome status = outcome::unavailable; ///< or done, unauthenticated or throttled
  std::string advice{};                  ///< for the client; may be empty
};

} // namespace holdfast::msg

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::login_request_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::login_result)

namespace holdfast::msg {

using login_atom = caf::atom_constant<caf::atom("login")>;

using login_actor = caf::typed_actor<caf::replies_to<login_atom, login_request_ptr>::with<login_result>>;

} // namespace holdfast::msg
