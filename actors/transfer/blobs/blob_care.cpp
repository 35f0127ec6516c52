#include "actors/transfer/blobs/blob_care.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/transfer/blobs/blob_area.hpp"
#include "actors/transfer/blobs/body_rules.hpp"
#include "actors/transfer/member_events.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <unordered_set>
#include <utility>

namespace holdfast::transfer {

using boost::asio::awaitable;
using steady = runtime::clock;

namespace {

constexpr auto settle_after = std::chrono::seconds(30);
constexpr std::chrono::seconds settle_of_standby{1};         ///< it is in sync once it has everything synced
constexpr std::uint64_t settle_at = std::uint64_t{32} << 20; ///< bytes of small bodies
constexpr std::size_t dropped_at_once = 4096;
constexpr auto drop_patience = std::chrono::seconds(10);
constexpr auto scrub_interval = std::chrono::minutes(1);
constexpr std::size_t asked_a_turn = 2000; ///< names looked up before others get their turn on the loop

struct seen_room {
  disk_room room;
  std::uint64_t young_bytes = 0;
};

} // namespace

awaitable<void> blob_care::look() {
  co_await watch_room();
  if (facts_.closed || !facts_.view || !facts_.caught_up)
    co_return;
  if (settled_as_ != facts_.setup->self) {
    settled_as_ = facts_.setup->self;
    settled_ = dropped_ = dropping_ = 0;
  }
  co_await settle(young_bytes_);
  if (facts_.closed || !facts_.caught_up)
    co_return;
  if (facts_.setup->active || facts_.setup->alone)
    co_await drop_bodies();
  if (!facts_.closed && steady::now() - swept_ >= sweep_interval()) {
    swept_ = steady::now();
    co_await sweep();
  }
  if (facts_.closed || scrubbing_ || (scrubbed_ != instant{} && steady::now() - scrubbed_ < scrub_interval))
    co_return;
  scrubbed_ = steady::now();
  scrubbing_ = true;
  begin("scrub", [this]() -> awaitable<void> {
    const std::shared_ptr<void> end(nullptr, [this](void*) { scrubbing_ = false; });
    co_await scrub();
  });
}

awaitable<void> blob_care::watch_room() {
  auto ask = [blobs = &blobs_] { return seen_room{blobs->room(), blobs->young().bytes}; };
  const auto seen = co_await worker_.run(work_lane::urgent, std::move(ask));
  if (facts_.closed)
    co_return;
  young_bytes_ = seen.young_bytes;
  auto& own = facts_.status.own;
  own.free_bytes = seen.room.free_bytes;
  const bool was_full = std::exchange(own.full, is_full(seen.room));
  if (!own.full || was_full)
    co_return;
  msg::log_line("files_disk_full")
      .with("free", own.free_bytes)
      .with("free_inodes", seen.room.free_inodes)
      .error();
  tell_full(config_.watchers, own_name(*facts_.setup), own);
}

/// Also when there is some room, but none for what is missing next.
bool blob_care::is_full(const disk_room& room) const {
  const auto next = table_.missing(1);
  const auto need = next.empty() ? 0 : next.front().what.size;
  msg::files_state counts;
  table_.count(counts);
  if (config_.files_limit != 0 && counts.bytes - counts.missing_bytes + need > config_.files_limit)
    return true;
  if (room.free_inodes < inode_floor_of(room))
    return true;
  // The log's needs grow on all members together, so they alone are no reason to move the active role.
  return room.total_bytes > 0 &&
         room.free_bytes < (need == 0 ? floor_of(room.total_bytes) : reserved_bytes(room) + need);
}

awaitable<void> blob_care::settle(std::uint64_t young_bytes) {
  const auto view = facts_.view;
  const auto applied = view->applied_index();
  // Bodies may have left the store before this member synced theirs: it does so all the same, or never would.
  if (young_bytes == 0 &&
      (view->count(msg::bodies_prefix) == 0 || view->last_change(msg::bodies_prefix).value <= settled_)) {
    settled_ = applied;
    unsettled_since_ = {};
  } else {
    if (unsettled_since_ == instant{})
      unsettled_since_ = steady::now();
    const auto patience = facts_.source && !facts_.source->is_standby ? settle_of_standby : settle_after;
    if (steady::now() - unsettled_since_ >= patience || young_bytes >= settle_at) {
      unsettled_since_ = {};
      co_await find_settled(view);
    }
  }
  if (settled_as_ == facts_.setup->self) // otherwise this node got another log meanwhile
    facts_.status.own.settled = settled_;
}

/// Syncs all small bodies, and learns which entries have theirs on the disk now. A body without a name is needed by
/// nobody: whoever names that content again writes the body again, too.
awaitable<void> blob_care::find_settled(msg::view_ptr view) {
  auto sync = [blobs = &blobs_, view] {
    const bool done = blobs->settle().ok();
    return done ? bodies_up_to(*view, UINT64_MAX, SIZE_MAX) : std::vector<log_body>{};
  };
  auto bodies = co_await worker_.run(work_lane::bulk, std::move(sync));
  if (bodies.empty())
    co_return; // not synced: again in a while
  std::erase_if(bodies, [this](const log_body& one) { return !table_.is_named(one.id); });
  auto look = [blobs = &blobs_, bodies = std::move(bodies)] {
    std::vector<msg::blob_id> ids;
    ids.reserve(bodies.size());
    for (const auto& one : bodies)
      ids.push_back(one.id);
    const auto held = blobs->hold(ids);
    const std::unordered_set<msg::blob_id> synced(held.begin(), held.end());
    auto first = UINT64_MAX;
    for (const auto& one : bodies) {
      if (!synced.contains(one.id))
        first = std::min(first, one.rev.value);
    }
    return first;
  };
  const auto first_lacking = co_await worker_.run(work_lane::bulk, std::move(look));
  settled_ = std::max(settled_, std::min(view->applied_index(), first_lacking - 1));
}

awaitable<void> blob_care::drop_bodies() {
  const auto view = facts_.view;
  const auto copied = config_.gate ? config_.gate->files() : msg::apply_gate::open;
  const auto settled = std::min(settled_by_majority(*facts_.setup, settled_, facts_.heard), copied);
  if (settled <= dropped_ || view->count(msg::bodies_prefix) == 0 || view->applied_index() < dropping_)
    co_return;
  auto find = [view, settled] { return bodies_up_to(*view, settled, dropped_at_once); };
  const auto bodies = co_await worker_.run(work_lane::urgent, std::move(find));
  if (facts_.closed)
    co_return;
  if (bodies.empty()) {
    dropped_ = settled;
    co_return;
  }
  const auto done = co_await config_.ask->ask(config_.replay, drop_patience, msg::write_atom::value,
                                              deletion_of(bodies, {msg::wall_ms()}));
  if (done && done.value->status == msg::write_status::applied)
    dropping_ = done.value->index;
}

awaitable<std::vector<msg::blob_id>> blob_care::unnamed() {
  auto list = [blobs = &blobs_] { return blobs->all(); };
  const auto all = co_await worker_.run(work_lane::urgent, std::move(list));
  std::vector<msg::blob_id> out;
  std::size_t asked = 0;
  for (const auto& one : all) {
    if (!table_.is_named(one.id))
      out.push_back(one.id);
    if (++asked % asked_a_turn == 0)
      co_await boost::asio::post(config_.executor, boost::asio::use_awaitable);
  }
  co_return out;
}

awaitable<void> blob_care::sweep() {
  if (!may_sweep(*facts_.setup, !facts_.status.shares_tree_with.empty())) {
    unnamed_ = {};
    co_return;
  }
  const auto without_name = co_await unnamed();
  // A wall clock that is set forward would end the grace at once.
  const auto now = std::chrono::duration_cast<std::chrono::milliseconds>(steady::now().time_since_epoch());
  for (const auto& id : unnamed_.due(without_name, now.count(), facts_.status.own.full)) {
    if (facts_.closed || !facts_.caught_up)
      co_return;
    if (table_.is_named(id))
      continue;
    // To delete a large file takes seconds, in which an upload may have brought the same content again.
    auto remove = [blobs = &blobs_, id] { return blobs->sweep(id) && blobs->path_of(id).empty(); };
    const bool gone = co_await worker_.run(work_lane::bulk, std::move(remove));
    if (gone)
      note(id, false); // if it got a name since then it is fetched again
  }
}

awaitable<void> blob_care::doubt(msg::blob_id id) {
  auto check = [blobs = &blobs_, id] { return blobs->check(id); };
  const auto health = co_await worker_.run(work_lane::bulk, std::move(check));
  if (facts_.closed || health == blob_health::good || !table_.is_held(id))
    co_return;
  if (health == blob_health::unreadable) {
    msg::log_line("files_content_unreadable").with("sha256", to_string(id)).warn();
    facts_.unreadable.insert(id);
    note(id, false);
    co_return;
  }
  ++facts_.status.bad;
  facts_.damaged.insert(id);
  msg::log_line("files_content_bad")
      .with("sha256", to_string(id))
      .with("names", table_.names_of(id).size())
      .error();
  tell_bad(config_.watchers, own_name(*facts_.setup), id, table_);
  if (tell_members_)
    tell_members_(id);
  note(id, false);
}

} // namespace holdfast::transfer
