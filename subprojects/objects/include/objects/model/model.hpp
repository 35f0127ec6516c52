// The data model that the API serves. The generic API knows users, roles, tenants and files; all other kinds of objects and
// their rules come from the model that the daemon installs at start-up. Immutable afterwards; any thread.
#pragma once

#include "store/derived/term_index.hpp"
#include "store/object_record.hpp"
#include "store/object_view.hpp"
#include "util/json_value.hpp"

#include <functional>
#include <span>
#include <vector>

namespace holdfast::api {

class identity;
class transaction_draft;
struct claim;
struct kind;
struct write_request;

/// Agents are objects that hold tokens. An agent is named KIND/KEY, which no user can be.
struct agent_model {
  std::string_view kind;
  std::string name_prefix;
  std::vector<claim> (*claims)(std::string_view key);
  /// Objects of this kind belong to the agent named in `owner_field`, and are hidden from other agents.
  std::string_view owned_kind;
  std::string_view owner_field;
  std::string_view foreign_label; ///< for errors
  /// The terms by which the store indexes an agent (objects/query/index_range.hpp).
  std::vector<std::string> (*terms)(const msg::object_record& agent) = nullptr;
  std::span<const std::string_view> indexed_fields{}; ///< each has a term with its name and exact value

  // A token may carry grants: names that change its claims. All four functions are set, or none.
  /// The claims of a token with these grants, or why it is no longer valid.
  msg::result<std::vector<claim>> (*granted_claims)(const msg::object_view& view, std::string_view key,
                                                    std::span<const std::string> grants) = nullptr;
  /// The grants of an ordinary token that `issuer` obtains.
  std::vector<std::string> (*default_grants)(const identity& issuer) = nullptr;
  /// The grants whose claims this update or removal changes.
  std::vector<std::string> (*changed_grants)(const msg::change& change) = nullptr;
  /// The ExtraClaims that a new owned object gets from the model instead of from its creator.
  std::vector<claim> (*inherited_claims)(const msg::object_view& view, const json::value& owned) = nullptr;
  /// The key in tokens of agents that have no object yet. No object can have it. Empty: there are no such tokens.
  std::string_view unregistered_key{};
  /// Grants for a token that `issuer` obtains for `holder`, which end it together with the issuer's permissions.
  std::vector<std::string> (*conditions)(const identity& issuer, std::string_view holder) = nullptr;
  bool (*conditions_hold)(const msg::object_view& view, std::span<const std::string> grants) = nullptr;
};

/// The meaning of the `Params` field, for kinds that have one.
struct param_model {
  bool (*is_defined)(const msg::object_view& view, std::string_view name);
  /// Throws api_error to refuse the change. Either map may be null.
  void (*check)(const transaction_draft& draft, const write_request& request, std::string_view key,
                const json::value* before, const json::value* after);
  /// Returns a function that decrypts the values of an object in place. `view` outlives it.
  std::function<void(json::value&, json::allocator&)> (*decryptor)(const kind& desc,
                                                                   const msg::object_view& view);
  std::string_view definitions; ///< the kind whose objects can mark a param as `Secure`
};

struct data_model {
  const std::vector<kind>& kinds; ///< sorted by name
  agent_model agents;
  param_model params;
  std::string_view claim_kind;  ///< its objects grant ExtraClaims, as those of agents.owned_kind may
  std::string_view pack_scope;  ///< the route and permission scope of content packs
  std::string_view pack_prefix; ///< where the store keeps them
  std::vector<std::string_view> counted_kinds; ///< `info` reports their sizes
  std::span<const std::string_view> features;
  std::uint64_t log_limit_bytes; ///< for the logs of all agents
  std::uint64_t (*log_bytes)(const msg::object_view& view);
  /// Checks that apply to every kind, ahead of kind_rules::defects.
  std::vector<std::string> (*defects)(const kind& desc, const json::value& object);
  /// The next transaction that adds missing built-in objects, if any.
  std::optional<msg::transaction> (*plan_builtins)(const msg::view_ptr& view);
  bool (*has_builtins)(const msg::object_view& view);
  std::vector<replay::term_indexer> indexers{}; ///< of other kinds than the agents
  /// Sees all objects that a request writes, once they are in the draft. Adds what follows from them, or throws api_error.
  void (*finish_write)(transaction_draft& draft, const write_request& request) = nullptr;
};

/// Before any thread uses the API. `model` lives as long as the process.
void install_model(const data_model& model);
/// Throws std::logic_error if none is installed.
[[nodiscard]] const data_model& installed_model();

} // namespace holdfast::api
