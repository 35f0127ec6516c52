#include "tools/backup/backup_work.hpp"

#include "crypto/random.hpp"
#include "net/tls/api_ca.hpp"
#include "store/backup_jobs.hpp"
#include "store/backup_record.hpp"
#include "store/base_payload.hpp"
#include "store/certificate_names.hpp"
#include "store/cluster_records.hpp"
#include "store/key_records.hpp"
#include "store/param_secret.hpp"
#include "store/system_secrets.hpp"
#include "tools/backup/backup_archive.hpp"
#include "tools/backup/backup_index.hpp"
#include "tools/backup/content_file.hpp"
#include "tools/backup/content_index.hpp"
#include "tools/backup/log_replay.hpp"
#include "tools/backup/moment.hpp"
#include "tools/backup/recovery_keys.hpp"
#include "tools/backup/restore_point.hpp"
#include "tools/client/documents/printable.hpp"
#include "tools/client/progress_bar.hpp"
#include "tools/backup/pending_installations.hpp"
#include "nodefiles/life_files.hpp"
#include "util/paths.hpp"
#include "util/shell_word.hpp"
#include "util/wall_clock.hpp"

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
#include <random>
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

void forget_objects(replay::object_store& store, std::string_view prefix, const std::vector<std::string>& keys) {
  for (std::size_t at = 0; at < keys.size(); at += deletes_at_once) {
    msg::transaction forget;
    forget.principal = "restore";
    forget.time = store.state().time;
    for (std::size_t i = at; i < std::min(keys.size(), at + deletes_at_once); ++i)
      forget.mutations.push_back({std::string(prefix), keys[i], std::nullopt});
    store.apply(store.applied_index() + 1, std::move(forget));
  }
}

/// A backup lacks their content.
void forget_unpacked_isos(replay::object_store& store) {
  for (const auto prefix : {msg::isos_prefix, msg::unpacked_prefix, msg::layouts_prefix}) {
    std::vector<std::string> keys;
    store.snapshot()->scan(prefix, {}, [&](std::string_view key, const msg::object_ref&) {
      if (prefix != msg::isos_prefix || msg::is_unpacked_name(prefix, key))
        keys.emplace_back(key);
      return true;
    });
    forget_objects(store, prefix, keys);
  }
}

/// What would tie the node to its old cluster: members, tickets, roots, and the secrets that tokens are made with.
void forget_cluster(replay::object_store& store) {
  for (const auto prefix : {msg::cluster_prefix, msg::cluster_secrets_prefix}) {
    std::vector<std::string> keys;
    store.snapshot()->scan(prefix, {}, [&keys](std::string_view key, const msg::object_ref& object) {
      if (key == msg::recovery_key_key) // so that the new node's backups are protected too
        return true;
      if (key == msg::certificate_names_key) // clients will use the same names
        return true;
      // The secret of secure params belongs to the data. It stays, unless the cluster's roots sealed it.
      if (key != msg::secure_param_secret || !object->json.starts_with("{\"Val\""))
        keys.emplace_back(key);
      return true;
    });
    forget_objects(store, prefix, keys);
  }
}

/// Holders of locks and watchers belong to the old cluster: drops keys with a lifetime, and invalidates all cursors.
void forget_key_clients(replay::object_store& store) {
  const auto apply = [&store](std::vector<msg::mutation> changes) {
    msg::transaction tx;
    tx.principal = "restore";
    tx.time = store.state().time;
    tx.mutations = std::move(changes);
    store.apply(store.applied_index() + 1, std::move(tx));
  };
  const auto before = store.snapshot();
  before->scan(msg::key_lifetimes_prefix, {}, [&](std::string_view key, const msg::object_ref&) {
    for (const auto prefix :
         {msg::keys_prefix, msg::key_sizes_prefix, msg::key_lifetimes_prefix, msg::sealed_keys_prefix})
      apply({{std::string(prefix), std::string(key), std::nullopt}});
    return true;
  });
  apply({{std::string(msg::key_state_prefix), std::string(msg::timeline_key),
          std::to_string(std::random_device()())}});
}

/// The restored cluster expects the same backups. Each gets its usual time from now.
void expect_backups_again(replay::object_store& store, const msg::object_view& before) {
  const auto now_ms = static_cast<std::uint64_t>(msg::wall_ms());
  msg::transaction tx;
  tx.principal = "restore";
  tx.time = store.state().time;
  for (const auto& job : msg::read_backup_jobs(before))
    tx.mutations.push_back({std::string(msg::cluster_prefix), job.key(),
                            json::encode(msg::backup_job{job.name, job.max_age_s, now_ms})});
  if (msg::read_backup_record(before).named_ms != 0)
    tx.mutations.push_back({std::string(msg::cluster_prefix), std::string(msg::backup_key),
                            to_json(msg::backup_record{"", now_ms})});
  if (!tx.mutations.empty())
    store.apply(store.applied_index() + 1, std::move(tx));
}

