// Loads and keeps ha-state.json (HST-01..29): precedence, identity, the second copy, and repair.
//
// Two files in the base root hold the state. `ha-state.json` is the one of record. `raft/ha-state.copy` is
// written before it at every change:
//   line 1   "holdfast-ha-copy 1 <sha256 of line 3> <sha256 of the ha-state.json before this change, or ->"
//   line 2   empty
//   line 3   the state as in ha-state.json
// In a pair the copy is written once more afterwards, with both digests equal, to mark the change as complete.
// So a start can tell an update cut short (ha-state.json is the one before the copy: the copy is rolled
// forward) from a hand that edited the file (it is neither: HST-07). The ConsensusID is also kept by the
// consensus room in its own metadata, and comes in here as `known_identity`: a missing or damaged file never
// costs the identity. Blocking; called by main at start and by the node's own thread later.
#pragma once

#include "nodefiles/ha_options.hpp"
#include "nodefiles/host_facts.hpp"
#include "nodefiles/state_file.hpp"
#include "store/ha_state.hpp"

#include <functional>
#include <string>
#include <vector>

namespace holdfast::cluster {

/// What the consensus metadata says about who this node is.
struct known_identity {
  std::string consensus_id; ///< empty: the metadata does not exist yet
  bool clustered = false;   ///< the last known membership has other members
};

struct ha_state_load {
  enum class outcome : std::uint8_t {
    loaded,  ///< the file was valid and stands as it is
    created, ///< no file and no identity: a new one was made (HST-15)
    filled,  ///< the file was invalid: filled from flags and environment, identity kept (HST-04, HST-28)
    refused, ///< the node must not start; `refusal` says why and what to do
  };
  outcome how = outcome::refused;
  msg::ha_state state;
  std::vector<std::string> warnings; ///< one line each, to log
  std::string refusal;
  /// `Passive` is not what this node wrote last: somebody changed it while the daemon did not run (TRB-06).
  bool passive_edited = false;
  bool by_options = false;     ///< refused for what flags or environment ask for: no file is to be mended
  bool awaits_network = false; ///< refused only for an address or link that may still appear
  bool begins_pair = false;    ///< the options have just made a standalone node part of a pair
  std::string previous_api_url{};
};

class ha_state_store {
public:
  /// `files` is borrowed. `base_root` must exist; `<base_root>/raft` is used for the copy and must exist too.
  ha_state_store(wal::file_system& files, std::string base_root);

  /// Decides what this start runs with and writes it when it changed. Refreshes ApiUrl (HST-12).
  [[nodiscard]] ha_state_load load(const ha_options& from, const host_facts& host,
                                   const known_identity& known, const std::function<std::string()>& new_uuid);

  /// Writes a changed state, Valid true (HST-05, HST-24). After an error the files are as they were, or newer
  /// by this change: call it again with the state of that time.
  [[nodiscard]] io_error save(msg::ha_state state);

  /// The stored state, without writing anything. Nothing if it is missing, unreadable or needs repair.
  [[nodiscard]] std::optional<msg::ha_state> peek() const;

  struct repair_report {
    bool repaired = false;
    bool nothing_to_do = false; ///< the file is whole; neither: it was refused
    std::string text;           ///< for the operator
  };
  /// `holdfast ha repair-state`: rebuilds a missing or damaged ha-state.json from the copy, or, for a node
  /// that was never in a cluster, around the identity alone. Keeps the damaged bytes aside. Refuses when the
  /// copy names another identity than the metadata. Only while no daemon runs on this base root (take the
  /// instance lock).
  [[nodiscard]] repair_report repair(const known_identity& known);

  [[nodiscard]] const std::string& path() const { return path_; }

private:
  struct copy_content {
    msg::ha_state state;
    std::string state_digest;
    std::string previous_digest;
  };
  enum class rewrite : std::uint8_t { when_changed, always };
  [[nodiscard]] std::optional<copy_content> read_copy() const;
  [[nodiscard]] bool has_role_file() const;
  [[nodiscard]] ha_state_load load_valid(msg::ha_state state, std::string_view bytes, const ha_options& from,
                                         const host_facts& host, const known_identity& known, rewrite when);
  [[nodiscard]] ha_state_load fill(const msg::parsed_ha_state* legacy, const ha_options& from,
                                   const host_facts& host, const known_identity& known,
                                   const std::function<std::string()>& new_uuid);

  wal::file_system& files_;
  std::string root_;
  std::string path_;
};

/// HA half of the settings as a state, without identity (HST-04, -13): what an enrolment will need is filled
/// in beforehand, and the node stands alone until then; without a consensus address, HA means a synchronous pair.
/// Errors go to `refusal`.
[[nodiscard]] msg::ha_state state_from_settings(const ha_options& from, std::string& refusal,
                                                std::vector<std::string>& warnings);

/// CFG-07, -19, -20 and PRE-16 against this host. Empty when all holds, else the reason by name.
[[nodiscard]] std::string check_against_host(const msg::ha_state& state, const host_facts& host);

/// CFG-08, for settings that are new. Later the link may come late or have gone: then the node starts, votes
/// and serves, and cannot carry the address until the link is there (VIP-15).
[[nodiscard]] std::string check_interface(const msg::ha_state& state, const host_facts& host);

/// The addresses that no host could use. Enrolment, `ha address` and a first start apply this one rule.
[[nodiscard]] std::string check_addresses(const msg::ha_state& state, const host_facts& host);

/// Why the host lacks the ConsensusAddr. Empty if it has it, or none is set.
[[nodiscard]] std::string missing_address(const msg::ha_state& state, const host_facts& host);

} // namespace holdfast::cluster
