#include "actors/runtime/actor_directory.hpp"

#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/inspection/mailbox_counts.hpp"
#include "actors/runtime/inspection/task_list.hpp"
#include "actors/runtime/mark_ring.hpp"
#include "actors/runtime/message_recorder.hpp"
#include "actors/runtime/recording.hpp"
#include "actors/runtime/running_actor.hpp"
#include "util/log_line.hpp"

#include <algorithm>

namespace holdfast::runtime {

namespace {

/// For a counter that one thread writes: it needs no locked instruction.
void add_alone(std::atomic<std::uint64_t>& counter, std::uint64_t more) {
  counter.store(counter.load(std::memory_order_relaxed) + more, std::memory_order_relaxed);
}

template <class T>
void raise_to(std::atomic<T>& mark, T value) {
  auto seen = mark.load(std::memory_order_relaxed);
  while (seen < value && !mark.compare_exchange_weak(seen, value, std::memory_order_relaxed)) {
  }
}

} // namespace

std::string_view to_string(life_state state) {
  switch (state) {
  case life_state::starting:
    return "starting";
  case life_state::running:
    return "running";
  case life_state::suspended:
    return "suspended";
  case life_state::restarting:
    return "restarting";
  case life_state::failed:
    return "failed";
  case life_state::stopped:
    return "stopped";
  case life_state::away:
    return "away";
  }
  return "unknown";
}

actor_card::actor_card(std::string name, std::string parent, std::shared_ptr<mark_ring> marks)
    : name_(std::move(name)), parent_(std::move(parent)), recorder_(std::make_unique<message_recorder>()),
      marks_(marks ? std::move(marks) : std::make_shared<mark_ring>()), label_(intern(name_)),
      queue_(std::make_unique<mailbox_counts>()), tasks_(std::make_unique<task_list>()) {}

actor_card::~actor_card() = default;

void actor_card::born(std::uint64_t actor_id, std::int64_t wall_ms) {
  id_.store(actor_id, std::memory_order_relaxed);
  started_ms_.store(wall_ms, std::memory_order_relaxed);
  earlier_messages_.store(messages_.load(std::memory_order_relaxed), std::memory_order_relaxed);
  mailbox_.store(0, std::memory_order_relaxed);
  recorder_->forget_mailbox();
  queue_->clear();
  suspend(false);
  caught_up(suspensions());
  set_state(life_state::running);
  const std::lock_guard lock(error_mutex_);
  ++lives_.born;
}

void actor_card::died(std::string_view reason, bool killed) {
  this_thread_actors.leave(this);
  mailbox_.store(0, std::memory_order_relaxed);
  queue_->clear();
  on_state_request(nullptr);
  if (state() != life_state::failed && state() != life_state::away)
    set_state(life_state::stopped);
  if (!reason.empty())
    set_last_error(reason, killed);
  const std::lock_guard lock(error_mutex_);
  ++lives_.ended;
  lives_.last_end = reason;
}

life_count actor_card::lives() const {
  const std::lock_guard lock(error_mutex_);
  return lives_;
}

void actor_card::set_watches(std::vector<std::string> watches, std::vector<std::string> watched_by) {
  const std::lock_guard lock(error_mutex_);
  watches_ = std::move(watches);
  watched_by_ = std::move(watched_by);
}

void actor_card::arrived(const void* message) {
  recorder_->arrived(message);
  raise_to(mailbox_high_, mailbox_.fetch_add(1, std::memory_order_relaxed) + 1);
}

void actor_card::enqueued(std::uint64_t word, label sender) {
  if (!recording())
    return;
  const auto* running = this_thread_actors.current();
  queue_->add(word, sender != nullptr ? sender : running != nullptr ? running->label_ : "daemon", sender == nullptr);
}

label actor_card::dequeued(std::uint64_t word, label sender) {
  return recording() ? queue_->remove(word, sender) : sender;
}

void actor_card::publish_state(const std::function<void(actor_state&)>& describe) {
  auto next = std::make_shared<actor_state>();
  try {
    describe(*next);
  } catch (const std::exception& error) { // a description must not end its actor
    next->add("incomplete", "{}", error.what());
  }
  next->at_ns = std::chrono::steady_clock::now().time_since_epoch().count();
  const std::lock_guard lock(error_mutex_);
  last_state_ = std::move(next);
  state_requested_ = false;
}

std::shared_ptr<const actor_state> actor_card::last_state() const {
  const std::lock_guard lock(error_mutex_);
  return last_state_;
}

void actor_card::on_state_request(std::function<void()> request) {
  const std::lock_guard lock(error_mutex_);
  state_request_.swap(request);
}

// A suspended actor is not asked, because its supervisor would take the response for progress.
bool actor_card::request_state() {
  std::unique_lock lock(error_mutex_);
  const auto request = state_request_;
  lock.unlock();
  if (!request || suspended() || state_requested_.exchange(true))
    return false;
  request();
  return true;
}

void actor_card::begins(const void* message, std::uint64_t word, label sender, std::int64_t now_ns) {
  recorder_->begins(message, word, sender, now_ns);
  this_thread_actors.enter(this);
}

void actor_card::skipped() {
  recorder_->skipped();
  queue_->undo_remove();
  this_thread_actors.leave(this);
}

std::int64_t actor_card::began_ns() const {
  return recorder_->began_ns();
}

void actor_card::log_slow_step(std::uint64_t busy_ns) {
  constexpr std::int64_t minute_ns = 60'000'000'000;
  const auto message = recorder_->now();
  if (message.began_ns < quiet_until_ns_)
    return;
  quiet_until_ns_ = message.began_ns + minute_ns;
  msg::log_line("slow_step")
      .with("name", name_)
      .with("message", word_text(message.word))
      .with("us", busy_ns / 1000)
      .info();
}

void actor_card::handled(std::uint64_t busy_ns, std::string_view client) {
  constexpr std::uint64_t slow_step_ns = 5'000'000;
  if (busy_ns > slow_step_ns && unit() != nullptr)
    log_slow_step(busy_ns);
  recorder_->handled(busy_ns, client);
  set_activity(nullptr);
  this_thread_actors.leave(this);
  add_alone(messages_, 1);
  add_alone(busy_ns_, busy_ns);
  raise_to(longest_ns_, busy_ns);
  mailbox_.fetch_sub(1, std::memory_order_relaxed);
}

void actor_card::set_last_error(std::string_view text, bool killed) {
  const std::lock_guard lock(error_mutex_);
  last_error_ = text;
  killed_ = killed;
}

msg::actor_row actor_card::row() const {
  msg::actor_row row;
  row.name = name_;
  row.parent = parent_;
  row.state = to_string(suspended_by_operator() ? life_state::suspended : state());
  row.id = id_.load(std::memory_order_relaxed);
  row.messages = messages_.load(std::memory_order_relaxed);
  row.earlier_messages = earlier_messages_.load(std::memory_order_relaxed);
  row.busy_ns = busy_ns_.load(std::memory_order_relaxed);
  row.longest_ns = longest_ns_.load(std::memory_order_relaxed);
  // A message can be counted out before the sender counted it in, and a dead actor's mailbox is zeroed while
  // messages still arrive: never show a negative depth.
  row.mailbox =
      static_cast<std::uint64_t>(std::max<std::int64_t>(0, mailbox_.load(std::memory_order_relaxed)));
  row.mailbox_high = static_cast<std::uint64_t>(mailbox_high_.load(std::memory_order_relaxed));
  row.restarts = restarts();
  row.started_ms = started_ms_.load(std::memory_order_relaxed);
  const std::lock_guard lock(error_mutex_);
  row.last_error = last_error_;
  row.killed = killed_;
  row.watches = watches_;
  row.watched_by = watched_by_;
  return row;
}

actor_directory::actor_directory() : marks_(std::make_shared<mark_ring>()) {}

card_ptr actor_directory::open(std::string_view name, std::string_view parent) {
  const std::lock_guard lock(mutex_);
  const auto found = cards_.find(name);
  if (found != cards_.end())
    return found->second;
  auto card = std::make_shared<actor_card>(std::string(name), std::string(parent), marks_);
  if (const auto above = cards_.find(parent); above != cards_.end())
    card->run_in(above->second->unit());
  cards_.emplace(card->name(), card);
  return card;
}

card_ptr actor_directory::find(std::string_view name) const {
  const std::lock_guard lock(mutex_);
  const auto found = cards_.find(name);
  return found == cards_.end() ? nullptr : found->second;
}

void actor_directory::drop(std::string_view name) {
  const std::lock_guard lock(mutex_);
  const auto found = cards_.find(name);
  if (found != cards_.end())
    cards_.erase(found);
}

std::vector<msg::actor_row> actor_directory::rows() const {
  const std::lock_guard lock(mutex_);
  std::vector<msg::actor_row> rows;
  rows.reserve(cards_.size());
  for (const auto& [name, card] : cards_)
    rows.push_back(card->row());
  return rows;
}

std::vector<card_ptr> actor_directory::cards() const {
  const std::lock_guard lock(mutex_);
  std::vector<card_ptr> out;
  out.reserve(cards_.size());
  for (const auto& [name, card] : cards_)
    out.push_back(card);
  return out;
}

} // namespace holdfast::runtime
