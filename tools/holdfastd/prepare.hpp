// What a start settles before any thread exists: the base root is ours, who this node is, what it runs with.
#pragma once

#include "actors/api/system/crash_routes.hpp"
#include "actors/standby/roles/role_plan.hpp"
#include "net/tls/signature.hpp"
#include "net/tls/tls_context.hpp"
#include "nodefiles/host_facts.hpp"
#include "nodefiles/instance_lock.hpp"
#include "nodefiles/join_file.hpp"
#include "store/ha_state.hpp"
#include "tools/holdfastd/base_root.hpp"
#include "tools/holdfastd/settings.hpp"
#include "util/fatal.hpp"

#include <chrono>
#include <optional>

namespace holdfast::daemon {

struct prepared {
  base_layout layout;
  cluster::instance_lock lock; ///< held as long as this lives
  msg::ha_state state;
  std::string raft_id; ///< what consensus calls this node; the ConsensusID unless it was enrolled again
  std::uint64_t incarnation = 1;
  std::uint64_t starts = 0; ///< with this one (start_count.hpp)
  bool copied = false;      ///< a member on a copy of its base root, which has not won its vote back yet
  std::optional<cluster::join_intent> join;   ///< a join that goes on
  std::optional<net::private_key> member_key; ///< set by a start that is not refused (member_key.hpp)
  standby::start_role pair; ///< this node's role in a synchronous pair; raft/standby.json says it too
  std::string former_url;   ///< see pair_start.hpp
  cluster::host_facts host;
  net::pem_pair certificate;
  std::optional<std::string> first_password; ///< of the first user; none: its file cannot be read any more
  std::string password_header;               ///< util::header_line() of that file
  std::optional<net::public_key> issuer;     ///< of entitlements, see actors/cluster/entitlement.hpp
  api::crash_reports crashes;                ///< of earlier runs
  std::string node_id;                       ///< --drp-id, else as in nodefiles/node_id.hpp
  std::chrono::steady_clock::time_point drained_until{};
};

/// Fills `out`, or says why this start is refused. Blocking; main thread. Throws net::tls_error.
[[nodiscard]] std::optional<msg::fatal_report> prepare(const settings& settings, prepared& out);

} // namespace holdfast::daemon
