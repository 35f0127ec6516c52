// The active node moves job logs from the store to files, and rewrites packs that deleted jobs have left sparse.
//
// A file is on a majority before a transaction refers to it, and that transaction removes the text that the file replaces.
// A failover at any point therefore leaves at most a file without a name, which `transfer` deletes.
#include "actors/api/files/commit_rules.hpp"
#include "actors/api/files/receive_body.hpp"
#include "actors/api/rebar/jobs/log_reader.hpp"
#include "actors/api/rebar/maintenance.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/tasks.hpp"
#include "crypto/digest.hpp"
#include "crypto/random.hpp"
#include "messages/log_repack.hpp"
#include "objects/proposed/proposed_writes.hpp"
#include "rebar/jobs/job_log.hpp"
#include "rebar/jobs/log_backlog.hpp"
#include "util/log_line.hpp"

#include <algorithm>
#include <chrono>

namespace holdfast::api {

/// Both tasks call step() repeatedly, and rest for as long as it returns.
class log_file_task {
public:
  template <class T>
  using awaitable = boost::asio::awaitable<T>;
  using pause = std::chrono::milliseconds;

  explicit log_file_task(active_term& term) : term_(term) {}
  virtual ~log_file_task() = default;

  awaitable<void> run() {
    for (pause rest{250};;) {
      co_await term_.rest(rest);
      if (term_.ended.get())
        co_return;
      rest = after_refusal;
      try {
        rest = co_await step();
      } catch (const api_error&) { // too many wait for the worker, or the voters have changed
      } catch (const std::exception& failure) {
        runtime::rethrow_cancellation(failure);
        msg::log_line("job_log_moving").with("reason", failure.what()).error();
      }
    }
  }

protected:
  using file_planner = std::function<msg::transaction(const msg::view_ptr&)>;
  static constexpr pause after_refusal{5'000};
  static constexpr int most_tries = 5;

  virtual awaitable<pause> step() = 0;

  /// Writes file_ to a majority, and to the standby of a pair.
  awaitable<bool> write_file(std::string_view key, std::string_view text) {
    msg::upload_wish wish;
    wish.id = net::random_text(24);
    wish.principal = "system";
    wish.superuser = true;
    wish.prefix = job_logs_prefix;
    wish.key = key;
    wish.length = text.size();
    written_ = runtime::clock::now();
    const auto kept = co_await keep_text(term_.shared.files, wish, text);
    if (kept.why) {
      if (kept.why.status != msg::outcome::unsupported && written_ >= next_warning_) {
        msg::log_line("job_log_stays").with("file", wish.key).with("reason", kept.why.text).warn();
        next_warning_ = written_ + std::chrono::minutes(1);
      }
      co_return false;
    }
    file_ = kept.what;
    held_.holders = kept.holders;
    const auto copies = co_await term_.shared.spread(file_);
    co_return copies != msg::content_copies::refused;
  }

  /// Commits a transaction that refers to file_. `plan` runs on a worker, and must own what it uses.
  awaitable<msg::write_status> commit(const file_planner& plan, int tries) {
    auto status = msg::write_status::conflict;
    for (; tries > 0 && status == msg::write_status::conflict; --tries) {
      auto read = co_await term_.shared.store.read(msg::consistency::linear);
      if (!read.view)
        co_return msg::write_status::not_done;
      auto work = [plan, view = std::move(read.view)] {
        return std::make_shared<msg::transaction>(plan(view));
      };
      const auto tx = co_await term_.auth.run_blocking(std::move(work));
      if (tx->mutations.empty()) // the logs have changed
        co_return msg::write_status::applied;
      if (!prepare(*tx))
        co_return msg::write_status::not_done;
      const msg::transaction_ptr proposal = tx;
      const auto result = co_await term_.shared.store.write(proposal);
      status = result.status;
    }
    co_return status;
  }

  /// The same for a small plan. It runs on the loop, over the appends that are under way, and so does not lose to them.
  awaitable<msg::write_status> commit_in_line(const file_planner& plan) {
    const auto proposed = term_.shared.proposed;
    auto status = msg::write_status::conflict;
    for (int tries = 0; tries < most_tries && status == msg::write_status::conflict; ++tries) {
      const auto read = co_await term_.shared.store.read(msg::consistency::local);
      if (!read.view)
        co_return msg::write_status::not_done;
      const auto basis = proposed->over(read.view);
      auto tx = plan(basis.view);
      if (tx.mutations.empty())
        co_return msg::write_status::applied;
      if (!prepare(tx))
        co_return msg::write_status::not_done;
      const auto verdict = proposed->judge(tx, basis, read.view.get());
      if (verdict.outdated || verdict.wait_for) {
        co_await term_.rest(pause(20));
        continue;
      }
      std::uint64_t applied_at = 0;
      const auto write = proposed->add(std::move(tx), basis);
      const std::shared_ptr<void> end(nullptr, [&](void*) { proposed->end(write, applied_at); });
      const auto result = co_await term_.shared.store.write(write->tx);
      status = result.status;
      applied_at = status == msg::write_status::applied ? result.index : 0;
    }
    co_return status;
  }

  static bool is_refusal(msg::write_status status) {
    return status != msg::write_status::applied && status != msg::write_status::conflict;
  }

  active_term& term_;
  msg::blob file_;

private:
  /// False if file_ may no longer get a name.
  bool prepare(msg::transaction& tx) const {
    constexpr std::chrono::minutes surely_pinned{5}; // members keep a file without a name for 15 minutes
    if (const auto members = term_.shared.routing()) // they may be others than when it was written
      require_majority(held_, *members);
    tx.principal = "system";
    tx.time = term_.shared.now();
    return !term_.ended.get() && runtime::clock::now() - written_ < surely_pinned;
  }

  file_commit held_;
  runtime::clock::time_point written_;
  runtime::clock::time_point next_warning_;
};

class log_mover final : public log_file_task {
public:
  using log_file_task::log_file_task;

private:
  using batch_ptr = std::shared_ptr<log_batch>;

