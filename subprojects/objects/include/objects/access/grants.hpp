// Nobody can give a right that he does not have. A user who writes roles, claims, tenants, passwords or the
// secrets that sign tokens, or who asks for the token of another user, must hold every right that this gives.
// Pure: any thread.
#pragma once

#include "objects/access/claims.hpp"
#include "objects/model/caller.hpp"
#include "store/object_view.hpp"
#include "store/transaction.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::api {

/// A right that the asker would give without having it.
struct missing_right {
  std::string scope;
  std::string action;
  std::string specific;
  std::string giver; ///< what would give it: "roles/packer", "a token of users/anna"
};

/// True when a change of an object with this prefix can give rights.
[[nodiscard]] bool gives_rights(std::string_view prefix);

/// The first right that `tx` gives and `asker` lacks. Nothing when `asker` may write `tx`. `before` is the
/// view that `tx` was made from. Rights that an object gave before do not count.
[[nodiscard]] std::optional<missing_right> overreach(const msg::object_view& before, const identity& asker,
                                                     const msg::transaction& tx);

/// The same for a token of `holder`, who has these claims. Every user may have a token of his own.
[[nodiscard]] std::optional<missing_right> overreach(const msg::object_view& view, const identity& asker,
                                                     std::string_view holder,
                                                     const std::vector<claim>& claims);

/// The refusal of a write for such a lack, or nothing; `target` is the path that was asked for.
[[nodiscard]] std::optional<error_body> refuse_overreach(const msg::object_view& before,
                                                         const identity& asker, const msg::transaction& tx,
                                                         std::string_view target);

/// The refusal of a request for such a lack.
[[nodiscard]] error_body overreach_refused(std::string_view target, const missing_right& lack);

} // namespace holdfast::api
