// The stored grants. An assignment is a task, stage or profile of a machine, written KIND/NAME. Its grant says who
// approved it, and which of that client's permissions the machine's jobs may use. Pure; any thread.
//
//   prefix    key             object
//   _grants   machines/UUID   {"Grants": [{"By", "Claims", "Assignments", "Limit", "Edit"}], "Unapproved": [...],
//                              "Profiles": {NAME: serial}, "Serial": n, "SelfReported": bool}
//   _grants   defaults        the same for what new machines get by the preferences, which "Defaults" names
//   _grants   tasks/NAME      a random text, renewed when a client that lacks the task's claims changes its scripts
//
// Earlier releases ignore these rows. An assignment that a record does not mention was made by one of them. From log
// format 6 on, "Unlisted" has the tasks that have no grant and need none.
#pragma once

#include "objects/access/claims.hpp"
#include "objects/transaction_draft.hpp"
#include "util/json_value.hpp"

#include <memory>
#include <set>

namespace holdfast::api {

inline constexpr std::string_view grants_prefix = "_grants";
/// The Meta key that shows which assignments lack a full grant. A patch that does nothing but remove it approves them.
inline constexpr std::string_view unapproved_key = "unapproved-assignments";

inline constexpr std::uint64_t unlisted_grants_format = 6;

using assignment_set = std::set<std::string, std::less<>>;

struct approval {
  std::string by;
  std::vector<claim> claims;
};

/// Why a task gets less than its approval holds, in ascending order.
enum class grant_limit : std::uint8_t {
  none,
  discovered, ///< the machine has it by default, and its creator could not have assigned it: no claims on others
  restarted, ///< the machine repeats it after a reboot within its workflow: secure values, but no extra claims
  repeated,  ///< any other repetition by a client that could not have assigned it: neither
};

struct assignment_grant {
  std::shared_ptr<const approval> approved{}; ///< null: there is no grant
  grant_limit limit = grant_limit::none;
  std::string edit{}; ///< last_foreign_edit() at the time of the approval
};

struct grant_record {
  std::map<std::string, assignment_grant, std::less<>> assignments;
  assignment_set unapproved; ///< those that need attention, as last listed in the machine's Meta
  /// A profile gets the next serial whenever it is assigned, and its tokens carry that. Earlier releases imply 0.
  std::map<std::string, std::uint64_t, std::less<>> profile_serials;
  std::uint64_t serial = 0;
  bool self_reported = false; ///< a machine wrote the HardwareAddrs
  std::string defaults;

  [[nodiscard]] assignment_grant grant_of(std::string_view entry) const;
  /// Adds those that it does not mention, as approved by an administrator unless they are `listed`.
  void add_earlier(const assignment_set& entries, const assignment_set& listed);
};

[[nodiscard]] std::string assignment(std::string_view kind, std::string_view name);
/// The kind and the name.
[[nodiscard]] std::pair<std::string_view, std::string_view> split_assignment(std::string_view entry);
[[nodiscard]] assignment_set assignments_of(const json::value& machine);
/// The value of unapproved_key, and its entries.
[[nodiscard]] std::string_view unapproved_list(const json::value& machine);
[[nodiscard]] assignment_set unapproved_of(const json::value& machine);

/// An empty record if there is none.
[[nodiscard]] grant_record read_grants(const msg::object_view& view, std::string_view key);
/// With those of earlier releases.
[[nodiscard]] grant_record machine_grants(const msg::object_view& view, const json::value& machine);
[[nodiscard]] std::string to_json(const grant_record& record);
void put_grants(transaction_draft& draft, std::string_view key, const grant_record& record);

/// Empty if there was none.
[[nodiscard]] std::string last_foreign_edit(const msg::object_view& view, std::string_view entry);

} // namespace holdfast::api