/// The state as a node finds it that has just cut its log.
replay::snapshot_ptr lone_state(const replayed_log& log, const recovered_secrets& secrets,
                                const std::optional<msg::restore_origin>& origin) {
  replay::object_store store;
  store.load(log.state->state());
  forget_cluster(store);
  expect_backups_again(store, *log.state);
  forget_key_clients(store);
  forget_unpacked_isos(store);
  for (auto& hold : held_installations(*log.state)) {
    hold.principal = "restore";
    hold.time = store.state().time;
    store.apply(store.applied_index() + 1, std::move(hold));
  }
  msg::transaction recover;
  recover.principal = "restore";
  recover.time = store.state().time;
  if (!secrets.param_secret.empty())
    recover.mutations.push_back({std::string(msg::cluster_secrets_prefix),
                                 std::string(msg::secure_param_secret), msg::secret_json(secrets.param_secret)});
  if (secrets.ca.wanted)
    msg::put_api_ca(recover, *store.snapshot(), secrets.ca);
  if (origin || msg::read_restore_origin(*log.state))
    recover.mutations.push_back({std::string(msg::restore_prefix), std::string(msg::restore_origin_key),
                                 origin ? std::optional(json::encode(*origin)) : std::nullopt});
  if (!recover.mutations.empty())
    store.apply(store.applied_index() + 1, std::move(recover));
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

/// Copies into the daemon's content area, or only checks in a dry run. `read` feeds the bytes to its argument.
bool restore_file(const restore_wish& wish, const msg::blob_id& id,
                  const std::function<bool(const piece_handler&)>& read) {
  const auto name = msg::to_string(id);
  if (wish.dry_run) {
    running_digest digest;
    return read([&digest](std::string_view bytes) { digest.add(bytes); }) && digest.hex() == name;
  }
  const auto path = wish.base_root + "/tftpboot/.holdfast/blobs/" + name.substr(0, 2) + "/" + name;
  content_writer file(path);
  if (!read([&file](std::string_view bytes) { file.write(bytes); }) || !file.commit(id, false))
    return false;
  fs::permissions(path, fs::perms{0444});
  return true;
}

/// Returns how many files were restored, and adds a line to `lost` for each other name.
std::size_t restore_files(const restore_wish& wish, const restore_point& point,
                          std::vector<std::string>& lost) {
  auto wanted = named_content(*point.log.state);
  const auto all = wanted.size();
  std::uint64_t bytes = 0;
  for (const auto& one : wanted)
    bytes += one.first.size;
  progress_bar bar(wish.show, "files", std::exchange(bytes, 0));
  std::erase_if(wanted, [&](const auto& one) {
    return restore_file(wish, one.first.id, [&](const piece_handler& take) {
      return read_pieces(content_path(wish.folder, one.first.id), [&](std::string_view piece) {
        take(piece);
        bar.at(bytes += piece.size());
      });
    });
  });
  const auto from_log = [&](const msg::blob& what, std::string_view body) {
    const auto read = [body](const piece_handler& take) {
      take(body);
      return true;
    };
    if (wanted.contains(what) && restore_file(wish, what.id, read))
      wanted.erase(what);
  };
  if (!wanted.empty())
    static_cast<void>(scan_content(wish.folder, point.run, from_log));
  for (const auto& [what, names] : wanted) {
    const auto* state = fs::exists(content_path(wish.folder, what.id)) ? "corrupt" : "not";
    for (const auto& name : names)
      lost.push_back(fmt::format("the content of {} is {} in the backup", name, state));
  }
  return all - wanted.size();
}

void sync_disk_of(const std::string& root) {
  const int handle = ::open(root.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const bool done = handle >= 0 && ::syncfs(handle) == 0;
  if (handle >= 0)
    ::close(handle);
  if (!done)
    throw failure{root + " cannot be synced: check that disk"};
}

void require_empty(const std::string& root) {
  if (root.empty())
    throw failure{"name the folder for the new node with --base-root"};
  if (!util::is_unused_directory(root))
    throw failure{root + " is not empty: nothing was changed. Name a folder that does not exist yet"};
}

/// A base root under construction. Unless finish() succeeds, it is left as it was found: absent or empty.
class new_base_root {
public:
  explicit new_base_root(std::string path)
      : path_(std::move(path)), created_(fs::create_directories(path_)) {}
  ~new_base_root() {
    std::error_code ignored;
    if (finished_)
      return;
    for (const auto* name : {"wal", "raft", "tftpboot", "restored.base", "server.crt", "server.key"})
      fs::remove_all(fs::path(path_) / name, ignored);
    if (created_)
      fs::remove(path_, ignored);
  }
  new_base_root(const new_base_root&) = delete;
  new_base_root& operator=(const new_base_root&) = delete;

  void begin(const replayed_log& log, const recovered_secrets& secrets,
             const std::optional<msg::restore_origin>& origin) {
    fs::permissions(path_, fs::perms::owner_all);
    for (const auto* name : {"wal", "raft", "tftpboot/.holdfast"}) {
      fs::create_directories(fs::path(path_) / name);
      fs::permissions(fs::path(path_) / name, fs::perms::owner_all);
    }
    const auto state = lone_state(log, secrets, origin);
    end_ = {{state->applied_index()}, {std::max<std::uint64_t>(log.term, 1)}};
    write_log(path_, state->state(), end_.term.value, raft::parse_node_id(node_).value());
    const net::pem_pair installed(secrets.certificate, secrets.certificate_key);
    if (!installed.cert.empty())
      net::write_api_certificate(path_ + "/server.crt", path_ + "/server.key",
                                 secrets.of_cluster ? net::mark_as_cluster_certificate(installed) : installed);
  }

  void finish() {
    // The daemon's own modes, so that a TFTP server can reach the files.
    fs::permissions(path_ + "/tftpboot", fs::perms{0755});
    fs::permissions(path_, fs::perms{0751});
    if (const auto error = cluster::mark_restored(path_, true); !error.empty())
      throw failure{error};
    sync_disk_of(path_);
    write_identity(path_, end_, node_);
    finished_ = true;
  }

private:
  std::string path_;
  bool created_;
  bool finished_ = false;
  std::string node_ = net::random_uuid();
  wal::synced_hint end_;
};

void require_complete(const restore_wish& wish, const std::vector<std::string>& lost) {
  if (lost.empty() || wish.partial)
    return;
  std::string lines;
  for (const auto& line : lost)
    lines += "\n  " + printable(line);
  throw failure{"the restore would be incomplete, so nothing was written:" + lines +
                "\n`" + backup_command("list", wish.folder) +
                "` shows the restorable ranges; --partial restores everything else"};
}

void restore_node(const restore_wish& wish, std::ostream& out) {
  require_empty(wish.base_root);
  const auto index = require_backup_index(wish.folder);
  auto point = find_restore_point(wish.folder, index.record, wish.to, wish.partial);
  const auto& log = point.log;
  if (!index.problem.empty())
    point.warnings.push_back(index.problem);
  if (!wish.expected_ca.empty())
    require_known_ca(wish.folder, index.record, wish.expected_ca);
  auto secrets = recover_secrets(wish.folder, index.record, *log.state, wish.recovery_key);
  std::optional<msg::restore_origin> origin;
  if (wish.trial)
    secrets.drop_identity();
  else
    origin = make_restore_origin(index.record, *log.state, log.time_ms, static_cast<std::uint64_t>(msg::wall_ms()));
  std::vector<std::string> lost;
  if (!secrets.lost.empty() && !wish.recovery_key.empty())
    lost.push_back("this recovery key does not recover " + secrets.lost);
  else if (!secrets.lost.empty() && secrets.encrypted)
    lost.push_back(secrets.lost + " cannot be restored without --recovery-key FILE");
  else if (!secrets.lost.empty())
    point.warnings.push_back(
        "this backup has no recovery key, so " + secrets.lost +
        " cannot be restored. If you exported the "
        "secret of secure params, import it (PUT system/param-secret) before any new value is set");
  if (secrets.ca_lost)
    point.warnings.push_back(
        std::string("the API CA is not restored") + (wish.recovery_key.empty() ? " without a recovery key" : "") +
        ", so clients need a new file: run `holdfast system certs export` after `holdfast ha init`");
  for (const auto& warning : {pending_installations_warning(*log.state), network_boots_warning(*log.state)})
    if (!warning.empty())
      point.warnings.push_back(warning);
  require_complete(wish, lost);

  std::optional<new_base_root> root;
  if (!wish.dry_run)
    root.emplace(wish.base_root).begin(log, secrets, origin);
  const auto files = restore_files(wish, point, lost);
  require_complete(wish, lost);
  if (root)
    root->finish();

  out << fmt::format("index {}, {}: {} objects, {} files\n", log.index, moment_text(log.time_ms),
                     log.state->state().objects, files);
  out << fmt::format("state hash {:016x}{:016x}\n", log.state->digest().commands,
                     log.state->digest().contents);
  lost.insert(lost.end(), point.warnings.begin(), point.warnings.end());
  for (const auto& line : lost)
    out << "warning: " << printable(line) << '\n';
  if (wish.dry_run)
    out << "nothing was written\n";
  else
    out << fmt::format("{0} is now a standalone node. Passwords are unchanged, and old tokens are invalid. "
                       "Make the daemon's user "
                       "the owner of the folder, then run: holdfastd --base-root {1}\n"
                       "Root on this host then needs no password. --admin-password-file has no effect on a "
                       "restored node; to set a password, run: RS_BASE_ROOT={1} holdfast users password "
                       "rocketskates\n",
                       wish.base_root, util::shell_word(wish.base_root));
}

} // namespace

void restore_backup(const restore_wish& wish, std::ostream& out) {
  try {
    restore_node(wish, out);
  } catch (const fs::filesystem_error& error) {
    throw failure{error.what()};
  }
}

} // namespace holdfast::cli
