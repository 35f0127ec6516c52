// Which permissions the assignments of a machine ask for, and which of them a client can give. Pure; one thread.
#pragma once

#include "rebar/grants/job_grants.hpp"
#include "rebar/params/param_sources.hpp"

namespace holdfast::api {

class identity;

/// A profile or stage, and the profiles that it includes. `global` is left out unless it is named.
[[nodiscard]] std::vector<param_source> sources_through(const msg::object_view& view, std::string_view kind,
                                                        std::string_view name);
/// Also true for some plain values that look like secure ones.
[[nodiscard]] bool has_secure_value(const param_source& source);
[[nodiscard]] bool may_decrypt(const identity& who, const object_name& source);
[[nodiscard]] claim decryption_claim(const object_name& source);

class approver {
public:
  /// The arguments outlive this. A null `asker` is the server.
  approver(const msg::object_view& view, const identity* asker, const json::value& machine);

  /// The client's grant for one of the machine's assignments, which may be none.
  [[nodiscard]] assignment_grant grant(std::string_view entry);
  /// Whether a grant, of any client, gives all extra claims and secure values that the assignment can ask for now.
  [[nodiscard]] bool suffices(std::string_view entry, const assignment_grant& given);
  /// Whether to list the assignment as unapproved. An operator's task is not listed merely because its machine inherits
  /// a secure value, or every task would be at a site that keeps one in `global`.
  [[nodiscard]] bool needs_attention(std::string_view entry, const assignment_grant& given);
  /// Whether the task, or a template that it lists, names a secure param that the machine inherits and the grant lacks.
  /// Only rendering finds a name that is computed or in an included template.
  [[nodiscard]] bool lacks_named_secret(std::string_view task, const assignment_grant& given);
  /// What the client lacks to approve the assignment, for an error.
  [[nodiscard]] std::string missing_permission(std::string_view entry);

private:
  [[nodiscard]] bool can_approve(std::string_view entry) const;
  /// The client's permissions, as far as the assignments could use them.
  [[nodiscard]] std::vector<claim> held_claims();
  /// Of all stages that the machine will pass.
  [[nodiscard]] const std::vector<param_source>& all_sources();

  const msg::object_view& view_;
  const json::value& machine_;
  std::string name_;
  const identity* asker_; ///< null: has all permissions
  bool
      is_machine_; ///< and has no claims that make up for that; a user's grant holds only what the user may read anyway
  std::shared_ptr<const approval> approval_;
  std::optional<std::vector<param_source>> sources_;
};

} // namespace holdfast::api
