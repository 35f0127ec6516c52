// Finds what is wrong with a cluster from the health of its members (system/consensus/health): facts come in, findings with a
// remedy each go out. `doctor` judges the answers of all members; each member judges its own health and what that tells of the
// others. Pure; any thread.
// Requirements: C-23.
#pragma once

#include "findings/rules.hpp"
#include "store/member_health.hpp"
#include "store/pair_report.hpp"
#include "store/shared_settings.hpp"

#include <rapidjson/document.h>

#include <cstdint>
#include <string>
#include <vector>

namespace holdfast::findings {

/// One member as it was found.
struct examined_member {
  std::string id{};      ///< ConsensusID
  std::string name{};    ///< empty: not known
  std::string address{}; ///< API URL
  std::string error{};   ///< why there is no health; empty: there is
  msg::member_health health{};
  msg::pair_report standby{};
  std::int64_t skew_ms = 0;   ///< its clock minus the clock that it is compared with
  std::int64_t answer_ms = 0; ///< how long the call took
  bool observer = false;
  bool second_hand = false; ///< `health` has only what another member knows of it
  bool heard = false;       ///< it did not respond to the client, but another member hears it
  bool own_view = false;    ///< it is the member that examines
  msg::shared_settings settings{};
  /// Whether `error` says that its state differs. Callers that leave it unset have the text searched.
  std::optional<bool> diverged{};
  bool cut_off = false; ///< it runs, but on the smaller side of a partition
};

enum class severity : std::uint8_t { note, warning, error };
[[nodiscard]] std::string to_string(severity how);

struct finding {
  rule_ref rule;
  severity how = severity::note;
  std::string member; ///< ConsensusID; empty: the whole cluster
  std::string what;
  std::string remedy;
  std::vector<std::string> peers{}; ///< ConsensusIDs at the other ends of the links that it is about
  /// The finding that this one follows from, whose remedy it shares. Empty: it is a cause itself.
  std::string_view cause_rule{};
  std::string cause_member{};
};

/// Whether findings of that rule can explain others. They are shown first among those of the same severity.
[[nodiscard]] bool can_be_cause(std::string_view rule);

/// The part of the remedy of `member-away` that does not apply to a member that is known to run. Every release uses this text.
inline constexpr std::string_view removal_advice = "; if the member is permanently lost: holdfast system ha remove ";

/// Further parts of `member-away`, which a client needs if it reaches a member that the other members do not.
inline constexpr std::string_view no_margin = "; one more failure stops all writes";
inline constexpr std::string_view cut_off_text = "is running, but cut off from the other members";
inline constexpr std::string_view cut_off_remedy = "check the firewalls and routes between its host and the other members";

/// The worst first, each followed by its consequences, and one at most for each rule and member.
/// `now_s`: seconds since the Unix epoch.
[[nodiscard]] std::vector<finding> examine(const std::vector<examined_member>& members, std::uint64_t now_s);

/// The members as one of them sees them, itself first.
[[nodiscard]] std::vector<examined_member> seen_from(msg::member_health health, msg::pair_report standby);

/// To follow "cannot": "serve requests or serve files".
[[nodiscard]] std::string describe(msg::duty_set duties);
[[nodiscard]] std::string describe(const msg::fault_report& fault);

/// The name of a member, else its ConsensusID; empty for the whole cluster.
[[nodiscard]] std::string name_of(const std::vector<examined_member>& members, const std::string& id);

/// One row a member for the report: role, lag in entries, bytes and seconds, certificate days, disk latency, skew.
[[nodiscard]] rapidjson::Document member_rows(const std::vector<examined_member>& members,
                                              std::uint64_t now_s);

} // namespace holdfast::findings
