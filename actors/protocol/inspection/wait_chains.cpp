#include "actors/protocol/inspection/wait_chains.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace holdfast::protocol {

namespace {

constexpr std::int64_t notable_wait_ms = 100;
constexpr std::uint64_t notable_rate = 50; ///< requests per second
constexpr std::size_t most_steps = 12;

std::string duration_text(std::int64_t ms) {
  return ms < 1000 ? fmt::format("{} ms", ms) : fmt::format("{:.1f} s", static_cast<double>(ms) / 1000);
}

/// Why the actor does not get to its messages. Empty: it does.
std::string obstacle_of(const actor_report& actor) {
  if (actor.status != "running")
    return fmt::format("{} {}, with {} queued", actor.status == "failed" ? "has" : "is", actor.status,
                       actor.queued);
  if (!actor.step.empty() && actor.step_ms >= notable_wait_ms)
    return fmt::format("has been {} for {}", actor.step, duration_text(actor.step_ms));
  if (actor.queued > 0 && std::min(actor.step_ms, actor.state_age_ms) >= 3 * notable_wait_ms)
    return fmt::format("has handled no message for {}, with {} queued", duration_text(actor.step_ms),
                       actor.queued);
  return {};
}

class chain_builder {
public:
  chain_builder(const cluster_reports& cluster, const std::vector<msg::finding_change>& findings)
      : cluster_(cluster) {
    std::ranges::copy_if(findings, std::back_inserter(bad_links_),
                         [](const auto& one) { return !one.peers.empty(); });
    for (const auto& [id, member] : cluster) {
      for (const auto& actor : member.actors)
        add_chains({&id, &actor});
      if (member.actors.empty()) {
        found_.push_back({{"this report", 1, -1}});
        add_absence(id, "api");
      }
    }
  }

  /// A start is dropped if a longer chain passes through it. Of the starts in a cycle, one remains.
  std::vector<wait_chain> take() {
    std::ranges::stable_sort(found_, std::greater{}, [](const path& one) {
      return std::pair(one.chain.steps.size(), one.chain.for_ms);
    });
    std::set<const void*> covered;
    std::set<const void*> causes;
    std::vector<wait_chain> out;
    std::vector<wait_chain>
        repeated; // these come last, so that many victims of one cause do not hide another
    out.reserve(bad_links_.size() + found_.size());
    for (const auto& link : bad_links_)
      out.push_back(
          {"messages between members", 1, -1, {{link.member, link.member_name, "links", link.what}}});
    for (auto& [chain, visited] : found_) {
      if (covered.contains(visited.front()))
        continue;
      covered.insert(visited.begin(), visited.end());
      (causes.insert(visited.back()).second ? out : repeated).push_back(std::move(chain));
    }
    std::ranges::move(repeated, std::back_inserter(out));
    return out;
  }

private:
  struct place {
    const std::string* member;
    const actor_report* actor;
  };
  struct path {
    wait_chain chain;
    std::vector<const void*> visited{}; ///< the wait or actor of each step
  };

  void add_chains(place at) {
    const auto& actor = *at.actor;
    if (actor.status == "away") // `links` reports why
      return;
    if (const auto obstacle = obstacle_of(actor); !obstacle.empty()) {
      found_.push_back({{actor.actor, 1, actor.step_ms}});
      return add_step(at, &actor, obstacle);
    }
    for (const auto& task : actor.tasks) {
      if (!task.blocked || task.wait.for_ms < notable_wait_ms)
        continue;
      found_.push_back({{title_of(task, actor), task.count, task.wait.for_ms}});
      follow(at, title_of(task, actor) + " ", task.wait);
    }
    for (const auto& wait : actor.waits) {
      if (wait.for_ms >= 0 && wait.for_ms < notable_wait_ms)
        continue;
      found_.push_back({{actor.actor, 1, wait.for_ms}});
      follow(at, "", wait);
    }
    if (actor.users.empty() || actor.users.front().per_second < notable_rate)
      return;
    const auto& busiest = actor.users.front();
    found_.push_back({{"load on " + actor.actor, 1, -1}});
    add_step(at, &busiest,
             fmt::format("{} sends {} requests/s, and has {} under way", busiest.user, busiest.per_second,
                         busiest.under_way));
  }

  static std::string title_of(const task_report& task, const actor_report& actor) {
    return task.from == actor.actor ? task.name : task.name + " from " + task.from;
  }

