#include "actors/transfer/transfer_part.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/runtime/tasks.hpp"
#include "util/log_line.hpp"

#include <boost/asio/use_awaitable.hpp>

#include <algorithm>

namespace holdfast::transfer {

using boost::asio::awaitable;

std::string own_name(const msg::files_setup& setup) {
  const auto own = std::ranges::find(setup.members, setup.self, &msg::file_member::raft_id);
  return own == setup.members.end() || own->consensus_id.empty() ? setup.self : own->consensus_id;
}

void transfer_part::begin(const char* what, std::function<awaitable<void>()> work) const {
  runtime::spawn(config_.executor, what, [life = life_.lock(), work = std::move(work)] { return work(); });
}

void transfer_part::clean_up(const char* what, std::function<awaitable<void>()> work) const {
  runtime::spawn_cleanup(config_.executor, what,
                         [life = life_.lock(), work = std::move(work)] { return work(); });
}

awaitable<void> transfer_part::take_turn(std::uint64_t bytes) const {
  using clock = runtime::clock;
  if (!config_.pace)
    co_return;
  const auto pace = config_.pace;
  runtime::timer timer(config_.executor);
  for (auto rest = pace->wait(clock::now()); rest > clock::duration{}; rest = pace->wait(clock::now())) {
    timer.expires_after(rest);
    co_await timer.async_wait(boost::asio::use_awaitable);
  }
  pace->moved(clock::now(), bytes);
}

void transfer_part::note(const msg::blob_id& id, bool held) {
  if (held)
    table_.note_held(id);
  else
    table_.note_absent(id);
  if (held)
    facts_.note_good_copy(id);
  facts_.moved.push_back(id);
  poke_();
}

} // namespace holdfast::transfer
