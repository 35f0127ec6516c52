#include "nodefiles/life_files.hpp"

#include "util/json_fields.hpp"

#include <wal/meta_pair.hpp>

#include <filesystem>

namespace holdfast::cluster {

namespace {

constexpr const char* removal_file_name = "removed.json";
constexpr const char* restored_file_name = "restored";
constexpr std::size_t longest_removal_file = 4096;

struct removal_record {
  std::string raft_id{};
  bool confirmed = false;
  std::string cluster_id{}; ///< a membership ID is unique only within its cluster
  static void fields(auto& self, auto&& map) {
    map("RaftID", self.raft_id, "Confirmed", self.confirmed, "ClusterID", self.cluster_id);
  }
};

std::string stored_cluster_id(const std::string& root) {
  const auto meta = wal::read_meta(wal::posix_file_system(), root + "/raft");
  return meta ? meta->cluster_id : std::string();
}

io_error delete_life_file(const std::string& directory, const char* name) {
  std::error_code error;
  if (!std::filesystem::exists(directory + "/" + name, error) && !error)
    return {};
  if (auto failed = remove_state_file(real_files(), directory + "/" + name); !failed.empty())
    return failed;
  return sync_state_directory(real_files(), directory);
}

} // namespace

std::string stored_raft_id(const std::string& root) {
  const auto meta = wal::read_meta(wal::posix_file_system(), root + "/raft");
  return meta ? meta->node_id : std::string();
}

removal_level load_removal(const std::string& root, const std::string& raft_id) {
  io_error error;
  const auto text =
      read_state_file(real_files(), root + "/raft/" + removal_file_name, longest_removal_file, error);
  if (!text)
    return error.empty() ? removal_level::none : removal_level::reported;
  const auto record = json::decode<removal_record>(*text).value_or(removal_record{});
  if (record.raft_id.empty())
    return removal_level::reported;
  const auto cluster_id = stored_cluster_id(root);
  if (record.raft_id != raft_id ||
      (!cluster_id.empty() && !record.cluster_id.empty() && record.cluster_id != cluster_id))
    return removal_level::none;
  return record.confirmed ? removal_level::confirmed : removal_level::reported;
}

io_error save_removal(const std::string& root, const std::string& raft_id, removal_level level) {
  if (level == removal_level::none)
    return delete_life_file(root + "/raft", removal_file_name);
  const removal_record record{raft_id, level == removal_level::confirmed, stored_cluster_id(root)};
  return write_atomically(real_files(), root + "/raft", removal_file_name, json::encode(record));
}

bool is_marked_restored(const std::string& root) {
  std::error_code ignored;
  return std::filesystem::exists(root + "/raft/" + restored_file_name, ignored);
}

io_error mark_restored(const std::string& root, bool restored) {
  return restored ? write_atomically(real_files(), root + "/raft", restored_file_name, "")
                  : delete_life_file(root + "/raft", restored_file_name);
}

} // namespace holdfast::cluster
