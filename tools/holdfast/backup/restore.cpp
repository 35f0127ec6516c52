#include "tools/holdfast/backup/backup_work.hpp"

#include "actors/replay/log/base_payload.hpp"
#include "messages/cluster_records.hpp"
#include "messages/param_secret.hpp"
#include "net/random.hpp"
#include "tools/holdfast/backup/log_replay.hpp"
#include "tools/holdfast/backup/moment.hpp"

#include <raft/codec.hpp>
#include <wal/log.hpp>
#include <wal/meta_pair.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <ostream>
#include <system_error>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <unistd.h>

namespace holdfast::cli {

namespace {

namespace fs = std::filesystem;

constexpr std::size_t deletes_at_once = 10'000;
constexpr std::size_t copied_at_once = std::size_t{1} << 20;
constexpr char founded_here = 1; ///< of the host bytes of wal::meta (actors/replay/log/node_meta.hpp)

void require(const wal::status& done) {
  if (!done)
    throw failure{done.failure().what};
}

/// What would tie the node to its old cluster: members, tickets, roots, and the secrets that tokens are made with.
void forget_cluster(replay::object_store& store) {
  for (const auto prefix : {msg::cluster_prefix, msg::cluster_secrets_prefix}) {
    std::vector<std::string> keys;
    store.snapshot()->scan(prefix, {}, [&keys](std::string_view key, const msg::object_ref& object) {
      // The secret of secure params belongs to the data. It stays, unless the cluster's roots sealed it.
      if (key != msg::secure_param_secret || !object->json.starts_with("{\"Val\""))
        keys.emplace_back(key);
      return true;
    });
    for (std::size_t at = 0; at < keys.size(); at += deletes_at_once) {
      msg::transaction forget;
      forget.principal = "restore";
      forget.time = store.state().time;
      for (std::size_t i = at; i < std::min(keys.size(), at + deletes_at_once); ++i)
        forget.mutations.push_back({std::string(prefix), keys[i], std::nullopt});
      store.apply(store.applied_index() + 1, std::move(forget));
    }
  }
}

/// The state as a node finds it that has just cut its log.
replay::snapshot_ptr lone_state(const replayed_log& log) {
  replay::object_store store;
  store.load(log.state->state());
  forget_cluster(store);
  store.apply(store.applied_index() + 1, msg::activation{{}, store.state().active.epoch});
  store.apply(store.applied_index() + 1, msg::compact_mark{store.state().generation + 1});
  return store.snapshot();
}

/// base.<n> and an empty log.<n> after it.
void write_log(const std::string& root, const replay::store_state& state, std::uint64_t term,
               raft::node_id self) {
  auto& disk = wal::posix_file_system();
  const auto path = root + "/restored.base";
  auto file = disk.open(path, wal::open_mode::create);
  if (!file)
    throw failure{file.failure().what};
  wal::base_info info;
  info.gen = {state.generation};
  info.index = {state.applied_index};
  info.term = {term};
  wal::base_writer writer(std::move(*file), path, info);
  const auto members = raft::encode_config(raft::make_config({self}));
  require(replay::write_base(writer, members, state, [](std::size_t) { return true; }));
  require(writer.finish());

  auto log = wal::log::open(disk, root + "/wal", {}, {});
  auto reader = wal::base_reader::open(disk, path);
  if (!log || !reader)
    throw failure{log ? reader.failure().what : log.failure().what};
  auto receiver = log->instance->begin_install(info.gen, writer.info().file_bytes);
  if (!receiver)
    throw failure{receiver.failure().what};
  while (!(*receiver)->complete()) {
    const auto bytes = reader->read_raw((*receiver)->offset(), copied_at_once);
    if (!bytes)
      throw failure{bytes.failure().what};
    require((*receiver)->write((*receiver)->offset(), *bytes));
  }
  require(log->instance->commit_install(std::move(*receiver)));
  while (const auto more = log->instance->reclaim_step()) {
    if (!*more)
      break;
  }
  require(disk.unlink(path));
}

/// Written last: a node does not start on a log of others without it.
void write_identity(const std::string& root, const wal::synced_hint& end, const std::string& node) {
  wal::meta_pair pair(wal::posix_file_system(), root + "/raft");
  if (const auto loaded = pair.load(); !loaded)
    throw failure{loaded.failure().what};
  wal::meta meta;
  meta.cluster_id = net::random_uuid();
  meta.node_id = node;
  meta.term = end.term;
  meta.hint = end;
  meta.host = std::string(1, founded_here);
  require(pair.save(meta));
}

/// Content of the state, and a name that it has.
std::map<msg::blob_id, std::string> named_content(const msg::object_view& state) {
  std::map<msg::blob_id, std::string> out;
  for (const auto prefix : msg::naming_prefixes)
    state.scan(prefix, {}, [&](std::string_view key, const msg::object_ref& object) {
      if (msg::may_name_blobs(prefix, key))
        for (const auto& one : msg::blobs_named_by(prefix, object->json))
          out.emplace(one.id, std::string(prefix.substr(1)) + "/" + std::string(key));
      return true;
    });
  return out;
}

/// Into the place where the daemon keeps content. It checks each file's digest before it serves it.
void copy_content(const std::string& folder, const std::string& root, const msg::blob_id& id) {
  const auto name = msg::to_string(id);
  const auto to = fs::path(root) / "tftpboot" / ".holdfast" / "blobs" / name.substr(0, 2);
  fs::create_directories(to);
  fs::copy_file(content_path(folder, id), to / name);
  fs::permissions(to / name, fs::perms::owner_read | fs::perms::group_read | fs::perms::others_read);
}

void sync_disk_of(const std::string& root) {
  const int handle = ::open(root.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const bool done = handle >= 0 && ::syncfs(handle) == 0;
  if (handle >= 0)
    ::close(handle);
  if (!done)
    throw failure{root + " cannot be brought to the disk"};
}

void require_empty(const std::string& root) {
  if (root.empty())
    throw failure{"name the folder for the new node with --base-root"};
  if (fs::exists(root) && !(fs::is_directory(root) && fs::is_empty(root)))
    throw failure{root + " is not empty: nothing was changed. Name a folder that does not exist yet"};
}

void write_node(const restore_wish& wish, const replayed_log& log, const std::vector<msg::blob_id>& content) {
  fs::create_directories(wish.base_root);
  fs::permissions(wish.base_root, fs::perms::owner_all);
  const auto node = net::random_uuid();
  const auto self = raft::parse_node_id(node);
  if (!self)
    throw failure{"no identity could be made"};
  const auto state = lone_state(log);
  const auto term = std::max<std::uint64_t>(log.term, 1);
  write_log(wish.base_root, state->state(), term, *self);
  for (const auto& id : content)
    copy_content(wish.folder, wish.base_root, id);
  sync_disk_of(wish.base_root);
  write_identity(wish.base_root, {{state->applied_index()}, {term}}, node);
}

} // namespace

void restore_backup(const restore_wish& wish, std::ostream& out) {
  try {
    require_empty(wish.base_root);
    const auto log = replay_to(wish.folder, read_backup(wish.folder), wish.to);
    std::vector<msg::blob_id> content;
    std::vector<std::string> missing;
    for (const auto& [id, name] : named_content(*log.state)) {
      if (fs::exists(content_path(wish.folder, id)))
        content.push_back(id);
      else
        missing.push_back(name);
    }
    out << fmt::format("index {}, {}: {} objects, {} files\n", log.index, moment_text(log.time_ms),
                       log.state->state().objects, content.size());
    const auto hash = log.state->digest();
    out << fmt::format("state hash {:016x}{:016x}\n", hash.commands, hash.contents);
    for (const auto& name : missing)
      out << "the content of " << name << " is not in the backup\n";
    if (wish.dry_run) {
      out << "nothing was written\n";
      return;
    }
    write_node(wish, log, content);
    out << fmt::format(
        "{0} is a node that stands alone. Its users have their passwords, and no old token counts. Give the "
        "folder to the user that the daemon runs as, then: holdfastd --base-root {0}\n",
        wish.base_root);
  } catch (const fs::filesystem_error& error) {
    throw failure{error.what()};
  }
}

} // namespace holdfast::cli
