#include "actors/standby/fork/fork_healer.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/runtime/tasks.hpp"
#include "actors/standby/fork/diverged_folder.hpp"
#include "actors/standby/roles/role_keeper.hpp"
#include "store/comparable_view.hpp"
#include "store/entry_kinds.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <boost/asio/thread_pool.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <chrono>
#include <limits>
#include <map>
#include <span>
#include <utility>

namespace holdfast::standby {

namespace {

using boost::asio::awaitable;
using steady = runtime::clock;

constexpr std::chrono::seconds log_answer_limit{10};
constexpr std::chrono::seconds between_tries{5};
constexpr std::chrono::seconds between_counts{30};
constexpr std::chrono::seconds between_counts_of_some{2}; ///< a finding ends when somebody deletes them
constexpr std::chrono::milliseconds between_questions{100};
constexpr std::uint64_t entries_bytes = std::uint64_t{1} << 20;

void tell_step(const char* step) {
  msg::log_line("standby_step").with("step", step).info();
}

using changes_by_index = std::map<std::uint64_t, msg::transaction>;

/// Entries that a standby copied from a cluster can hold deltas, whose base is gone. They get the object as it is now,
/// and are left out if it was deleted later.
void replace_deltas(msg::transaction& change, const msg::object_view* view) {
  for (auto& one : change.mutations) {
    if (const auto stored = one.delta.empty() || view == nullptr ? nullptr : view->get(one.prefix, one.key))
      one = {one.prefix, one.key, std::string(stored->json)};
  }
  std::erase_if(change.mutations, [](const msg::mutation& one) { return !one.delta.empty(); });
}

/// The transactions in these entries, up to `last`.
changes_by_index changes_in(const msg::log_piece& piece, std::uint64_t last, const msg::object_view* view) {
  changes_by_index out;
  for (const auto& entry : piece.entries) {
    if (entry.index.value > last || !entry.payload ||
        entry.kind != static_cast<std::uint8_t>(msg::entry_kind::command))
      continue;
    auto decoded = msg::decode_entry(entry.kind, std::as_bytes(std::span{*entry.payload}));
    auto* change = std::get_if<msg::transaction>(&decoded.command);
    if (decoded.error == msg::codec_error::none && change != nullptr)
      replace_deltas(out.emplace(entry.index.value, std::move(*change)).first->second, view);
  }
  return out;
}

/// For compacted entries: the objects that were last written from index `from` up to, but not including, `end`.
changes_by_index changes_in(const msg::object_view& view, std::uint64_t from, std::uint64_t end) {
  changes_by_index out;
  for (const auto& prefix : dynamic_cast<const msg::comparable_view&>(view).prefixes())
    view.scan(prefix, {}, [&](std::string_view key, const msg::object_ref& object) {
      if (object->rev.value >= from && object->rev.value < end)
        out[object->rev.value].mutations.push_back({prefix, std::string(key), std::string(object->json)});
      return true;
    });
  return out;
}

/// Blocking. An empty string, or what failed.
std::string record_changes(diverged_writer& file, const standby_config& config,
                           const changes_by_index& changes, std::uint64_t& hidden) {
  for (const auto& [index, change] : changes) {
    auto error = keep_diverged_content(config.base_root, config.file_root, change);
    if (error.empty())
      error = file.add(to_lines(index, change, hidden));
    if (!error.empty())
      return error;
  }
  return {};
}

} // namespace

struct fork_healer::state {
  explicit state(role_keeper& keeper) : roles(keeper) {}

