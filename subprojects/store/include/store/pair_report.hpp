// The body of `system/standby`. See standby_status for the meaning of the fields. Pure values.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace holdfast::msg {

struct stream_report {
  std::string id{};
  std::string name{};
  std::string address{};
  std::string purpose{};
  std::string state{};
  bool electable = false;
  std::uint64_t on_disk = 0;
  std::uint64_t applied = 0;
  std::uint64_t files = 0;
  std::uint64_t lag_bytes = 0;
  std::uint64_t lag_ms = 0;
  std::uint64_t silent_ms = 0;
  static void fields(auto& self, auto&& map) {
    map("Id", self.id, "Name", self.name, "Address", self.address, "Purpose", self.purpose);
    map("State", self.state, "Electable", self.electable, "OnDisk", self.on_disk, "Applied", self.applied);
    map("Files", self.files, "LagBytes", self.lag_bytes, "LagMs", self.lag_ms, "SilentMs", self.silent_ms);
  }
};

struct epoch_report {
  std::uint64_t epoch = 0;
  std::string node{};
  std::uint64_t index = 0;
  static void fields(auto& self, auto&& map) {
    map("Epoch", self.epoch, "Node", self.node, "Index", self.index);
  }
};

struct first_copy_report {
  std::uint64_t bytes = 0;
  std::uint64_t of = 0;
  static void fields(auto& self, auto&& map) { map("Bytes", self.bytes, "Of", self.of); }
};

struct pair_report {
  bool paired = false;
  std::string role{};
  std::string state{};
  epoch_report now{};
  bool forced = false;
  std::vector<epoch_report> before{};
  std::uint64_t seen_epoch = 0;
  std::string seen_node{};
  std::string active_id{};
  std::string active_url{};
  bool alone = false;
  first_copy_report first_copy{};
  std::uint64_t diverged = 0;
  std::string trouble{};
  std::vector<stream_report> streams{};
  static void fields(auto& self, auto&& map) {
    map("Paired", self.paired, "Role", self.role, "State", self.state);
    epoch_report::fields(self.now, map);
    map("Forced", self.forced, "Before", self.before, "SeenEpoch", self.seen_epoch);
    map("SeenNode", self.seen_node, "ActiveId", self.active_id, "ActiveUrl", self.active_url);
    map("Alone", self.alone, "FirstCopy", self.first_copy, "Diverged", self.diverged);
    map("Trouble", self.trouble, "Streams", self.streams);
  }
};

} // namespace holdfast::msg
