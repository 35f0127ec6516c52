// What the audit trail records of transactions, requests and the daemon's own events: names, and never values. Pure.
#pragma once

#include "store/object_view.hpp"
#include "store/transaction.hpp"

#include <array>
#include <string_view>

namespace holdfast::audit {

/// Each has its own limits, so that a flood in one displaces nothing in another. The most important comes first.
enum class category : std::uint8_t { security, grants, tokens, failures, writes };
inline constexpr std::array<std::string_view, 5> category_names{"security", "grants", "tokens", "failures",
                                                                "writes"};

enum class outcome : std::uint8_t { done, not_done, unknown };

struct change {
  category group = category::writes;
  std::string_view action; ///< a literal
  std::string object{};    ///< KIND/NAME; empty if only the request names it
  std::string fields{};    ///< the names of those that change, for accounts
  std::string roles{};     ///< the names of those that a user gains
  std::string roles_revoked{};
};

/// One line for each of `changes`. Empty fields are left out.
struct entry {
  std::string principal{};
  std::string client{}; ///< ip:port
  std::string request{};
  std::vector<change> changes{};
  outcome result = outcome::unknown;
  unsigned status = 0;     ///< HTTP
  std::uint64_t index = 0; ///< of the log entry
  std::string via{};       ///< the member at which the request entered
};

/// Leaves out derived records such as indexes, and category::writes unless `all`.
[[nodiscard]] std::vector<change> changes_of(const msg::transaction& tx, bool all);
/// Sets `fields` and the roles in the changes of `tx`.
void name_fields(std::vector<change>& changes, const msg::transaction& tx, const msg::object_view& before);
/// Whether objects of this kind grant permissions.
[[nodiscard]] bool is_account_kind(std::string_view kind);
/// For a request that no transaction describes: a command, a token or a failure. `path` is below /api/v3/.
/// Sets only `changes`, which may be empty, `result` and `status`.
[[nodiscard]] entry entry_of_request(std::string_view method, std::string_view path, unsigned status,
                                     bool authenticated);
/// The object of a command below /api/v3/ that concerns one member, or else empty. `own` is the name of this node.
[[nodiscard]] std::string member_of_command(std::string_view path, std::string_view own);
/// For a line of the daemon's log. Membership and trust also change without a request, or after it has ended.
[[nodiscard]] entry entry_of_event(std::string_view line);
/// Less than 4 KiB, which a pipe takes in one piece.
[[nodiscard]] std::string line_of(const entry& from, const change& what);

} // namespace holdfast::audit
