// The inspection of an actor, and the chains of waits between actors (docs/console.schema.json). Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace holdfast::protocol {

/// See runtime::wait_reason.
struct wait_report {
  std::string what{};
  std::int64_t for_ms = 0; ///< -1: not measured
  std::string actor{};
  std::string member{}; ///< ConsensusID
  std::string task{};
  std::uint64_t request = 0;

  static void fields(auto& self, auto&& map) {
    map("What", self.what, "ForMs", self.for_ms, "Actor", self.actor, "Member", self.member, "Task",
        self.task, "Request", self.request);
  }
};

/// Tasks with the same name, sender and wait. The other values are those of the one that has waited longest.
struct task_report {
  std::string name{};
  std::string from{};
  std::uint64_t count = 0;
  std::int64_t age_ms = 0;
  bool blocked = false; ///< false: its wait may last for ever in normal operation
  std::uint64_t request = 0;
  wait_report wait{};

  static void fields(auto& self, auto&& map) {
    map("Name", self.name, "From", self.from, "Count", self.count, "AgeMs", self.age_ms, "Blocked",
        self.blocked, "Request", self.request, "Wait", self.wait);
  }
};

struct state_fact {
  std::string name{};
  std::string value{};

  static void fields(auto& self, auto&& map) { map("Name", self.name, "Value", self.value); }
};

struct message_count {
  std::string type{};
  std::string from{};
  std::uint64_t queued = 0;
  std::uint64_t total = 0;

  static void fields(auto& self, auto&& map) {
    map("Type", self.type, "From", self.from, "Queued", self.queued, "Total", self.total);
  }
};

struct user_load {
  std::string user{};
  std::uint64_t per_second = 0;
  std::uint64_t under_way = 0;

  static void fields(auto& self, auto&& map) {
    map("User", self.user, "PerSecond", self.per_second, "UnderWay", self.under_way);
  }
};

struct time_bucket {
  std::uint64_t below_us = 0;
  std::uint64_t count = 0;

  static void fields(auto& self, auto&& map) { map("BelowUs", self.below_us, "Count", self.count); }
};

struct actor_report {
  std::string actor{};
  std::string purpose{};
  std::string status{};
  std::string step{};       ///< empty: it is between steps
  std::int64_t step_ms = 0; ///< or else the time since its last step
  std::uint64_t queued = 0;
  std::int64_t queued_ms = 0;    ///< of a sampled message, while any is queued
  std::int64_t state_age_ms = 0; ///< -1: it has never run
  std::vector<state_fact> state{};
  std::vector<wait_report> waits{};
  std::vector<message_count> messages{};
  std::uint64_t task_count = 0;
  std::vector<task_report> tasks{}; ///< blocked ones come first
  std::vector<user_load> users{};   ///< the busiest first
  std::vector<time_bucket> waiting{};
  std::vector<time_bucket> handling{};

  static void fields(auto& self, auto&& map) {
    map("Actor", self.actor, "Purpose", self.purpose, "Status", self.status, "Step", self.step, "StepMs",
        self.step_ms, "Queued", self.queued, "QueuedMs", self.queued_ms, "StateAgeMs", self.state_age_ms,
        "State", self.state, "Waits", self.waits, "Messages", self.messages, "TaskCount", self.task_count,
        "Tasks", self.tasks, "Users", self.users, "WaitingTimes", self.waiting, "HandlingTimes",
        self.handling);
  }
};

struct chain_step {
  std::string member{}; ///< ConsensusID; empty for a client
  std::string name{};   ///< of the member, or the client's host
  std::string actor{};
  std::string text{}; ///< continues "ACTOR on NAME: "

  static void fields(auto& self, auto&& map) {
    map("Member", self.member, "Name", self.name, "Actor", self.actor, "Text", self.text);
  }
};

struct wait_chain {
  std::string waiter{};
  std::uint64_t count = 0;
  std::int64_t for_ms = 0;         ///< -1: not measured
  std::vector<chain_step> steps{}; ///< never empty; the last one is the cause

  static void fields(auto& self, auto&& map) {
    map("Waiter", self.waiter, "Count", self.count, "ForMs", self.for_ms, "Steps", self.steps);
  }
};

} // namespace holdfast::protocol