  void add_step(place at, const void* identity, std::string text) {
    const auto member = cluster_.find(*at.member);
    found_.back().chain.steps.push_back({*at.member,
                                         member == cluster_.end() ? *at.member : member->second.name,
                                         at.actor->actor, std::move(text)});
    found_.back().visited.push_back(identity);
  }

  [[nodiscard]] const actor_report* find(const std::string& member, const std::string& name) const {
    if (const auto reports = cluster_.find(member); reports != cluster_.end())
      for (const auto& actor : reports->second.actors)
        if (actor.actor == name)
          return &actor;
    return nullptr;
  }

  /// Null: none of its links is known to be bad.
  [[nodiscard]] const msg::finding_change* bad_link_of(const std::string& id) const {
    const auto found = std::ranges::find_if(bad_links_, [&id](const auto& one) {
      return one.member == id || std::ranges::count(one.peers, id) > 0;
    });
    return found == bad_links_.end() ? nullptr : &*found;
  }

  void add_absence(const std::string& id, const std::string& actor) {
    const actor_report absent{actor};
    const auto member = cluster_.find(id);
    if (member == cluster_.end() || !member->second.actors.empty())
      return add_step({&id, &absent}, &id,
                      member == cluster_.end() ? "is not on a known member"
                                               : "is not enabled on this member");
    if (member->second.lacks_command)
      return add_step({&id, &absent}, &member->second,
                      "did not report: the member runs a release before 0.5.0");
    if (const auto* link = bad_link_of(id))
      return add_step({&id, &absent}, &member->second, "did not report: " + link->what);
    const bool linked = std::ranges::any_of(cluster_, [&](const auto& other) {
      const auto* peer = find(other.first, "peer:" + member->second.name);
      return peer != nullptr && peer->status == "running";
    });
    add_step({&id, &absent}, &member->second,
             linked ? "did not report, but is connected: it is overloaded or frozen"
                    : "did not report: the member is unreachable");
  }

  /// Follows the task that does the work. If that is unknown or waits for an unnamed event, the actor's own wait says
  /// more, and so does its longest blocked task. False if there is none of these.
  bool follow_inside(place at, const wait_report& wait) {
    const auto& tasks = at.actor->tasks;
    auto task = std::ranges::find_if(tasks, [&](const task_report& one) {
      return wait.request != 0 ? one.request == wait.request : one.name == wait.task;
    });
    if (task == tasks.end() || !task->blocked) {
      if (!at.actor->waits.empty()) {
        follow(at, "", at.actor->waits.front());
        return true;
      }
      if (wait.task.empty() && !tasks.empty() && tasks.front().blocked &&
          tasks.front().wait.for_ms >= notable_wait_ms)
        task = tasks.begin();
    }
    if (task != tasks.end())
      follow(at, title_of(*task, *at.actor) + " ", task->wait);
    return task != tasks.end();
  }

  void follow(place at, const std::string& subject, const wait_report& wait) {
    if (std::ranges::count(found_.back().visited, &wait) > 0 || found_.back().visited.size() >= most_steps)
      return;
    add_step(at, &wait, subject + "waits for " + wait.what);
    if (wait.actor.empty())
      return;
    const auto* member = wait.member.empty() ? at.member : &wait.member;
    const auto* next = find(*member, wait.actor);
    if (next == nullptr)
      return add_absence(*member, wait.actor);
    if (const auto obstacle = obstacle_of(*next); !obstacle.empty())
      return add_step({member, next}, next, obstacle);
    if (follow_inside({member, next}, wait))
      return;
    if (!next->step.empty())
      add_step({member, next}, next, "is " + next->step);
    else if (next->queued_ms >= notable_wait_ms)
      add_step({member, next}, next,
               fmt::format("is {} behind, with {} queued", duration_text(next->queued_ms), next->queued));
    else if (const auto* link = member != at.member ? bad_link_of(*member) : nullptr)
      add_step({member, next}, &wait.actor, "is not waiting: " + link->what);
    else if (member != at.member)
      add_step({member, next}, &wait.actor,
               "is not waiting: check the network from " + cluster_.at(*at.member).name);
  }

  const cluster_reports& cluster_;
  std::vector<msg::finding_change> bad_links_;
  std::vector<path> found_; ///< the last one is being built
};

} // namespace

std::vector<wait_chain> explain_waits(const cluster_reports& cluster,
                                      const std::vector<msg::finding_change>& findings) {
  return chain_builder(cluster, findings).take();
}

actor_report only_waits(actor_report report) {
  report.purpose.clear();
  report.state.clear();
  report.messages.clear();
  report.waiting.clear();
  report.handling.clear();
  return report;
}

} // namespace holdfast::protocol
