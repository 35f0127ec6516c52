#include "actors/protocol/inspection/inspector.hpp"

#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/inspection/mailbox_counts.hpp"
#include "actors/runtime/inspection/task_list.hpp"
#include "actors/runtime/message_recorder.hpp"
#include "actors/runtime/tasks.hpp"
#include "util/wall_clock.hpp"

#include <algorithm>
#include <future>
#include <tuple>

namespace holdfast::protocol {

namespace {

using runtime::label_text;

constexpr std::size_t most_task_groups = 32;
constexpr std::size_t most_listed_users = 8;
constexpr std::int64_t stalled_connection_ms = 2000;

/// Buckets that grow by a factor of four. Empty ones are left out.
std::vector<time_bucket> buckets_of(const runtime::time_histogram& times) {
  std::vector<time_bucket> out;
  const auto counts = times.take();
  std::uint64_t below_us = 4;
  for (std::size_t at = 0; at < counts.size(); ++at) {
    if (runtime::time_histogram::largest_in(at) >= below_us)
      below_us *= 4;
    if (counts[at] == 0)
      continue;
    if (out.empty() || out.back().below_us != below_us)
      out.push_back({below_us});
    out.back().count += counts[at];
  }
  return out;
}

class actor_inspector {
public:
  actor_inspector(const runtime::actor_card& card, const member_list& members)
      : card_(card), members_(members) {}

  /// The tasks may be read only on their own loop.
  actor_report take(bool with_tasks) {
    const auto row = card_.row();
    out_.actor = shown(row.name);
    out_.purpose = runtime::purpose_of(row.name);
    out_.status = row.state;
    out_.queued = row.mailbox;
    add_messages();
    add_state();
    if (with_tasks)
      add_tasks();
    return std::move(out_);
  }

private:
  [[nodiscard]] std::string shown(std::string_view text) const { return with_member_names(text, members_); }
  [[nodiscard]] std::int64_t ms_since(std::int64_t ns) const {
    return std::max<std::int64_t>(now_ns_ - ns, 0) / 1'000'000;
  }

  [[nodiscard]] wait_report report_of(const runtime::wait_reason& reason, std::int64_t for_ms) const {
    const auto found = std::ranges::find(members_, reason.member, &msg::routed_member::raft_id);
    const auto& member =
        reason.member.empty() || found == members_.end() ? reason.member : found->consensus_id;
    auto text = reason.what + (reason.detail.empty() ? "" : " " + reason.detail);
    if (!member.empty())
      text += " from " + member;
    return {shown(text),
            for_ms,
            std::string(label_text(reason.actor)),
            member,
            std::string(label_text(reason.task)),
            reason.request};
  }

  void add_messages() {
    const auto& recorder = card_.recorder();
    if (const auto step = recorder.now(); step.number != 0 && out_.status == "running") {
      const auto* activity = card_.activity();
      out_.step = activity != nullptr ? activity : "handling " + runtime::word_text(step.word);
      out_.step_ms = ms_since(step.began_ns);
    } else if (const auto last = recorder.read(recorder.count()); last.number != 0) {
      out_.step_ms = ms_since(last.began_ns + last.took_ns);
    } else {
      out_.step_ms = std::max<std::int64_t>(msg::wall_ms() - card_.row().started_ms, 0);
    }
    out_.queued_ms = out_.queued == 0 ? 0 : recorder.waits_ns(now_ns_) / 1'000'000;
    std::map<std::pair<std::string, std::string>, message_count> merged;
    for (const auto& one : card_.queue().rows()) {
      const std::pair key(runtime::word_text(one.type), shown(one.sender));
      auto& sum = merged.try_emplace(key, message_count{key.first, key.second}).first->second;
      sum.queued += one.queued;
      sum.total += one.total;
    }
    for (const auto& [key, sum] : merged)
      out_.messages.push_back(sum);
    out_.waiting = buckets_of(recorder.waits());
    out_.handling = buckets_of(recorder.times());
  }

  void add_state() {
    const auto state = card_.last_state();
    out_.state_age_ms = state ? ms_since(state->at_ns) : -1;
    if (!state)
      return;
    for (const auto& [name, value] : state->facts)
      out_.state.push_back({shown(name), shown(value)});
    if (state->omitted > 0)
      out_.state.push_back({"omitted", fmt::format("{} more lines", state->omitted)});
    for (const auto& [reason, lasted] : state->waits)
      out_.waits.push_back(
          report_of(reason, lasted ? std::max<std::int64_t>(runtime::in_ms(*lasted), 0) : -1));
  }

  static bool is_described(const runtime::task_record& task) {
    return !task.noted.blocking && task.described.what != nullptr;
  }

