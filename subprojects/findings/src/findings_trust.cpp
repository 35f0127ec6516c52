#include "findings/findings_parts.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace holdfast::findings {

namespace {

constexpr std::uint64_t hour_s = day_s / 24;
constexpr std::uint64_t usual_root_life_s = 90 * day_s; ///< of members that do not tell (up to 0.1.0)

msg::certificate_dates dates_of(const examined_member& member) {
  return member.health.certificates.value_or(msg::certificate_dates{});
}

std::uint64_t seconds_of(std::int64_t reported) {
  return reported < 0 ? 0 : static_cast<std::uint64_t>(reported);
}

class trust_examination {
public:
  trust_examination(const std::vector<examined_member>& members, std::uint64_t now_s,
                    std::vector<finding>& out)
      : now_s_{now_s}, out_{out} {
    for (const auto& member : members) {
      if (!member.error.empty() || member.second_hand)
        continue;
      answering_.push_back(&member);
      if (newest_ == nullptr || dates_of(member).newest_root > dates_of(*newest_).newest_root)
        newest_ = &member;
    }
  }

  void run() {
    if (newest_ == nullptr)
      return;
    look_at_root();
    for (const auto* member : answering_)
      look_at_own_key(*member);
    for (const auto* member : answering_) {
      look_whether_behind(*member);
      look_at_certificates(*member);
      look_at_refused(*member);
    }
  }

private:
  void add(rule_ref rule, severity how, const std::string& member, std::string what, std::string remedy) {
    out_.push_back({rule, how, member, std::move(what), std::move(remedy)});
  }

  /// A working rotation replaces the newest root long before any of this.
  void look_at_root() {
    const auto made = dates_of(*newest_).newest_root_made;
    const auto ends = dates_of(*newest_).newest_root_ends;
    const auto rotation = seconds_of(dates_of(*newest_).root_rotation);
    if (ends == 0)
      return;
    const auto life = made != 0 && ends > made ? ends - made : usual_root_life_s;
    std::string remedy = "bring up an active node, which rotates the roots within seconds; if there is "
                         "one, check its clock and its log (trust_clock, trust_root_late)";
    if (std::ranges::any_of(answering_, [](const auto* one) { return dates_of(*one).newest_root_ends == 0; }))
      remedy += ". Members of version 0.1.0 do not rotate roots: upgrade them";
    if (ends <= now_s_)
      add("trust-late", severity::error, "", "the cluster's newest root CA has expired", remedy);
    else if (ends - now_s_ < life / 3)
      add("trust-late", severity::error, "",
          fmt::format("the cluster's newest root CA expires in {} days", (ends - now_s_) / day_s), remedy);
    else if (made != 0 && rotation != 0 && now_s_ > made + rotation + rotation / 3)
      add("trust-late", severity::warning, "",
          fmt::format("root CA rotation is overdue: the newest root is {} days old", (now_s_ - made) / day_s),
          remedy);
  }

  void look_at_own_key(const examined_member& member) {
    if (!member.health.key_unknown)
      return;
    told_.insert(member.id); // so it is no other that uses its name
    add("member-distrusted", severity::error, member.id,
        "its key does not match the registered key, so the other members refuse it",
        "its raft/member.key was lost, or comes from an old backup: re-enroll it, through another member "
        "(holdfast system ha enroll URL USER PASSWORD); it keeps its data");
  }

  /// New roots are taken within seconds.
  void look_whether_behind(const examined_member& member) {
    const auto own = dates_of(member).newest_root;
    const auto newest = dates_of(*newest_).newest_root;
    const auto since = dates_of(*newest_).newest_root_made;
    if (own != 0 && own < newest && now_s_ > since + hour_s)
      add("trust-late", severity::warning, member.id,
          fmt::format("has not adopted the cluster's newest root CA for {} hours: it has root {}, others "
                      "have root {}",
                      (now_s_ - since) / hour_s, own, newest),
          "check its log for ha_state_not_kept and trust_not_renewed, and check its disk and network");
  }

  void look_at_certificates(const examined_member& member) {
    const auto ends = dates_of(member).ends;
    const auto made = dates_of(member).made;
    const auto life = made != 0 && ends > made ? ends - made : day_s;
    if (ends != 0 && ends < now_s_ + life / 4)
      add("certificate-ends", ends < now_s_ ? severity::error : severity::warning, member.id,
          ends < now_s_ ? "its node certificate has expired"
                        : "its node certificate expires soon and was not renewed",
          "renewal is automatic while the daemon runs: check its clock, then restart the daemon");
    const auto api = member.health.api.value_or(msg::api_health{});
    look_at_expiry(member, "its API certificate", api.certificate_starts_s, api.certificate_ends_s,
                   "install another one: holdfast system certs set CERTFILE KEYFILE");
    look_at_expiry(
        member, "the certificate at its own address", api.node_certificate_starts_s,
        api.node_certificate_ends_s.value_or(0),
        "replace its server.crt and server.key, or the files of --tls-cert and --tls-key, and reload "
        "the daemon");
  }

  /// Sites usually renew after two thirds of the lifetime, so a working renewal never gets this far.
  void look_at_expiry(const examined_member& member, std::string_view which,
                      std::optional<std::int64_t> starts_s, std::int64_t ends_s, std::string remedy) {
    const auto starts = seconds_of(starts_s.value_or(0)); // members up to 0.4.0 do not report it
    const auto ends = seconds_of(ends_s);
    const auto notice = ends > starts ? std::min(30 * day_s, (ends - starts) / 4) : 0;
    if (ends == 0 || ends >= now_s_ + notice)
      return;
    if (ends < now_s_)
      return add("certificate-ends", severity::error, member.id, fmt::format("{} has expired", which),
                 std::move(remedy));
    const auto left = ends - now_s_;
    const bool in_days = left >= 2 * day_s;
    add("certificate-ends", severity::warning, member.id,
        fmt::format("{} expires in {} {}", which, left / (in_days ? day_s : hour_s),
                    in_days ? "days" : "hours"),
        std::move(remedy));
  }

  /// Several members may have refused the same one.
  void look_at_refused(const examined_member& by) {
    for (const auto& row : by.health.refused) {
      const auto& used = row.consensus_id;
      const auto& why = row.why;
      if (!told_.insert(used.empty() ? why : used).second)
        continue;
      if (used.empty())
        add("stranger-refused", severity::warning, "",
            "a node that is not a member presented a certificate of this cluster: " + why,
            "most likely a removed node is still running: stop it. Otherwise a cluster key is compromised: "
            "holdfast system ha rotate --now");
      else
        add("member-distrusted", severity::error, used,
            "a node with a different key claims to be this member: " + why,
            "if its host was reinstalled or restored, re-enroll it (holdfast system ha enroll URL USER "
            "PASSWORD). Otherwise a cluster key is compromised: holdfast system ha rotate --now, and ha "
            "remove --hostile for a compromised member");
    }
  }

  std::vector<const examined_member*> answering_;
  const examined_member* newest_ = nullptr; ///< the one that knows the newest root
  std::uint64_t now_s_;
  std::vector<finding>& out_;
  std::set<std::string> told_;
};

} // namespace

void examine_trust(const std::vector<examined_member>& members, std::uint64_t now_s,
                   std::vector<finding>& out) {
  trust_examination{members, now_s, out}.run();
}

} // namespace holdfast::findings
