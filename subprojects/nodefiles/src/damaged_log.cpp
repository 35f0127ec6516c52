#include "nodefiles/damaged_log.hpp"

#include "nodefiles/log_backup.hpp"
#include "util/json_text.hpp"
#include "util/paths.hpp"
#include "util/uuid.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <ctime>
#include <filesystem>

namespace holdfast::cluster {

namespace fs = std::filesystem;

namespace {

constexpr const char* seeds_name = "members.json";

} // namespace

io_error save_seeds(wal::file_system& files, const std::string& root,
                    const std::vector<join_member>& members) {
  return write_atomically(files, root + "/raft", seeds_name, to_json(members));
}

std::vector<join_member> load_seeds(wal::file_system& files, const std::string& root) {
  io_error error;
  const auto text = read_state_file(files, root + "/raft/" + seeds_name, std::size_t{1} << 16, error);
  std::vector<join_member> out;
  rapidjson::Document doc;
  if (!text || !msg::parse_value(*text, doc, msg::own_text_depth) || !doc.IsArray())
    return out;
  for (const auto& item : doc.GetArray()) {
    if (item.IsObject() && msg::is_uuid(msg::text_at(item, "RaftID")))
      out.push_back(parse_join_member(item));
  }
  return out;
}

io_error set_log_aside(const std::string& wal, std::string& kept_in) {
  std::error_code error;
  const auto parent = fs::path(wal).parent_path();
  if (!util::is_unused_directory(wal)) {
    const auto name = fmt::format("{}.damaged-{:%Y%m%dT%H%M%SZ}", wal, fmt::gmtime(std::time(nullptr)));
    kept_in = name;
    for (int number = 2; fs::exists(kept_in, error) || fs::exists(wal / fs::path(kept_in).filename(), error);
         ++number)
      kept_in = name + "-" + std::to_string(number);
    const bool linked = fs::is_symlink(wal, error);
    if (!linked)
      fs::rename(wal, kept_in, error);
    if (linked || error) { // also a mount point, or a parent that the daemon may not change
      kept_in = wal + "/" + fs::path(kept_in).filename().string();
      fs::create_directory(kept_in, error);
      return error ? kept_in + ": " + error.message() : move_files(wal, kept_in);
    }
  }
  const bool created = fs::create_directories(wal, error);
  if (error)
    return wal + ": " + error.message();
  return created ? sync_state_directory(real_files(), parent.string()) : io_error{};
}

} // namespace holdfast::cluster
