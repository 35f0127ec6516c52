// The part of a member's health report that says what uses its memory and disk. Sizes are in bytes. Pure values.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace holdfast::space {

struct consumer {
  std::string name{};
  std::uint64_t bytes = 0;
  static void fields(auto& self, auto&& map) { map("Name", self.name, "Bytes", self.bytes); }
};

struct report {
  std::string stage{};    ///< of this member: enough, reclaim, warn or refuse
  std::string resource{}; ///< what sets `own_limit`: memory or disk
  std::uint64_t data = 0;
  std::uint64_t limit = 0;     ///< of `data` in this cluster or pair
  std::uint64_t own_limit = 0; ///< what this member can hold
  std::uint64_t history = 0;   ///< of etcd keys; not part of `data`
  std::uint64_t memory_budget = 0;
  std::uint64_t wal = 0;
  std::uint64_t disk_free = 0;
  std::vector<consumer> consumers{}; ///< the largest parts of `data`, in descending order
  std::string limit_member{};        ///< the name of the member that sets `limit`
  std::uint64_t needed_memory = 0;   ///< of `memory_budget`, for the newest data that it knows of
  std::uint64_t needed_disk = 0;     ///< the same of `wal` and `disk_free` together
  std::uint64_t default_budget = 0;  ///< if inherited data has raised `memory_budget`: its value without that
  bool standby_too_small = false;    ///< not in JSON
  static void fields(auto& self, auto&& map) {
    map("Stage", self.stage, "Resource", self.resource, "Data", self.data, "Limit", self.limit);
    map("OwnLimit", self.own_limit, "History", self.history, "MemoryBudget", self.memory_budget);
    map("Wal", self.wal, "DiskFree", self.disk_free, "Consumers", self.consumers);
    map("LimitMember", self.limit_member, "NeededMemory", self.needed_memory, "NeededDisk", self.needed_disk);
    map("DefaultBudget", self.default_budget);
  }
};

} // namespace holdfast::space
