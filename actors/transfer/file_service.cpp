#include "actors/transfer/file_service.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/runtime/inspection/waits.hpp"
#include "actors/runtime/tasks.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <utility>

namespace holdfast::transfer {

using boost::asio::awaitable;

namespace {

/// A little under two ticks, so that every second tick probes.
constexpr auto root_probe_interval = std::chrono::milliseconds(900);

template <class Answer>
awaitable<void> pass_answer_to(std::shared_ptr<void> owner, awaitable<Answer> call,
                               std::function<void(Answer)> done) {
  const auto kept = std::move(owner); // `call` refers to it
  Answer answer;
  try {
    answer = co_await std::move(call);
  } catch (const std::exception& failed) {
    runtime::rethrow_cancellation(failed);
    answer.why = {msg::outcome::unavailable, std::string("The file service failed: ") + failed.what()};
  }
  done(std::move(answer));
}

} // namespace

file_service::file_service(transfer_config config)
    : config_(std::move(config)), current_(std::make_shared<transfer>(config_)) {}

root_state& file_service::root() {
  auto& state = config_.worker->root;
  if (!state)
    state = std::make_shared<root_state>();
  return *state;
}

void file_service::poke() {
  watch_root();
  current_->poke();
}

void file_service::close() {
  mode_ = mode::closed;
  if (const auto& monitor = root().monitor)
    monitor->detach();
  current_->close();
  // These count as references to actors that are to end.
  config_.replay = nullptr;
  config_.consensus = nullptr;
  config_.links = nullptr;
  config_.watchers = nullptr;
}

void file_service::on_frame(const std::string& member, const msg::frame_ptr& frame) {
  current_->on_frame(member, frame);
  if (!current_->take_root_check() || mode_ != mode::serving)
    return;
  root().probe_syncs = true;
  root().next_probe = {};
  watch_root();
}

void file_service::on_setup(msg::files_setup_ptr setup) {
  if (setup)
    setup_ = setup;
  current_->on_setup(std::move(setup));
  watch_root();
}

void file_service::on_holder(msg::content_holder_ptr holder) {
  holder_ = holder;
  current_->on_holder(std::move(holder));
}

void file_service::watch_root() {
  if (mode_ == mode::closed)
    return;
  auto& state = root();
  const auto now = runtime::clock::now();
  if (state.monitor && !state.failure_handled) {
    state.hang.observe(now, state.monitor->activity());
    current_->set_root_stalled(state.hang.is_stalled());
    if (state.hang.is_hung())
      state.monitor->fail({root_failure::cause::hang, config_.file_root + ": the disk does not respond"});
    handle_failure();
  }
  if (mode_ == mode::starting && !state.trouble.empty()) // it failed before the actor restarted
    relay();
  if (now < state.next_probe)
    return;
  // An earlier user of the disk may still have work under way. After a failure, none of its new calls reach the disk.
  if (mode_ != mode::serving && !(state.failure_handled ? may_reopen() : config_.worker->user.expired()))
    return;
  if (!state.probing.expired())
    return;
  const auto probing = std::make_shared<int>();
  state.probing = probing;
  auto work = [self = shared_from_this(), probing, opens = mode_ != mode::serving] {
    return opens ? self->try_opening() : self->probe();
  };
  runtime::spawn(config_.executor, "file_service.watch_root", std::move(work));
}

/// A call to a hung disk may never return, and would change the root unnoticed if it did. So the root is opened only on a file
/// system that has no such call, and with new threads.
bool file_service::may_reopen() {
  auto& state = root();
  std::erase_if(state.abandoned, [](const auto& use) { return use->is_released(); });
  const bool released = state.monitor->is_released();
  if (released && state.abandoned.empty())
    return true;
  const auto present = state.history->mounts.file_system(config_.file_root);
  const auto waits_there = [&present](const auto& use) { return use->file_system() == present; };
  if (std::ranges::any_of(state.abandoned, waits_there) || (!released && waits_there(state.monitor)))
    return false;
  if (!released && std::ranges::count(state.abandoned, state.monitor) == 0) {
    state.abandoned.push_back(state.monitor);
    state.history = std::make_shared<root_history>(root_history{state.history->mounts, true});
    state.probing.reset();
    config_.worker->replace_threads();
  }
  return true;
}

awaitable<void> file_service::probe() {
  auto& state = root();
  state.next_probe = runtime::clock::now() + root_probe_interval;
  // While a call waits, the probe's own read must not count as progress of the disk.
  const auto idle_depth = std::exchange(state.probe_syncs, false) ? probe_depth::synced : probe_depth::device;
  const auto depth = state.hang.is_waiting() ? probe_depth::cached : idle_depth;
  auto run = [monitor = state.monitor, depth] {
    monitor->probe(depth);
    return true;
  };
  co_await config_.worker->run(work_lane::probe, std::move(run));
}

awaitable<void> file_service::try_opening() {
  if (mode_ == mode::closed)
    co_return;
  auto& state = root();
  // This is posted before the failed call returns, so `transfer` is closed before it sees the error.
  auto on_failure = [executor = config_.executor, weak = weak_from_this()] {
    boost::asio::post(executor, [weak] {
      if (const auto self = weak.lock())
        self->handle_failure();
    });
  };
  const auto monitor = std::make_shared<root_monitor>(config_.file_root, std::move(on_failure));
  if (const auto before = std::exchange(state.monitor, monitor))
    before->detach();
  state.failure_handled = false;
  state.hang = {};
  auto user = std::make_shared<int>();
  config_.worker->user = user;
  // Only work that runs on the worker calls this, so the worker is there.
  auto aside = [worker = config_.worker.get()](std::function<void()> work) {
    worker->begin(work_lane::syncing, std::move(work));
  };
  blob_area_options options{config_.files_limit, msg::wall_ms, config_.pace, aside, !state.trouble.empty()};
  options.log_reserve = config_.log_reserve;
  auto open_it = [path = config_.file_root, history = state.history, monitor, options = std::move(options)] {
    return open_root(path, *history, monitor, options);
  };
  auto disk = co_await config_.worker->run(work_lane::probe, std::move(open_it));
  if (mode_ == mode::closed || monitor->failure())
    co_return;
  state.backoff.opened(runtime::clock::now());
  if (std::exchange(mode_, mode::serving) == mode::starting) {
    current_->attach(std::move(disk), std::move(user));
    co_return;
  }
  const auto reason = std::exchange(state.trouble, {});
  msg::log_line("files_served_again")
      .with("reason", reason)
      .journal("The file root works again after this failure: " + reason + ".")
      .info();
  replace(config_.worker, std::move(disk), std::move(user));
}

void file_service::handle_failure() {
  if (mode_ == mode::closed)
    return;
  auto& state = root();
  const auto failure = state.monitor->failure();
  if (!failure || std::exchange(state.failure_handled, true))
    return;
  config_.worker->begin(work_lane::probe, [monitor = state.monitor] { monitor->close_all(); });
  const auto now = runtime::clock::now();
  state.next_probe = now + state.backoff.failed(now, failure->found_by == root_failure::cause::request);
  state.hung = failure->found_by == root_failure::cause::hang;
  if (std::exchange(state.trouble, failure->reason).empty())
    msg::log_line("files_not_served")
        .with("reason", failure->reason)
        .journal("The file root cannot be used: " + failure->reason + ".")
        .warn();
  if (mode_ == mode::relaying)
    current_->set_root_trouble(state.trouble, state.hung);
  else
    relay();
}

void file_service::relay() {
  auto& state = root();
  if (!state.spare_worker)
    state.spare_worker = std::make_shared<file_worker>();
  mode_ = mode::relaying;
  const auto interrupted = calls_;
  replace(state.spare_worker, empty_root(), nullptr);
  interrupted->abort(current_->not_ready());
  msg::resolve_error(
      "files_not_shown"); // the root's failure replaces it, and the whole tree is compared on its return
}

void file_service::replace(std::shared_ptr<file_worker> worker, opened_root disk,
                           std::shared_ptr<void> user) {
  auto config = config_;
  config.worker = std::move(worker);
  const auto before = std::exchange(current_, std::make_shared<transfer>(std::move(config)));
  before->close();
  calls_ = std::make_shared<pending_calls>();
  current_->succeed(*before);
  current_->set_root_trouble(root().trouble, root().hung);
  current_->attach(std::move(disk), std::move(user));
  current_->on_setup(setup_);
  current_->on_holder(holder_);
}

template <class Answer>
awaitable<Answer> file_service::until_failure(awaitable<Answer> call) {
  const auto answer = std::make_shared<runtime::watched_value<Answer>>();
  auto done = calls_->track<Answer>([answer](Answer got) { answer->set(std::move(got)); });
  if (done)
    runtime::spawn(config_.executor, "file_service.call",
                   pass_answer_to<Answer>(current_, std::move(call), std::move(done)));
  const runtime::waiting_for waiting("the file root", "transfer", {}, {}, "file_service.call");
  while (answer->version() == 0)
    co_await answer->changed(0, runtime::clock::time_point::max());
  auto out = answer->get();
  answer->set({}); // an upload ends when its landing is dropped
  co_return out;
}

awaitable<msg::landing_result> file_service::receive(msg::upload_wish_ptr wish) {
  const auto calls = calls_;
  auto out = co_await until_failure(current_->receive(std::move(wish)));
  out.to = abortable(std::move(out.to), calls);
  co_return out;
}

awaitable<msg::source_result> file_service::open_upload(std::string upload) {
  const auto calls = calls_;
  auto out = co_await until_failure(current_->open_upload(std::move(upload)));
  out.from = abortable(std::move(out.from), calls, nullptr);
  co_return out;
}

awaitable<msg::source_result> file_service::open(msg::blob what, bool here) {
  for (;;) {
    const auto calls = calls_;
    // A relayed download continues after the root has returned. It uses no disk, so it delays nobody.
    const std::shared_ptr<void> owner = mode_ == mode::relaying ? current_ : nullptr;
    auto out = co_await until_failure(current_->open(what, here));
    if (calls->is_aborted() || (out.why && calls != calls_))
      continue; // the root failed or returned meanwhile
    out.from = abortable(std::move(out.from), calls, owner);
    co_return out;
  }
}

} // namespace holdfast::transfer
