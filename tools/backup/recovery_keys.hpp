// The recovery key and keys/ of a backup folder. Blocking; throws failure.
//
// The key file is one line: "holdfast-recovery-key-1:" and 64 hex digits, the seed of an X25519 key pair. The server knows only
// the public key and encrypts its secrets for it (subprojects/crypto/include/crypto/sealed_value.hpp). Each change of them adds a file, which never expires:
//
//   keys/000001.json  {"Id","RecoveryKey","HasCertificate","CA","Sealed","Sha256"}
//
// "Sealed" holds {"ParamSecret","Cert","Key","OfMember","CA"}, and is absent while no recovery key is set. The outer "CA" is
// the fingerprint of the API CA, or "pending".
#pragma once

#include "store/api_ca.hpp"
#include "tools/backup/log_replay.hpp"

#include <string>
#include <vector>

namespace holdfast::cli {

/// Creates the file, readable by its owner only, unless it exists. Returns the public key.
[[nodiscard]] std::string make_recovery_key(const std::string& path);

/// Adds a file if the secrets have changed or the last file is unreadable. Returns the number of the newest file.
[[nodiscard]] std::uint64_t store_secrets(const std::string& folder, const backup_record& record,
                                          const std::string& json);
/// A line for each missing or corrupt file.
[[nodiscard]] std::vector<std::string> check_key_files(const std::string& folder,
                                                       const backup_record& record);

struct recovered_secrets {
  std::string param_secret; ///< empty: keep what the state has
  std::string certificate;  ///< PEM; empty: there is none
  std::string certificate_key;
  bool of_cluster = false; ///< it was installed for the whole cluster
  msg::api_ca_record ca{};
  bool ca_lost = false;
  bool encrypted = false; ///< the folder has, or should have, secrets for a recovery key
  std::string lost;       ///< what cannot be restored, for the operator; empty: nothing

  /// Leaves out what would let a node pass for the cluster.
  void drop_identity() {
    certificate = certificate_key = {};
    ca = {};
    ca_lost = false;
  }
};

/// `key_file` may be empty.
[[nodiscard]] recovered_secrets recover_secrets(const std::string& folder, const backup_record& record,
                                                const replay::state_snapshot& state,
                                                const std::string& key_file);

/// Throws unless the file `trusted` has an API CA that the backup's source has had.
void require_known_ca(const std::string& folder, const backup_record& record, const std::string& trusted);

/// Whether this is the state of a pair or cluster, whose log has its secrets encrypted.
[[nodiscard]] bool encrypts_secrets(const replay::state_snapshot& state);
/// For the backup of such a source, if replayed_log::has_clear_key is set for one of its runs.
[[nodiscard]] std::string clear_key_warning(const std::string& folder);

/// What a restore of that state would lose because no recovery key is set. Empty: nothing.
[[nodiscard]] std::string recovery_warning(const std::string& folder, const backup_record& record,
                                           const replay::state_snapshot& state);

} // namespace holdfast::cli
