// What the first active puts into an empty store, as one transaction: the replicated secrets and the default
// user (contract §1.1). Pure but for random bytes and one password hash (blocking, CPU): worker thread.
#pragma once

#include "objects/access/password_hash.hpp"
#include "store/object_view.hpp"
#include "store/transaction.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace holdfast::api {

/// Of api::default_user.

/// Nothing when the store has secrets and users. A conflict means that another node filled the store: look
/// again. The default user is made with `password`; without one it is not made, and nobody can log in.
[[nodiscard]] std::optional<msg::transaction> plan_bootstrap(const msg::object_view& view,
                                                             const std::optional<std::string>& password);

/// True while the default user still has the default password. Blocking, CPU.
[[nodiscard]] bool default_password_stands(const msg::object_view& view);

} // namespace holdfast::api
