#include "actors/runtime/inspection/actor_state.hpp"

#include <map>

namespace holdfast::runtime {

std::string_view purpose_of(std::string_view actor) {
  static const std::map<std::string_view, std::string_view> purposes{
      {"api", "Serves the API port and its event streams."},
      {"boot", "Serves files and rendered templates to booting machines."},
      {"checkup", "Checks this host's disk, network link and services."},
      {"cluster", "Runs the commands that change members and settings."},
      {"consensus", "Replicates the log, by Raft or from a pair's active node."},
      {"etcd", "Serves the calls, leases and watches of etcd clients."},
      {"health", "Derives findings, and keeps 30 minutes of measurements."},
      {"links", "Keeps the connections to the other members."},
      {"log_writer", "Writes and syncs the log and its snapshots."},
      {"node", "Starts, supervises and repairs the other actors."},
      {"peer", "Sends Raft messages and snapshots to one member."},
      {"replay", "Applies committed entries to the store, and responds to writes."},
      {"rotation", "Renews the cluster's certificate authorities and its token."},
      {"standby", "Streams the log to standbys and backups, and keeps a pair's roles."},
      {"transfer", "Receives uploads, and copies file content between members."},
      {"vip", "Holds the virtual IP while this member has the lease."},
  };
  const auto found = purposes.find(actor.substr(0, actor.find(':')));
  return found == purposes.end() ? std::string_view() : found->second;
}

} // namespace holdfast::runtime
