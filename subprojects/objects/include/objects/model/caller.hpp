// The authenticated client of a request, and its permissions. Pure; any thread.
#pragma once

#include "objects/error_body.hpp"
#include "store/object_view.hpp"
#include "store/transaction.hpp"

#include <memory>
#include <optional>
#include <set>

namespace holdfast::api {

/// The principal of requests with the token of this node's owner. No user can have this name.
inline constexpr std::string_view owner_name = "node/owner";

/// Who asks, after authentication. Immutable and shared between requests of the same credential.
class identity {
public:
  virtual ~identity() = default;
  [[nodiscard]] virtual const std::string& name() const = 0; ///< user name; the Principal of events
  [[nodiscard]] virtual bool superuser() const = 0;
  /// Contract §1.4 containment; specific "" asks for "any object of that scope" (`*`).
  [[nodiscard]] virtual bool may(std::string_view scope, std::string_view action,
                                 std::string_view specific) const = 0;
  /// True when may() holds for a part of the action: for `update`, when one field may be updated. specific ""
  /// asks about any object. This is a first check, before the exact right is known; may() must follow.
  [[nodiscard]] virtual bool may_in_part(std::string_view scope, std::string_view action,
                                         std::string_view specific) const = 0;
  /// Tenant filter of lists and gets: true when the object is hidden from this user (then 404).
  [[nodiscard]] virtual bool hidden(std::string_view prefix, std::string_view key) const = 0;
  /// False only when hidden() holds for no key of this prefix.
  [[nodiscard]] virtual bool hides_some(std::string_view /*prefix*/) const { return true; }
  /// The only keys of this prefix that are not hidden, for as long as the identity lives. Null: they are not listed.
  [[nodiscard]] virtual const std::set<std::string, std::less<>>*
  tenant_keys(std::string_view /*prefix*/) const {
    return nullptr;
  }
  /// False for a token with one purpose, which does not get the state of the cluster that every account may read.
  [[nodiscard]] virtual bool is_account() const { return true; }
  /// How many names its claims and its tenant hold: a measure of its memory.
  [[nodiscard]] virtual std::size_t names_held() const { return 0; }
  /// The refusal (403) of a transaction that would give a right which this identity does not have. Nothing
  /// when it may be written. `before` is the view that `tx` was made from, `target` the path that was asked
  /// for. Pure.
  [[nodiscard]] virtual std::optional<error_body>
  overreach(const msg::object_view& before, const msg::transaction& tx, std::string_view target) const = 0;
};
using identity_ptr = std::shared_ptr<const identity>;

} // namespace holdfast::api