  role_keeper& roles;
  bool busy = false;
  bool served = false; ///< the present life of the log is that of an active node
  steady::time_point next_try;
  steady::time_point next_count;
  std::string trouble; ///< as told in facts_.trouble
  std::optional<diverged_writer> file;
  /// Made at the first use: most nodes never need it.
  std::optional<boost::asio::thread_pool> thread;
};

fork_healer::fork_healer(const standby_tools& with, role_keeper& roles)
    : standby_part(with), state_(std::make_shared<state>(roles)) {}

fork_healer::~fork_healer() = default;

void fork_healer::look() {
  auto& now = *state_;
  const auto role = facts_.role.role;
  if (!facts_.paired || facts_.closed)
    return;
  if (role != msg::standby_role::diverged)
    now.served = role == msg::standby_role::active || role == msg::standby_role::promoting;
  if (!now.busy && steady::now() >= now.next_count)
    count_files();
  if (facts_.sink.forked && facts_.fence.now.which < facts_.sink.replayed)
    return; // the history is read periodically, and a stale one would cut entries that both nodes have
  const bool follows = role == msg::standby_role::passive || role == msg::standby_role::yielded;
  const bool needed = role == msg::standby_role::diverged || (follows && fork_index());
  if (now.busy || !needed || steady::now() < now.next_try)
    return;
  now.busy = true;
  begin("heal a fork", [this] { return heal(); });
}

std::optional<std::uint64_t> fork_healer::fork_index() const {
  if (!facts_.sink.forked || facts_.fence.now.which.number == 0)
    return std::nullopt;
  const auto common = msg::last_common_index(facts_.fence, *facts_.sink.forked).value_or(0);
  if (common != std::numeric_limits<std::uint64_t>::max())
    return common;
  // Within one epoch: the active node has lost entries that are still here, and goes on from where its log ends.
  const auto& sink = facts_.sink;
  if (sink.differs) // everything since the start of the epoch is kept for review
    return std::max<std::uint64_t>(facts_.fence.now.index, 1) - 1;
  return sink.on_disk > sink.source_last ? std::optional(sink.source_last) : std::nullopt;
}

void fork_healer::count_files() {
  state_->next_count = steady::now() + between_counts;
  begin("count diverged files", [this]() -> awaitable<void> {
    const auto found = std::make_shared<std::uint64_t>(0);
    auto count = [found, root = config_.base_root] {
      *found = count_diverged(wal::posix_file_system(), root);
      return std::string();
    };
    co_await on_disk(std::move(count));
    facts_.diverged_files = *found;
    if (*found > 0)
      state_->next_count = steady::now() + between_counts_of_some;
  });
}

awaitable<void> fork_healer::heal() {
  auto& now = *state_;
  std::string error;
  try {
    error = co_await next_step();
  } catch (const std::exception& failure) {
    runtime::rethrow_cancellation(failure);
    error = failure.what();
  }
  now.busy = false;
  if (!error.empty()) {
    now.next_try = steady::now() + between_tries;
    msg::log_line("fork_not_healed").with("reason", error).error();
  }
  if (!error.empty() || facts_.trouble == now.trouble)
    facts_.trouble = error;
  now.trouble = error; // the room looks again by itself, twice a second
}

fork_healer::failure_t fork_healer::next_step() {
  if (facts_.role.role != msg::standby_role::diverged) {
    auto record = facts_.role;
    record.role = msg::standby_role::diverged;
    auto error = co_await note(std::move(record), "diverged");
    if (!error.empty())
      co_return error;
  }
  if (std::exchange(state_->served, false)) {
    // The active's history comes by the sink, and the log is read while nobody writes to it.
    facts_.sink = {};
    msg::standby_life next;
    next.follows = true;
    config_.begin_life(std::move(next));
    co_return std::string();
  }
  const auto common = fork_index();
  if (common)
    co_return co_await give_up_own_line(*common);
  if (facts_.sink.forked)
    co_return "this node's log and the active's differ within one epoch, or this node's epochs are not known "
              "yet";
  if (facts_.sink.now.number != 0 && facts_.sink.state != msg::sync_state::connecting)
    co_return co_await follow();
  co_return std::string(); // the active was not reached yet
}

fork_healer::failure_t fork_healer::give_up_own_line(std::uint64_t common) {
  const auto other = *facts_.sink.forked;
  const auto asked = co_await config_.ask->ask(config_.log_writer, log_answer_limit, msg::digests_atom::value,
                                               std::uint64_t{0});
  if (!asked || asked.value->last_index == 0 || !asked.value->error.empty())
    co_return "the log does not respond: " + (asked ? asked.value->error : asked.error);
  const auto own = *asked.value;
  if (own.last_index <= common) { // cut before a crash, or before the sink's last word came
    facts_.sink.forked.reset();
    co_return std::string();
  }
  diverged_head head{facts_.fence.now.which, common + 1, own.last_index, other.now.which.node};
  if (own.first_index > common + 1)
    msg::log_line("diverged_file_incomplete")
        .with("from", common + 1)
        .with("to", own.first_index - 1)
        .with("reason", "these entries were compacted: their objects are listed, but not their deletions")
        .warn();
  auto error = co_await keep_changes(std::move(head), std::max(common + 1, own.first_index));
  if (!error.empty())
    co_return error;
  co_return co_await cut(common, own);
}

fork_healer::failure_t fork_healer::keep_changes(diverged_head head, std::uint64_t first) {
  auto& file = state_->file.emplace(wal::posix_file_system(), config_.base_root);
  auto begin_file = [&file, head] { return file.begin(head, msg::wall_ms() / 1000); };
  auto error = co_await on_disk(std::move(begin_file));
  if (!error.empty())
    co_return error;
  if (file.there_already())
    co_return std::string();
  error = co_await write_changes(head.from, first, head.to);
  if (!error.empty())
    co_return error;
  tell_step("diverged_file");
  if (file.changes() == 0)
    co_return std::string();
  const auto path = config_.base_root + "/diverged/" + file.name() + ".jsonl";
  msg::log_line("standby_diverged")
      .with("changes", file.changes())
      .with("file", path)
      .with("advice", "holdfast ha diverged FILE shows them, --apply writes them again")
      .warn();
  tell("diverged", config_.ha_state()->consensus_id, {{"File", path}, {"Changes", file.changes()}});
  state_->next_count = {};
  co_return std::string();
}

fork_healer::failure_t fork_healer::write_changes(std::uint64_t fork, std::uint64_t first,
                                                  std::uint64_t last) {
  auto& file = *state_->file;
  std::uint64_t hidden = 0;
  const auto read = co_await config_.ask->ask(config_.replay, log_answer_limit, msg::read_atom::value,
                                              msg::consistency::local);
  const auto view = read ? read.value->view : nullptr;
  if (fork < first) {
    if (!view || view->applied_index() + 1 < first)
      co_return "the store is not loaded yet";
    auto add = [&] { return record_changes(file, config_, changes_in(*view, fork, first), hidden); };
    auto error = co_await on_disk(std::move(add));
    if (!error.empty())
      co_return error;
  }
  for (auto next = first; next <= last;) {
    const auto asked = co_await config_.ask->ask(config_.log_writer, log_answer_limit,
                                                 msg::stream_atom::value, next, entries_bytes);
    if (facts_.closed)
      co_return "the standby component is stopping";
    if (!asked || (*asked.value)->entries.empty())
      co_return "entry " + std::to_string(next) + " of the log cannot be read " + asked.error;
    const auto& piece = **asked.value;
    next = piece.entries.back().index.value + 1;
    auto add = [&] { return record_changes(file, config_, changes_in(piece, last, view.get()), hidden); };
    auto error = co_await on_disk(std::move(add));
    if (!error.empty())
      co_return error;
  }
  auto finish = [&file, hidden] { return file.finish(hidden); };
  co_return co_await on_disk(std::move(finish));
}

fork_healer::failure_t fork_healer::cut(std::uint64_t common, const msg::log_digest& own) {
  if ((own.base_index > common || facts_.sink.differs) && facts_.role.complete) {
    auto record = facts_.role; // nothing whole is here until a base has come
    record.complete = false;
    auto error = co_await note(std::move(record), "incomplete");
    if (!error.empty())
      co_return error;
  }
  msg::standby_life next;
  next.follows = true;
  next.cut_after = common;
  next.aside = config_.base_root + "/wal.diverged-" + state_->file->name();
  config_.begin_life(std::move(next));
  // The active node's entries may have arrived already, and may even equal those that were cut. Then only the new sink
  // shows that the cut is done: it reports no fork.
  while (!facts_.closed) {
    co_await pause();
    const auto asked = co_await config_.ask->ask(config_.log_writer, log_answer_limit,
                                                 msg::digests_atom::value, own.asked_index);
    const bool answers = asked && asked.value->asked_index == own.asked_index;
    if (answers && (!asked.value->error.empty() || asked.value->chain != own.chain || !facts_.sink.forked))
      break;
  }
  if (facts_.closed)
    co_return std::string();
  tell_step("cut");
  facts_.sink = {};
  co_return std::string();
}

fork_healer::failure_t fork_healer::follow() {
  auto record = facts_.role;
  record.role = msg::standby_role::passive;
  record.own = facts_.sink.now;
  record.seen = std::max(record.seen, facts_.sink.now);
  co_return co_await note(std::move(record), "following");
}

fork_healer::failure_t fork_healer::note(msg::role_record record, const char* step) {
  const bool kept = co_await state_->roles.note(std::move(record));
  if (!kept)
    co_return "the role is being changed, or could not be written to the disk";
  tell_step(step);
  co_return std::string();
}

fork_healer::failure_t fork_healer::on_disk(std::function<std::string()> work) {
  if (!state_->thread)
    state_->thread.emplace(1);
  return runtime::offload(state_->thread->get_executor(), std::move(work));
}

awaitable<void> fork_healer::pause() const {
  runtime::timer timer(config_.executor, between_questions);
  co_await timer.async_wait(boost::asio::use_awaitable);
}

} // namespace holdfast::standby
