// raft/join.json: how far this node has come on its way into a cluster, so that a crash at any point leaves
// it either stand-alone with its old data or a member (ENR-11); and raft/member.json: who it is in the
// cluster it is in.
//
//   raft/join.json    {"Phase","BackupDir","ClusterID","RaftID","OldRaftID","Incarnation","JoinUrl",
//                      "Fingerprint","KeepsLog","TokenHash","Members":[{"RaftID","ConsensusID","ConsensusAddr","ApiUrl","Starts",
//                      "PublicKey"}],"Before":{ha-state},"State":{ha-state}}
//     prepared   nothing was touched: a start drops the file
//     moving     the old log is on its way to BackupDir: a start takes back what is there
//     waiting    empty disk, asked to be a learner: a start goes on waiting; "no such member" takes back
//   With KeepsLog nothing is moved: the standby of a pair has the cluster's log already, and only its raft id changes.
//   raft/member.json  {"ConsensusID","RaftID","Incarnation"}; missing: the raft id is the ConsensusID
//
// Both 0600, written whole (state_file.hpp). Holds keys of roots: never logged. Blocking.
#pragma once

#include "nodefiles/state_file.hpp"
#include "store/ha_state.hpp"

#include <rapidjson/document.h>

#include <cstdint>
#include <ctime>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::cluster {

enum class join_phase : std::uint8_t { prepared, moving, waiting };

struct join_member {
  std::string raft_id;
  std::string consensus_addr;
  std::string api_url;
  std::uint64_t starts = 0;   ///< of that member, as far as it told (msg::member_record::starts)
  std::string consensus_id{}; ///< by which people know it; empty: not known
  std::string public_key{};   ///< msg::member_record::public_key; empty: not known

  static void fields(auto& self, auto&& map) {
    map("RaftID", self.raft_id, "ConsensusID", self.consensus_id, "ConsensusAddr", self.consensus_addr,
        "ApiUrl", self.api_url, "Starts", self.starts, "PublicKey", self.public_key);
  }
};

struct join_intent {
  join_phase phase = join_phase::prepared;
  std::string backup_dir; ///< below the base root
  std::string cluster_id;
  std::string raft_id;
  std::string old_raft_id; ///< of the life that was moved to the backup
  std::uint64_t incarnation = 1;
  std::string join_url;
  std::string fingerprint; ///< of the active's API certificate
  bool keeps_log = false;  ///< this node's log is a beginning of the cluster's (SYN-18)
  std::vector<join_member> members;
  msg::ha_state before;     ///< to go back to
  msg::ha_state state;      ///< to go on with
  std::string token_hash{}; ///< of the join token's secret, which may ask for the progress
};

struct member_identity {
  std::string consensus_id;
  std::string raft_id;
  std::uint64_t incarnation = 1;
};

[[nodiscard]] std::string to_json(const std::vector<join_member>& members);
[[nodiscard]] join_member parse_join_member(const rapidjson::Value& object);
[[nodiscard]] std::string to_json(const join_intent& intent);
[[nodiscard]] std::optional<join_intent> parse_join_intent(const std::string& text);

/// Each takes the base root. An error is what failed and why.
[[nodiscard]] io_error save_join_intent(wal::file_system& files, const std::string& root,
                                        const join_intent& intent);
[[nodiscard]] std::optional<join_intent> load_join_intent(wal::file_system& files, const std::string& root,
                                                          io_error& error);
[[nodiscard]] io_error drop_join_intent(wal::file_system& files, const std::string& root);
[[nodiscard]] io_error save_member_identity(wal::file_system& files, const std::string& root,
                                            const member_identity& who);
[[nodiscard]] std::optional<member_identity> load_member_identity(wal::file_system& files,
                                                                  const std::string& root);

/// A folder below the base root that no earlier enrolment has used, also when two fall into one second or the
/// clock went back: what stands in a used one would be taken for moved already.
[[nodiscard]] std::string new_backup_dir(const std::string& root, const std::string& wal, std::time_t now);
/// Moves the log (its folder is `wal`, see log_backup.hpp) and the consensus metadata into `backup`, which is
/// below the root. Repeating it after a crash goes on where it stopped.
[[nodiscard]] io_error move_to_backup(const std::string& root, const std::string& wal,
                                      const std::string& backup);
/// The reverse: whatever was made since is thrown away, what was moved comes back.
[[nodiscard]] io_error restore_backup(const std::string& root, const std::string& wal,
                                      const std::string& backup);

} // namespace holdfast::cluster
