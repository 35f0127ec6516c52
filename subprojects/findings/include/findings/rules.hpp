// The rules that a finding can belong to. Their ids are the same in `doctor`, `status`, console, page, journal and metrics, and
// stay once released; docs/reference/findings.md explains each. Pure; any thread.
// Requirements: C-23.
#pragma once

#include <chrono>
#include <string_view>

namespace holdfast::findings {

/// A member tells of a finding once its condition has held for `begins`, and ends it once the condition has been gone for
/// `ends`. `doctor` looks once, and so tells what holds at that moment.
struct rule {
  std::string_view id;
  std::chrono::seconds begins{0};
  std::chrono::seconds ends{0};
};

inline constexpr std::chrono::seconds at_once{0};
inline constexpr std::chrono::seconds a_moment{1};
inline constexpr std::chrono::seconds an_election{
    3}; ///< what a fail-over or a start brings about is over by then
inline constexpr std::chrono::seconds a_while{10};

inline constexpr rule rule_table[] = {
    // The cluster.
    {"no-quorum", a_moment},
    {"no-active", an_election},
    {"no-spare", a_while},
    {"even-voters", a_while},
    {"nothing-known", an_election},
    {"member-away", a_moment},
    {"link-down", an_election},
    {"link-lossy", a_moment, an_election},
    {"role-moves-often"},
    {"shared-fault", a_moment},
    {"version-mixed"},
    {"gate-open"},
    {"upgrade-waits", an_election},
    {"backup-old"},
    {"backup-failed"},
    {"backup-missing"},
    {"backup-other-cluster"},
    {"no-recovery-key"},
    {"timing-mixed"},
    {"api-port-mixed"},
    {"settings-mixed"},
    {"name-shared"},
    {"default-password"},
    {"job-logs-full"},
    {"keys-full"},
    {"etcd-full"},
    {"object-invalid"},
    {"boot-blocked"},
    {"machine-waiting"},
    {"machines-trusted"},
    {"installer-loop"},
    {"installation-held"},
    {"agent-missing"},
    {"content-incomplete"},
    // A member.
    {"follower-behind", an_election, an_election},
    {"member-stalled", a_moment, an_election},
    {"member-unhealthy", a_moment},
    {"duties-lost"},
    {"daemon-crashed"},
    {"health-check-fails"},
    {"api-unreachable"},
    {"listener-failed"},
    {"error-persists", an_election},
    {"node-removed"},
    {"cluster-not-formed"},
    {"shared-secret-unusable"},
    {"peer-not-member"},
    {"second-cluster"},
    {"settings-differ"},
    {"member-joining", a_moment},
    {"member-recovering", a_moment},
    {"state-differs"},
    {"actor-stuck"},
    {"actor-suspended"},
    {"actor-failed"},
    {"actor-restarted"},
    {"mailbox-growing", at_once, an_election},
    {"restart-loop"},
    {"slow-disk", a_while, an_election},
    {"disk-full", at_once, an_election},
    {"space-low", at_once, a_moment},
    {"member-too-small", at_once, a_moment},
    {"old-backups"},
    {"loop-late", an_election, a_while},
    {"clock-skew", an_election, an_election},
    // The virtual address.
    {"address-unfit", an_election},
    {"address-script-missing"},
    {"address-not-held", an_election},
    {"address-conflict"},
    {"address-on-two"},
    {"address-history"},
    // Trust.
    {"trust-late", a_while},
    {"certificate-ends", a_while},
    {"member-distrusted"},
    {"stranger-refused"},
    // Files.
    {"file-root-fails"},
    {"file-missing", a_while},
    {"file-lost"},
    {"file-damaged"},
    {"files-full"},
    {"files-not-placed", a_moment},
    {"files-aside"},
    {"tree-shared"},
    {"tree-names-clash"},
    {"tree-strangers"},
    {"vote-waits", an_election},
    // A synchronous pair.
    {"standby-alone", an_election},
    {"standby-away", an_election},
    {"standby-behind", a_while},
    {"standby-no-active", an_election},
    {"standby-trouble", an_election},
    {"log-diverged"},
    // Services.
    {"service-fails"},
    {"service-config"},
    {"service-missing"},
    {"service-down", a_while},
    {"service-nowhere", a_moment},
    {"service-storage", a_while},
};

/// A row of the table, named by its id. An id that is not there does not compile.
class rule_ref {
public:
  consteval rule_ref(const char* id)
      : row_(find(id)) {} // NOLINT(google-explicit-constructor): a literal is the name

  [[nodiscard]] constexpr const rule* operator->() const { return row_; }

private:
  static consteval const rule* find(std::string_view id) {
    for (const auto& row : rule_table) {
      if (row.id == id)
        return &row;
    }
    throw "no such rule";
  }

  const rule* row_;
};

} // namespace holdfast::findings
