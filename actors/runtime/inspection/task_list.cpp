#include "actors/runtime/inspection/task_list.hpp"

#include <utility>

namespace holdfast::runtime {

namespace {

constexpr std::int64_t rate_window_ns = 2'000'000'000;
/// For each window. A user who floods the server is among the first to appear in it.
constexpr std::size_t most_counted_users = 256;

} // namespace

label task_record::awaited() const {
  if (!noted.blocking && described.what != nullptr)
    return described.what;
  return noted.actor != nullptr ? noted.actor : noted.what != nullptr ? noted.what : "the network";
}

void task_list::advance(std::int64_t now_ns) {
  const auto window = now_ns / rate_window_ns;
  if (window <= window_)
    return;
  previous_ = std::exchange(current_, {});
  if (std::exchange(window_, window) + 1 != window)
    previous_.clear();
}

void task_list::count_requests(std::string_view user, std::uint64_t requests, std::int64_t now_ns) {
  advance(now_ns);
  if (const auto found = current_.find(user); found != current_.end())
    found->second += requests;
  else if (current_.size() < most_counted_users)
    current_.emplace(user, requests);
}

task_list::user_counts task_list::rates(std::int64_t now_ns) {
  advance(now_ns);
  auto out = previous_;
  for (const auto& [user, count] : current_)
    out[user] += count;
  const auto span_ns = static_cast<std::uint64_t>(rate_window_ns + now_ns % rate_window_ns);
  for (auto& [user, count] : out)
    count = (count * 1'000'000'000 + span_ns - 1) / span_ns;
  return out;
}

void note_wait(label what, bool blocking, label actor, std::uint64_t request) {
  if (current_task != nullptr && (current_task->noted.what == nullptr || request != 0))
    current_task->noted = {what, actor, request, blocking};
}

waiting_for::waiting_for(label what, label actor, std::string member, std::string detail, label task_name,
                         std::uint64_t request) {
  if (current_task == nullptr)
    return;
  task_ = current_task->shared_from_this();
  outer_ = std::exchange(task_->described,
                         {what, actor, std::move(member), std::move(detail), task_name, request});
  outer_since_ns_ = std::exchange(task_->described_ns, task_->step_ns);
}

waiting_for::~waiting_for() {
  if (!task_)
    return;
  task_->described = std::move(outer_);
  task_->described_ns = outer_since_ns_;
}

void name_task(label name, std::string_view peer) {
  if (current_task == nullptr)
    return;
  current_task->name.store(name, std::memory_order_relaxed);
  current_task->client = peer.substr(0, peer.rfind(':'));
}

void expect_data() {
  if (current_task != nullptr)
    current_task->expects_data = true;
}

void set_task_user(std::string_view user) {
  if (current_task == nullptr || std::exchange(current_task->has_user, true))
    return;
  current_task->client = user;
  current_task->list->count_requests(user, 1, current_task->step_ns);
}

label current_task_name() {
  return current_task == nullptr ? nullptr : current_task->name.load();
}

std::uint64_t current_request() {
  return current_task == nullptr ? 0 : current_task->request;
}

} // namespace holdfast::runtime
