#include "actors/cluster/enrolment/join_moves.hpp"

#include "nodefiles/damaged_log.hpp"
#include "nodefiles/tree_backup.hpp"
#include "util/log_line.hpp"

#include <utility>

namespace holdfast::cluster {

namespace {

member_identity identity_of(const join_intent& intent) {
  return {intent.state.consensus_id, intent.raft_id, intent.incarnation};
}

} // namespace

std::function<io_error()> moves_in(const data_locations& config, join_intent intent) {
  const auto root = config.base_root;
  if (intent.keeps_log) {
    return [root, rename = config.rename_log, intent]() mutable -> io_error {
      // First, or a start in between would take the log for another node's.
      if (auto error = save_member_identity(real_files(), root, identity_of(intent)); !error.empty())
        return error;
      if (auto error = rename(intent.raft_id, intent.cluster_id); !error.empty())
        return error;
      intent.phase = join_phase::waiting;
      return save_join_intent(real_files(), root, intent);
    };
  }
  return [root, wal = config.wal, tree = config.tree, intent]() mutable -> io_error {
    intent.phase = join_phase::moving;
    if (auto error = save_join_intent(real_files(), root, intent); !error.empty())
      return error;
    if (auto error = move_to_backup(root, wal, intent.backup_dir); !error.empty())
      return error;
    if (const auto error = put_tree_away(tree, root + "/" + intent.backup_dir); !error.empty())
      msg::log_line("files_not_backed_up").with("reason", error).warn();
    msg::log_line("data_backed_up").with("path", root + "/" + intent.backup_dir).info();
    if (auto error = save_member_identity(real_files(), root, identity_of(intent)); !error.empty())
      return error;
    intent.phase = join_phase::waiting;
    return save_join_intent(real_files(), root, intent);
  };
}

std::function<io_error()> moves_back(const data_locations& config, join_intent intent) {
  const auto root = config.base_root;
  if (intent.keeps_log) {
    return [root, rename = config.rename_log, intent]() -> io_error {
      if (auto error = rename(intent.old_raft_id, intent.cluster_id); !error.empty())
        return error;
      return drop_join_intent(real_files(), root);
    };
  }
  return [root, wal = config.wal, tree = config.tree, intent]() mutable -> io_error {
    intent.phase = join_phase::moving; // a start in the middle of it takes back the rest
    if (auto error = save_join_intent(real_files(), root, intent); !error.empty())
      return error;
    if (auto error = bring_tree_back(tree, root + "/" + intent.backup_dir); !error.empty())
      return error;
    if (auto error = restore_backup(root, wal, intent.backup_dir); !error.empty())
      return error;
    return drop_join_intent(real_files(), root);
  };
}

io_error move_data(const data_locations& where, const msg::group_plan& plan) {
  if (plan.move == msg::data_move::join)
    return moves_in(where, plan.intent)();
  if (plan.move == msg::data_move::undo_join)
    return moves_back(where, plan.intent)();
  if (plan.move == msg::data_move::none)
    return {};
  std::string kept_in;
  auto error = set_log_aside(where.wal, kept_in);
  msg::log_line("log_set_aside").with("kept_in", kept_in).with("reason", error).warn();
  return error;
}

} // namespace holdfast::cluster
