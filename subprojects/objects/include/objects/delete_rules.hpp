// What keeps an object from being deleted (contract §2, §5.1). Pure.
#pragma once

#include "objects/kinds.hpp"
#include "objects/transaction_draft.hpp"
#include "util/json_value.hpp"

#include <string_view>

namespace holdfast::api {

// kind_rules::check_delete of the kinds that others name: each throws the StillInUseError (409) of the
// contract when the object must stay.
void refuse_used_role(const transaction_draft& draft, const kind& desc, std::string_view key,
                      const json::value& object);
void refuse_used_tenant(const transaction_draft& draft, const kind& desc, std::string_view key,
                        const json::value& object);

/// Removes the passwords of users that the draft deletes, and their names from their tenants (API-10). Throws
/// StillInUseError when no user would be left.
/// Call it when all else is in the draft, because a content pack deletes users too.
void settle_users(transaction_draft& draft);

/// Throws the StillInUseError.
[[noreturn]] void in_use(const kind& desc, std::string_view key, std::vector<std::string> messages);

} // namespace holdfast::api