  [[nodiscard]] std::int64_t wait_ms(const runtime::task_record& task) const {
    return ms_since(is_described(task) ? task.described_ns : std::max(task.step_ns, task.started_ns.load()));
  }

  [[nodiscard]] bool is_stalled(const runtime::task_record& task) const {
    return task.expects_data && task.noted.what == nullptr && wait_ms(task) >= stalled_connection_ms;
  }

  [[nodiscard]] wait_report wait_of(const runtime::task_record& task) const {
    if (is_described(task))
      return report_of(task.described, wait_ms(task));
    if (is_stalled(task))
      return report_of({"its client to send or read data"}, wait_ms(task));
    const auto& noted = task.noted;
    return report_of({noted.what != nullptr ? noted.what : task.awaited(),
                      noted.actor,
                      {},
                      noted.actor != nullptr ? fmt::format("from {}", noted.actor) : "",
                      nullptr,
                      noted.request},
                     wait_ms(task));
  }

  /// Allocates for each group, but not for each task, because a member may have tens of thousands.
  void add_tasks() {
    struct group {
      const runtime::task_record* longest = nullptr;
      runtime::label name = nullptr;
      std::int64_t delay_ms = -1;
      std::uint64_t count = 0;
    };
    std::vector<group> groups;
    std::map<std::tuple<runtime::label, runtime::label, runtime::label, std::string_view, std::string_view>,
             std::size_t>
        places;
    std::map<std::string_view, std::uint64_t> under_way;
    for (const auto& task : card_.tasks().live) {
      const runtime::label name = task.name;
      if (name == nullptr)
        continue;
      const auto delay_ms =
          task.noted.blocking || is_described(task) || is_stalled(task) ? wait_ms(task) : -1;
      const auto place = places.try_emplace(
          {name, task.sender, task.awaited(), task.client, task.described.member}, groups.size());
      auto& into = place.second ? groups.emplace_back() : groups[place.first->second];
      if (place.second || delay_ms > into.delay_ms)
        into = {&task, name, delay_ms, into.count};
      ++into.count;
      ++under_way[task.client];
      ++out_.task_count;
    }
    std::ranges::stable_sort(groups, std::greater{},
                             [](const group& one) { return std::pair(one.delay_ms, one.count); });
    groups.resize(std::min(groups.size(), most_task_groups));
    for (const auto& [task, name, delay_ms, count] : groups)
      out_.tasks.push_back({name, shown(task->client.empty() ? label_text(task->sender) : task->client),
                            count, ms_since(task->started_ns), delay_ms >= 0, task->request, wait_of(*task)});
    for (const auto& [user, rate] : card_.tasks().rates(now_ns_)) {
      const auto found = under_way.find(user);
      out_.users.push_back({shown(user), rate, found == under_way.end() ? 0 : found->second});
    }
    std::ranges::stable_sort(out_.users, std::greater{}, &user_load::per_second);
    out_.users.resize(std::min(out_.users.size(), most_listed_users));
  }

  const runtime::actor_card& card_;
  const member_list& members_;
  const std::int64_t now_ns_ = std::chrono::steady_clock::now().time_since_epoch().count();
  actor_report out_;
};

} // namespace

boost::asio::awaitable<std::vector<actor_report>> inspect_actors(std::vector<runtime::card_ptr> cards,
                                                                 member_list members) {
  using namespace std::chrono_literals;
  auto asked = cards;
  std::erase_if(asked, [](const runtime::card_ptr& card) { return !card->request_state(); });
  const auto described = [&asked] {
    return std::ranges::none_of(asked, &runtime::actor_card::state_requested);
  };
  co_await runtime::wait_until(described, 100ms, 2ms);
  std::vector<actor_report> out;
  out.reserve(cards.size());
  const auto loops_deadline = runtime::clock::now() + 200ms;
  for (const auto& card : cards) {
    auto* loop = card->tasks().own_loop;
    if (loop == nullptr) {
      out.push_back(actor_inspector(*card, members).take(true));
      continue;
    }
    const auto taken = std::make_shared<std::promise<actor_report>>();
    auto report = taken->get_future();
    const auto is_ready = [&report] { return report.wait_for(0s) == std::future_status::ready; };
    boost::asio::post(
        *loop, [card, members, taken] { taken->set_value(actor_inspector(*card, members).take(true)); });
    const bool complete = co_await runtime::wait_until(is_ready, loops_deadline - runtime::clock::now(), 1ms);
    out.push_back(complete ? report.get() : actor_inspector(*card, members).take(false));
    if (!complete)
      out.back().state.push_back({"tasks", "unknown, because its thread is busy"});
  }
  co_return out;
}

} // namespace holdfast::protocol