  awaitable<pause> step() override {
    constexpr pause shortest{250};
    constexpr pause longest{1'000};
    constexpr std::chrono::seconds idle_check{5}; // logs become idle without any write
    const auto began = runtime::clock::now();
    auto read = co_await term_.shared.store.read(msg::consistency::local);
    if (!read.view)
      co_return shortest;
    const std::pair changes(read.view->last_change(job_logs_prefix), read.view->last_change("jobs"));
    if (changes == seen_ && began < seen_at_ + idle_check)
      co_return shortest;
    const auto id = unused_pack_id(*read.view);
    auto look = [backlog = backlog_, view = std::move(read.view), now = term_.shared.now()] {
      return std::make_shared<log_batch>(backlog->next(*view, now));
    };
    const auto batch = co_await term_.auth.run_blocking(std::move(look));
    if (batch->separate.empty() && batch->packed.empty()) {
      seen_ = changes;
      seen_at_ = runtime::clock::now();
      const auto rest = std::chrono::duration_cast<pause>(20 * (seen_at_ - began));
      co_return std::clamp(rest, shortest, longest);
    }
    const bool packed = co_await move_packed(batch, id);
    const bool separate = co_await move_separate(batch);
    co_return (packed && separate ? pause(0) : after_refusal);
  }

  awaitable<bool> move_separate(const batch_ptr& batch) {
    for (const auto& moved : batch->separate) {
      const auto key = log_parts_key(moved.job);
      const bool written = co_await write_file(key, moved.text);
      if (!written)
        co_return false;
      const file_planner plan = [&](const msg::view_ptr& view) {
        return plan_log_part(view, moved, file_, term_.shared.now());
      };
      const auto status = co_await commit_in_line(plan);
      if (is_refusal(status))
        co_return false;
    }
    co_return true;
  }

  static std::span<const log_move> first_step(std::span<const log_move> moves) {
    std::size_t count = 0;
    std::size_t changes = 0;
    for (const auto& moved : moves) {
      changes += moved.end - moved.first + 2; // with its head and its slices
      if (count > 0 && changes > most_pieces_in_line)
        break;
      ++count;
    }
    return moves.first(count);
  }

  /// An append to any of the logs fails the transaction, which is then repeated in small steps.
  awaitable<bool> move_packed(const batch_ptr& batch, std::uint64_t id) {
    if (batch->packed.empty())
      co_return true;
    const auto text = lay_out_pack(batch->packed);
    const bool written = co_await write_file("pack", text);
    if (!written)
      co_return false;
    const log_pack pack{id, file_};
    const file_planner whole = [batch, pack, now = term_.shared.now()](const msg::view_ptr& view) {
      return plan_log_slices(view, batch->packed, pack, now);
    };
    auto status = co_await commit(whole, 1);
    if (status != msg::write_status::conflict)
      co_return !is_refusal(status);
    for (std::span<const log_move> rest(batch->packed); !rest.empty();) {
      const auto moves = first_step(rest);
      rest = rest.subspan(moves.size());
      const file_planner plan = [&](const msg::view_ptr& view) {
        return plan_log_slices(view, moves, pack, term_.shared.now());
      };
      status = co_await commit_in_line(plan);
      if (is_refusal(status))
        co_return false;
    }
    co_return true;
  }

  std::shared_ptr<log_backlog> backlog_ = std::make_shared<log_backlog>();
  std::pair<msg::revision, msg::revision> seen_; ///< changes of logs and jobs when nothing was due
  runtime::clock::time_point seen_at_;
};

class log_repacker final : public log_file_task {
public:
  using log_file_task::log_file_task;

private:
  awaitable<pause> step() override {
    constexpr pause interval{2'000};
    constexpr pause after_failure{60'000};
    const auto began = runtime::clock::now();
    const auto found = co_await survey();
    const auto rest = std::chrono::duration_cast<pause>(20 * (runtime::clock::now() - began));
    if (!found.orphans.empty()) {
      co_await remove_orphans(found.orphans);
      co_return interval;
    }
    bool complete = true;
    for (const auto& group : found.groups) {
      const bool done = co_await repack(group);
      complete = complete && done;
    }
    co_return (complete ? std::clamp(rest, interval, after_failure) : after_failure);
  }

  /// Empty while a purge is in progress, because it may yet empty the packs.
  awaitable<pack_survey> survey() {
    constexpr int most_deferrals = 30;
    const auto read = co_await term_.shared.store.read(msg::consistency::local);
    if (!read.view)
      co_return pack_survey();
    const auto before = sparse_;
    if (const auto changed = read.view->last_change(log_packs_prefix); changed != counted_) {
      auto count = [view = read.view] { return sparse_bytes(*view); };
      sparse_ = co_await term_.auth.run_blocking(std::move(count));
      counted_ = changed;
    }
    if (!may_have_orphans_ && (sparse_ == 0 || (sparse_ > before && ++deferrals_ < most_deferrals)))
      co_return pack_survey();
    deferrals_ = 0;
    auto look = [view = read.view] { return survey_packs(*view); };
    auto found = co_await term_.auth.run_blocking(std::move(look));
    may_have_orphans_ = !found.orphans.empty();
    co_return found;
  }

  awaitable<void> remove_orphans(const std::vector<std::string>& jobs) {
    const auto read = co_await term_.shared.store.read(msg::consistency::linear);
    if (!read.view)
      co_return;
    auto plan = [view = read.view, jobs] { return plan_orphan_removal(view, jobs); };
    const auto tx = co_await term_.auth.run_blocking(std::move(plan));
    if (!tx.mutations.empty())
      co_await write_as_system(term_.shared, tx);
  }

  /// Shorter than the file if that cannot be read.
  awaitable<std::string> read_file(msg::blob file) {
    log_reader reader(term_.shared.files, "", "", std::vector(1, log_extent{file, 0, file.size}), "");
    std::string out;
    try {
      for (bool more = true; more;) {
        const auto piece = co_await reader.next();
        out += piece;
        more = !piece.empty();
      }
    } catch (const api_error&) { // `transfer` reports missing content
    }
    co_return out;
  }

  awaitable<bool> repack(const std::vector<sparse_pack>& group) {
    const auto readable = std::make_shared<std::vector<sparse_pack>>();
    std::string text;
    for (const auto& pack : group) {
      if (term_.ended.get())
        co_return false;
      const auto content = co_await read_file(pack.file);
      // A corrupt copy must not replace the other members' good ones under a new digest.
      auto check = [content, id = pack.file.id] { return net::sha256(content) == id.sha256; };
      const bool intact = co_await term_.auth.run_blocking(std::move(check));
      if (!intact)
        continue;
      readable->push_back(pack);
      for (const auto& entry : pack.slices)
        text.append(content, entry.second.offset, entry.second.size);
    }
    if (text.empty())
      co_return false;
    const bool written = co_await write_file(msg::repack_upload_key, text);
    if (!written)
      co_return false;
    const file_planner plan = [readable, file = file_](const msg::view_ptr& view) {
      return plan_repack(view, *readable, {unused_pack_id(*view), file});
    };
    const auto status = co_await commit(plan, most_tries);
    co_return !is_refusal(status);
  }

  msg::revision counted_;
  std::uint64_t sparse_ = 0; ///< sparse_bytes() at counted_
  int deferrals_ = 0;
  bool may_have_orphans_ = true; ///< an earlier release may have been active before this term
};

runtime::task move_job_logs(std::shared_ptr<active_term> term) {
  log_mover mover(*term);
  co_await mover.run();
}

runtime::task repack_job_logs(std::shared_ptr<active_term> term) {
  log_repacker repacker(*term);
  co_await repacker.run();
}

} // namespace holdfast::api
