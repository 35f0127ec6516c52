#include "tools/holdfastd/start/node_facts.hpp"

#include "nodefiles/drain_file.hpp"
#include "nodefiles/node_id.hpp"
#include "store/enrolment_state.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <fmt/format.h>

namespace holdfast::daemon {

namespace {

std::chrono::milliseconds remaining_drain(const prepared& with) {
  cluster::io_error error;
  const auto left = cluster::resume_drain(cluster::real_files(), with.layout.root, msg::wall_ms(), error);
  if (!error.empty())
    msg::log_line("drain_file")
        .with("reason", error)
        .with("advice", "repeat holdfast ha drain for this member, with --for 0 if it should not be drained")
        .warn();
  if (left.count() > 0)
    msg::log_line("drain_resumed")
        .with("seconds", std::chrono::ceil<std::chrono::seconds>(left).count())
        .info();
  return left;
}

} // namespace

std::optional<msg::fatal_report> load_node_facts(const settings& options, bool first_start, prepared& out) {
  const auto id = cluster::default_node_id(cluster::real_files(), out.layout.root, out.host,
                                           {.consensus_id = out.state.consensus_id,
                                            .first_start = first_start,
                                            .joined = !out.state.roots.empty(),
                                            .licensed = out.issuer.has_value()});
  if (!id && options.drp_id.empty())
    return msg::fatal_report{msg::exit_code::failed, id.error(),
                             "check the disk of the base root, or give this node its id with --drp-id"};
  out.node_id = options.drp_id.empty() ? *id : options.drp_id;
  if (out.issuer && msg::synchronous(out.state))
    msg::log_line("settings")
        .with("warning", "--entitlement-key has no effect on a pair: only a cluster needs an entitlement")
        .warn();
  if (const auto left = remaining_drain(out); left.count() > 0 && out.state.consensus_enabled)
    out.drained_until = std::chrono::steady_clock::now() + left;
  return std::nullopt;
}

std::string node_name(const settings& options, const cluster::host_facts& host) {
  return options.drp_id.empty() ? host.hostname : options.drp_id;
}

msg::shared_settings shared_settings_of(const settings& options, const prepared& with) {
  const auto seconds = [](std::chrono::seconds span) { return fmt::format("{}s", span.count()); };
  return {{{"--audit-writes", fmt::format("{}", options.audit_writes)},
           {"--boot-port", options.boot_port == 0 ? "unset" : std::to_string(options.boot_port)},
           {"--certificate-life", seconds(options.certificate_life)},
           {"--entitlement-key", with.issuer ? "set" : "unset"},
           {"--etcd-client-ca", options.etcd_client_ca.empty() ? "unset" : "set"},
           {"--etcd-history", seconds(options.etcd_history)},
           {"--etcd-port", options.etcd_port == 0 ? "unset" : std::to_string(options.etcd_port)},
           {"--etcd-quota", fmt::format("{}KiB", options.etcd_quota >> 10U)},
           {"--ha-sync", options.ha_sync_strict ? "strict" : "bounded"},
           {"--ha-sync-wait", fmt::format("{}ms", options.ha_sync_wait.count())},
           {"--no-ui", fmt::format("{}", options.no_ui)},
           {"--remote-default-password", fmt::format("{}", options.remote_default_password)},
           {"--root-life", seconds(options.root_life)},
           {"--root-rotation", seconds(options.root_rotation)},
           {"--tls-min-version", options.tls13_only ? "1.3" : "1.2"},
           {"--token-rotation", seconds(options.token_rotation)},
           {"--ui-origin", options.ui_origin.empty() ? "unset" : options.ui_origin}}};
}

} // namespace holdfast::daemon
