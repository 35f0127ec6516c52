// Turns changes of keys into transactions. Refusals are thrown as api_error. Pure, except that sealing uses random bytes.
#pragma once

#include "objects/keys/key_value.hpp"
#include "objects/transaction_draft.hpp"

#include <map>

namespace holdfast::api {

struct key_change {
  std::optional<std::string> value; ///< raw bytes; none: delete
  std::uint64_t ttl_ms = 0;
  bool sealed = false;
};

struct key_transaction {
  std::map<std::string, std::uint64_t> conditions; ///< revision by key; 0: the key must not exist
  std::map<std::string, key_change> changes;
  std::string replace_prefix; ///< keys below it that are not in `changes` are deleted
  std::string request;        ///< see stored_key_value
  msg::lock_origin origin;    ///< stored with the keys of locks
};

/// The body of POST kv. Unknown fields are refused, because a misspelt condition would protect nothing.
[[nodiscard]] key_transaction parse_key_transaction(std::string_view body);
/// In milliseconds.
[[nodiscard]] std::uint64_t parse_key_lifetime(std::string_view key, std::string_view text);

[[nodiscard]] msg::transaction plan_key_transaction(const msg::view_ptr& view, const identity& who,
                                                    const key_transaction& wanted);
[[nodiscard]] msg::transaction plan_revocation(const msg::view_ptr& view, const std::string& key);

/// Deletes an existing key with its index records, and leaves a tombstone.
void remove_key(transaction_draft& draft, std::string_view key);

} // namespace holdfast::api
