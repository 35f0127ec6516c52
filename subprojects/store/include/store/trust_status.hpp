// How the trust between members stands, for people. Holds no secret. Pure; any thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace holdfast::msg {

struct root_row {
  std::uint64_t number = 0;
  std::string fingerprint;           ///< SHA-256 of the certificate, hex
  std::int64_t made_s = 0;           ///< since the Unix epoch
  std::int64_t ends_s = 0;           ///< from then on it vouches for nobody, unless it is the last one
  bool signs = false;                ///< members' certificates are signed by it now
  std::vector<std::string> believed; ///< ConsensusIDs of the members that said they believe it
};

struct trust_status {
  std::vector<root_row> roots;     ///< as they are stored: the first one signs
  std::vector<std::string> behind; ///< ConsensusIDs of present members that do not know the newest root yet
  std::string trouble;             ///< why nothing was done; empty: no trouble
  bool done = false;               ///< what was asked for is complete
  /// Roots that this node made while it was active, by the cause in one word; since the actor began.
  std::map<std::string, std::uint64_t> rotations{};
  std::int64_t token_ends_s = 0; ///< when the cluster's token ends, since the Unix epoch; 0: there is none

  /// A newer root is on its way, and does not sign yet.
  [[nodiscard]] bool spreads() const;
};

/// What one member alone knows of it. Holds no secret.
struct member_trust_status {
  std::int64_t certificate_ends_s = 0;          ///< of the one that it shows other members; 0: it shows none
  std::uint64_t renewed = 0;                    ///< times that it was given newer roots by another member
  std::map<std::string, std::uint64_t> refused; ///< certificates that it did not believe, by reason
  std::map<std::string, std::int64_t>
      clocks_ahead; ///< ms that other members' clocks are ahead, by ConsensusID
};

/// [{"Number","Fingerprint","Made","Ends","Signs","BelievedBy"}], times as RFC 3339 in UTC.
[[nodiscard]] std::string to_json(const std::vector<root_row>& roots);
/// {"Root": number of the one that signs, "Phase": "steady" or "spreads", "Done", "Behind"}
[[nodiscard]] std::string to_json(const trust_status& status);

} // namespace holdfast::msg
