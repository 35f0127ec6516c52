#include "tools/backup/backup_origin.hpp"

#include "store/cluster_records.hpp"
#include "tools/backup/backup_index.hpp"
#include "tools/backup/log_replay.hpp"

#include <algorithm>

namespace holdfast::cli {

namespace {

/// The log has another id on each node of a pair and after `ha recover`, so the nodes identify it too.
std::vector<std::string> subject_ids(const backup_record& record, const msg::object_view* state) {
  std::vector<std::string> ids{record.cluster_id, record.source, record.epoch.node};
  if (state != nullptr) {
    state->scan(msg::cluster_prefix, {}, [&ids](std::string_view key, const msg::object_ref&) {
      if (key.starts_with(msg::standby_keys) || key.starts_with(msg::member_key("")))
        ids.emplace_back(key.substr(key.find('/') + 1));
      return true;
    });
  }
  std::ranges::sort(ids);
  ids.erase(std::ranges::unique(ids).begin(), ids.end());
  std::erase(ids, "");
  return ids;
}

} // namespace

backup_subject read_backup_subject(const std::string& folder) {
  const auto record = require_backup_index(folder).record;
  const auto last = replay_run(run_path(folder, head_run(record)->number), {});
  // No entry is as early as time 0, so this stops at the first one that has a time.
  const auto first = replay_run(run_path(folder, record.runs.front().number), {std::nullopt, 0});
  backup_subject out{.ids = subject_ids(record, last.state.get()), .first_ms = first.next_time_ms};
  if (!last.state)
    return out;
  if (const auto global = msg::read_cluster_facts(*last.state).global) {
    out.ha_id = global->ha_id;
    out.virt_addr = global->virt_addr;
  } else {
    out.lone_node = record.source;
  }
  return out;
}

bool may_archive(const backup_subject& earlier, const backup_successor& source, bool timer) {
  if (!earlier.lone_node.empty() && earlier.lone_node == source.node) // it has joined a cluster
    return true;
  if (source.origin) {
    const auto& ids = source.origin->ids;
    const bool is_ancestor = std::ranges::find_first_of(ids, earlier.ids) != ids.end();
    // What began after the restored state is the empty cluster that the restore has replaced, or an earlier attempt.
    if (is_ancestor || earlier.first_ms > source.origin->point_ms)
      return true;
  }
  // A cluster that forms again by itself has the same address, and the same name if that is set.
  const auto same = [](const std::string& one, const std::string& other) {
    return !one.empty() && one == other;
  };
  return !timer && !same(earlier.ha_id, source.ha_id) && !same(earlier.virt_addr, source.virt_addr);
}

msg::restore_origin make_restore_origin(const backup_record& record, const msg::object_view& state,
                                        std::uint64_t point_ms, std::uint64_t now_ms) {
  constexpr std::size_t most_ids = 256;
  auto ids = subject_ids(record, &state);
  if (const auto before = msg::read_restore_origin(state))
    ids.insert(ids.end(), before->ids.begin(), before->ids.end());
  ids.resize(std::min(ids.size(), most_ids));
  return {std::move(ids), point_ms, now_ms};
}

} // namespace holdfast::cli
