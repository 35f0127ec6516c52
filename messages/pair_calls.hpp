// Calls to the actor `standby`, and its replies. Anybody may send ask_epoch (actors/standby/roles/epoch_answer.hpp) and
// meet_standby (actors/standby/sink/contact_call.hpp); the API has authorized the others.
#pragma once

#include "messages/cluster_replies.hpp"
#include "store/standby_records.hpp"

namespace holdfast::msg {

struct epoch_claim {
  std::string node; ///< ConsensusID of whoever asks
  msg::epoch now;
  std::string api_url;
  std::string signature; ///< base64
  static void fields(auto& self, auto&& map) {
    map("Id", self.node, "Epoch", self.now.number, "Node", self.now.node, "ApiUrl", self.api_url, "Signature",
        self.signature);
  }
};
struct ask_epoch {
  static constexpr std::string_view name = "fence";
  std::string nonce{};
  epoch_claim asker{};       ///< not verified yet; without a node: there is none
  std::string fingerprint{}; ///< of this node's API certificate
  static void fields(auto& self, auto&& map) { map("Nonce", self.nonce, "Asker", self.asker); }
};

struct meet_standby {
  static constexpr std::string_view name = "contact";
  std::string node{};
  std::string ha_id{};
  std::string token{};
  std::string nonce{};
  std::string active_nonce{};
  std::string proof{};
  std::optional<standby_record> record{};
  std::optional<std::string> probe{};
  std::vector<std::string> proofs{};
  std::string fingerprint{}; ///< of the certificate that the caller saw
  static void fields(auto& self, auto&& map) {
    map("Node", self.node, "HaID", self.ha_id, "Token", self.token, "Nonce", self.nonce, "ActiveNonce",
        self.active_nonce, "Proof", self.proof, "Record", self.record, "Probe", self.probe, "Proofs",
        self.proofs);
  }
};

struct change_standby_role {
  static constexpr std::string_view name = "role";
  bool active = false;
  bool force = false;
  std::string principal{};
  bool dry_run = false; ///< of a demotion: only replies as it would
};

/// Asks the other nodes for the end of the active node's log. Unavailable if this node may be outdated.
struct confirm_position {
  static constexpr std::string_view name = "position";
};

using standby_call = std::variant<ask_epoch, meet_standby, change_standby_role, confirm_position>;

struct signed_epoch {
  std::uint64_t number = 0;
  std::string node{};
  std::string role{};
  std::uint64_t index = 0;
  std::string signature{};
  std::string fingerprint{};
  std::string fingerprint_signature{};
  static void fields(auto& self, auto&& map) {
    map("Epoch", self.number, "Node", self.node, "Role", self.role, "Index", self.index, "Signature",
        self.signature, "Fingerprint", self.fingerprint, "FingerprintSignature", self.fingerprint_signature);
  }
};

struct pair_greeting {
  std::string node{};
  std::string nonce{};
  std::string proof{};
  std::string history{}; ///< the stored fence_record
  static void fields(auto& self, auto&& map) {
    map("Node", self.node, "Nonce", self.nonce, "Proof", self.proof, "History", self.history);
  }
};

struct pair_welcome {
  std::string node{};
  node_settings state{};
  static void fields(auto& self, auto&& map) { map("Node", self.node, "State", self.state); }
};

struct signed_presence {
  std::string presence{}; ///< the exact bytes that the proofs cover
  std::vector<std::string> proofs{};
  static void fields(auto& self, auto&& map) { map("Presence", self.presence, "Proofs", self.proofs); }
};

struct changed_role {
  std::uint64_t epoch = 0;
  std::uint64_t index = 0;
  bool forced = false;
  std::vector<std::string> warnings{};
  static void fields(auto& self, auto&& map) {
    map("Epoch", self.epoch, "Index", self.index, "Forced", self.forced, "Warnings", self.warnings);
  }
};

struct log_position {
  std::uint64_t index = 0;
  bool alone = false;
  static void fields(auto& self, auto&& map) { map("Index", self.index, "Alone", self.alone); }
};

using standby_answer =
    call_result<signed_epoch, pair_greeting, pair_welcome, signed_presence, changed_role, log_position>;

} // namespace holdfast::msg
