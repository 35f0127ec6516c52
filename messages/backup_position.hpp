// The response of GET system/backup/position: how far a current copy of the log must reach, and the secrets that a restore needs.
#pragma once

#include "store/api_ca.hpp"
#include "store/restore_origin.hpp"
#include "store/standby_records.hpp"
#include "util/json_fields.hpp"

#include <optional>
#include <string>

namespace holdfast::msg {

struct backup_position {
  bool confirmed = false; ///< `index` covers every write that was acknowledged before the request
  bool alone = false;     ///< the active node of a pair could not ask the others whether one was promoted
  std::uint64_t index = 0;
  std::uint64_t time_ms = 0;
  std::uint64_t dissolved = 0;        ///< index of the last `ha dissolve`
  std::optional<std::string> ha_id{}; ///< empty for a standalone node; nothing: not reported
  msg::epoch epoch{};
  std::string secrets{}; ///< JSON, which a backup stores as a file of keys/; empty: not reported
  std::optional<restore_origin> origin{};
  /// The node is about to found a cluster, and until then its log holds the API CA's key in clear text.
  bool awaits_cluster = false;

  static void fields(auto& self, auto&& map) {
    map("Confirmed", self.confirmed, "Alone", self.alone, "Index", self.index, "Time", self.time_ms);
    map("HaID", self.ha_id, "Epoch", self.epoch.number, "Node", self.epoch.node);
    map("Dissolved", self.dissolved, "Secrets", json::required(json::verbatim(self.secrets)));
    map("Origin", self.origin, "AwaitsCluster", json::if_set(self.awaits_cluster));
  }
};

/// What is encrypted for the recovery key.
struct backup_secrets {
  std::string param_secret;
  std::string cert;       ///< PEM of the installed API certificate; empty: there is none
  std::string key;        ///< PEM
  bool of_member = false; ///< that certificate was installed for one member, not for its cluster
  std::optional<api_ca_record> ca;

  static void fields(auto& self, auto&& map) {
    map("ParamSecret", self.param_secret, "Cert", json::if_set(self.cert), "Key", json::if_set(self.key));
    map("OfMember", json::if_set(self.of_member), "CA", self.ca);
  }
};

} // namespace holdfast::msg
