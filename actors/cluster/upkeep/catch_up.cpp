#include "actors/cluster/upkeep/catch_up.hpp"

#include "nodefiles/catch_up_file.hpp"
#include "util/log_line.hpp"

namespace holdfast::cluster {

/// The entry that gave it its vote follows every file that was stored without it.
bool catch_up::is_complete() const {
  const auto& members = known_.members();
  const auto own = std::ranges::find(members.members, members.self, &msg::member_info::id);
  return !known_.state->consensus_enabled || (own != members.members.end() && own->votes && !members.joint &&
                                              known_.own_handled >= members.index);
}

boost::asio::awaitable<void> catch_up::load() {
  if (marked_)
    co_return;
  const auto found = std::make_shared<bool>();
  auto read = [found, root = config_.base_root] {
    *found = is_marked_catching_up(real_files(), root);
    return io_error();
  };
  co_await files_.run(std::move(read));
  marked_ = *found;
  known_.catching_up = *found;
}

boost::asio::awaitable<void> catch_up::update(std::optional<raft::role> role) {
  const bool is_new = known_.join || role == raft::role::learner || role == raft::role::recovering;
  const bool wanted = is_new || (known_.catching_up && (!role || !is_complete()));
  known_.catching_up = wanted;
  if (marked_ != wanted) {
    auto write = [wanted, root = config_.base_root] { return mark_catching_up(real_files(), root, wanted); };
    const auto error = co_await files_.run(std::move(write));
    msg::log_line("catch_up_file_not_written").track(error);
    if (error.empty())
      marked_ = wanted;
  }
}

} // namespace holdfast::cluster
