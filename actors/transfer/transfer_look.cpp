// How transfer follows the names of the store.
#include "actors/runtime/clock.hpp"
#include "actors/runtime/tasks.hpp"
#include "actors/transfer/transfer_names.hpp"
#include "actors/transfer/transfer_parts.hpp"
#include "util/log_line.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <iterator>
#include <utility>

namespace holdfast::transfer {

using boost::asio::awaitable;
using steady = runtime::clock;

namespace {

constexpr auto store_answer_limit = std::chrono::seconds(2);
constexpr auto care_interval = std::chrono::seconds(1);
/// Names noted, and small bodies written, before others get their turn.
constexpr std::size_t names_a_turn = 500;
constexpr std::size_t bodies_a_turn = 64;

/// Which of them have their bytes in the log.
std::vector<msg::blob_id> in_the_log(const msg::object_view& view,
                                     const std::vector<file_table::wanted>& missing) {
  std::vector<msg::blob_id> out;
  for (const auto& [what, first] : missing) {
    if (what.size <= msg::small_body && view.get(msg::bodies_prefix, to_string(what.id)))
      out.push_back(what.id);
  }
  return out;
}

} // namespace

void transfer::poke() {
  if (facts_.closed)
    return;
  again_ = true;
  if (looking_)
    return;
  looking_ = true;
  auto work = [self = shared_from_this()]() -> awaitable<void> { co_await self->look_until_quiet(); };
  runtime::spawn(config_.executor, "reconcile files", std::move(work));
}

awaitable<void> transfer::look_until_quiet() {
  while (std::exchange(again_, false) && !facts_.closed) {
    try {
      co_await look();
    } catch (const std::exception& failed) {
      runtime::rethrow_cancellation(failed);
      msg::log_line("files_look_failed").with("reason", failed.what()).error();
      anew_ = true;
      break; // the next tick looks again
    }
  }
  looking_ = false;
}

awaitable<void> transfer::look() {
  take_disk();
  if (!facts_.caught_up)
    co_await find_start();
  co_await follow_names();
  if (facts_.closed || !parts_ || !facts_.view)
    co_return;
  if (facts_.status.own.root_failed) {
    changed_.clear();
    table_.count(facts_.status.own);
    parts_->links.tell();
    co_return;
  }
  // Also what could not be written before, and what turned out rotten while the log still has it.
  auto small = in_the_log(*facts_.view, table_.missing(bodies_a_turn));
  co_await keep_small_bodies(facts_.view, std::move(small));
  table_.count(facts_.status.own);
  // An archive may hold the same content thousands of times, and each would list all of its names.
  auto moved = std::exchange(facts_.moved, {});
  std::ranges::sort(moved);
  moved.erase(std::ranges::unique(moved).begin(), moved.end());
  for (const auto& id : moved) {
    for (auto& name : table_.names_of(id))
      changed_.push_back(std::move(name));
  }
  draw_soon();
  // While all is drawn, content is still taken back from the tree.
  if (facts_.setup->has_no_peers() && facts_.caught_up && !drawing_)
    find_lost();
  care_soon();
  parts_->links.tell();
  parts_->uploads.look();
  if (facts_.caught_up)
    parts_->pull.look();
}

void transfer::attach(opened_root disk, std::shared_ptr<void> user) {
  attached_ = std::make_unique<parts>(*this, std::move(disk), std::move(user));
  if (!looking_)
    take_disk();
  poke();
}

void transfer::take_disk() {
  if (!attached_)
    return;
  parts_ = std::move(attached_);
  anew_ = true;
  opened_.set(true);
}

/// On a node without a cluster, or on its only member.
void transfer::find_lost() {
  const auto may_exist = [this](const msg::blob_id& id) {
    return facts_.unreadable.contains(id) || parts_->pull.source_may_have(id);
  };
  facts_.status.lost = names_without_content(table_, *facts_.view, may_exist);
}

awaitable<void> transfer::find_start() {
  const auto& setup = *facts_.setup;
  // Also of a node that is alone: before it is active again it knows of no more than its snapshot holds.
  if (!start_ && !setup.self.empty() && !setup.active_raft.empty()) {
    const auto log = log_of_;
    const auto now = co_await config_.ask->ask(config_.replay, store_answer_limit, msg::status_atom::value);
    // An index of the log before may never be reached.
    if (now && now.value->commit_index > 0 && log == log_of_)
      start_ = now.value->commit_index;
  }
  facts_.caught_up = start_ && !anew_ && seen_.get() >= *start_;
}

/// This node joined a cluster, or left one: an index of the other log says nothing about this one, and may be below it.
void transfer::forget_log() {
  anew_ = true;
  facts_.caught_up = false;
  start_.reset();
  drawn_to_ = drawn_wanted_ = 0;
  facts_.status.own.settled = 0; // others delete small bodies from the log on that word
  seen_.set(0);
}

awaitable<void> transfer::follow_names() {
  const auto log = log_of_;
  const auto got = co_await config_.ask->ask(config_.replay, store_answer_limit, msg::read_atom::value,
                                             msg::consistency::local);
  if (facts_.closed || !got || !got.value->view || log != log_of_)
    co_return;
  const auto view = got.value->view;
  if (facts_.view && view->applied_index() < facts_.view->applied_index())
    forget_log();
  if (anew_)
    co_await read_names(view);
  else if (names_moved(facts_.view.get(), *view))
    co_await take_changes(view);
  if (log != log_of_)
    co_return; // the names of the new log are read at the next look
  facts_.view = view;
  seen_.set(view->applied_index());
}

/// The table is made on a worker, since a hundred thousand names take longer than a turn of the loop may.
awaitable<void> transfer::read_names(msg::view_ptr view) {
  anew_ = false; // before the first wait: changes may be missed meanwhile
  auto read = [view, blobs = parts_ ? parts_->blobs.get() : nullptr] {
    std::pair<file_table, std::vector<msg::blob_id>> out;
    out.first.read(*view);
    if (blobs != nullptr) {
      for (const auto& here : blobs->all())
        out.first.note_held(here.id);
    }
    if (view->count(msg::bodies_prefix) > 0)
      out.second = in_the_log(*view, out.first.missing(SIZE_MAX));
    return out;
  };
  auto fresh = co_await config_.worker->run(work_lane::urgent, std::move(read));
  for (const auto& id : facts_.moved) { // while it was read
    if (table_.is_held(id))
      fresh.first.note_held(id);
    else
      fresh.first.note_absent(id);
  }
  table_ = std::move(fresh.first);
  co_await keep_small_bodies(view, std::move(fresh.second));
  facts_.view = view;
  draw_all_ = true;
}

awaitable<void> transfer::take_changes(msg::view_ptr view) {
  auto compare = [before = facts_.view, view] { return compare_names(before.get(), *view); };
  auto found = co_await config_.worker->run(work_lane::urgent, std::move(compare));
  std::vector<file_table::name> changed;
  for (auto& one : found.names) {
    changed.push_back(one.what);
    if (one.gone)
      table_.remove(one.what.prefix, one.what.key);
    else
      table_.put(std::move(one.what), std::move(one.blobs));
    if (changed.size() % names_a_turn == 0)
      co_await boost::asio::post(config_.executor, boost::asio::use_awaitable);
  }
  co_await keep_small_bodies(view, std::move(found.bodies));
  facts_.view = view; // together: the tree may be drawn at any time
  std::ranges::move(changed, std::back_inserter(changed_));
  for (const auto& id : found.retimed)
    std::ranges::copy(table_.names_of(id), std::back_inserter(changed_));
}

/// Bodies that came in the log become files here. What cannot be written is tried again at the next look.
awaitable<void> transfer::keep_small_bodies(msg::view_ptr view, std::vector<msg::blob_id> ids) {
  std::erase_if(ids, [this](const msg::blob_id& id) { return table_.is_held(id); });
  if (!uses_disk() || ids.empty())
    co_return;
  for (std::size_t at = 0; at < ids.size() && !facts_.closed; at += bodies_a_turn) {
    std::vector<msg::blob_id> some(ids.begin() + static_cast<std::ptrdiff_t>(at),
                                   ids.begin() +
                                       static_cast<std::ptrdiff_t>(std::min(at + bodies_a_turn, ids.size())));
    auto write = [view, some = std::move(some), blobs = parts_->blobs.get()] {
      std::vector<msg::blob_id> written;
      for (const auto& id : some) {
        const auto body = unchecked_body_of(*view, id); // write_young() refuses a wrong one
        if (body && blobs->write_young(id, *body))
          written.push_back(id);
      }
      return written;
    };
    const auto written = co_await config_.worker->run(work_lane::urgent, std::move(write));
    for (const auto& id : written) {
      table_.note_held(id);
      facts_.note_good_copy(id);
      facts_.moved.push_back(id);
    }
    if (written.empty())
      co_return; // the disk is full
  }
}

void transfer::draw_soon() {
  const bool waited_for = drawn_wanted_ > drawn_to_ && facts_.view->applied_index() > drawn_to_;
  // While the log is still being applied, the tree of the life before shows more than its names would.
  if (!facts_.caught_up || drawing_ || (!draw_all_ && changed_.empty() && !waited_for))
    return;
  drawing_ = true;
  auto work = [self = shared_from_this()]() -> awaitable<void> {
    try {
      co_await self->draw();
    } catch (const std::exception& failed) {
      runtime::rethrow_cancellation(failed);
      msg::log_line("files_not_drawn").with("reason", failed.what()).error();
      self->draw_all_ = true;
    }
    self->drawing_ = false;
  };
  runtime::spawn(config_.executor, "update the file tree", std::move(work));
}

awaitable<void> transfer::draw() {
  while (!facts_.closed) {
    const auto index = facts_.view->applied_index();
    const bool all = std::exchange(draw_all_, false);
    auto names = std::exchange(changed_, {});
    if (!all && names.empty() && (drawn_wanted_ <= drawn_to_ || index <= drawn_to_))
      co_return;
    if (all)
      co_await parts_->tree.draw_all();
    else
      co_await parts_->tree.draw(std::move(names));
    const bool first = drawn_to_ == 0;
    drawn_to_ = index;
    // What was put there by hand before the start; in a cluster it stays a stranger.
    if (first && facts_.setup->alone) {
      auto take_in = [self = shared_from_this()]() -> awaitable<void> {
        const std::string everything;
        co_await self->adopt(everything, steady::time_point::max());
      };
      runtime::spawn(config_.executor, "adopt existing files", std::move(take_in));
    }
  }
}

void transfer::care_soon() {
  const auto now = steady::now();
  if (caring_ || now - cared_ < care_interval)
    return;
  caring_ = true;
  cared_ = now;
  auto work = [self = shared_from_this()]() -> awaitable<void> {
    co_await self->care();
    self->caring_ = false;
  };
  runtime::spawn(config_.executor, "clean up and scrub", std::move(work));
}

awaitable<void> transfer::care() {
  try {
    co_await parts_->care.look();
    const bool ours_to_draw = co_await parts_->tree.look();
    draw_all_ = draw_all_ || ours_to_draw;
    if (const auto& edited = parts_->tree.edited(); !edited.empty() && !adopting_.get()) {
      auto again = [self = shared_from_this(),
                    path = edited.size() == 1 ? *edited.begin() : std::string()]() -> awaitable<void> {
        co_await self->adopt(path, steady::now());
      };
      runtime::spawn(config_.executor, "adopt edited files", std::move(again));
    }
  } catch (const std::exception& failed) {
    runtime::rethrow_cancellation(failed);
    msg::log_line("files_care_failed").with("reason", failed.what()).error();
  }
}

} // namespace holdfast::transfer
