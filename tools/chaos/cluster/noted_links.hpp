// Passes faults of the links on to another implementation, and remembers them until they are healed. Loop
// thread only.
#pragma once

#include "tools/chaos/cluster/link_faults.hpp"

#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

namespace holdfast::chaos {

class noted_links final : public link_faults {
public:
  explicit noted_links(link_faults& by) : by_(by) {}

  void block(unsigned from, unsigned to) override {
    blocked_.emplace(from, to);
    by_.block(from, to);
  }
  void lose(unsigned at, unsigned percent) override {
    harmed_.insert(at);
    loss_[at] = percent;
    by_.lose(at, percent);
    faults_.emplace_back(at, [=, this] { lose(at, percent); });
  }
  void reset(unsigned at) override {
    harmed_.insert(at);
    severed_.insert(at);
    disconnected_.insert(at);
    by_.reset(at);
    faults_.emplace_back(at, [=, this] { reset(at); });
  }
  void cap(unsigned at, unsigned kbit) override {
    harmed_.insert(at);
    slowed_.insert(at);
    by_.cap(at, kbit);
    faults_.emplace_back(at, [=, this] { cap(at, kbit); });
  }
  void unplug(unsigned at) override {
    harmed_.insert(at);
    severed_.insert(at);
    disconnected_.insert(at);
    by_.unplug(at);
    faults_.emplace_back(at, [=, this] { unplug(at); });
  }
  void limit_mtu(unsigned at, unsigned bytes) override {
    harmed_.insert(at);
    severed_.insert(at);
    by_.limit_mtu(at, bytes);
    faults_.emplace_back(at, [=, this] { limit_mtu(at, bytes); });
  }
  [[nodiscard]] frame_rule rule(unsigned from) const override { return by_.rule(from); }
  void set_rule(unsigned from, const frame_rule& rule) override {
    harmed_.insert(from);
    slowed_.insert(from);
    by_.set_rule(from, rule);
    faults_.emplace_back(from, [=, this] { set_rule(from, rule); });
  }
  void heal() override {
    by_.heal();
    blocked_.clear();
    harmed_.clear();
    severed_.clear();
    disconnected_.clear();
    slowed_.clear();
    loss_.clear();
    faults_.clear();
  }
  /// Heals the links between these members, and keeps all other faults.
  void heal_among(const std::set<unsigned>& members) {
    const auto blocked = blocked_;
    const auto faults = faults_;
    heal();
    for (const auto& [from, to] : blocked) {
      if (!members.contains(from) || !members.contains(to))
        block(from, to);
    }
    for (const auto& [member, repeat] : faults) {
      if (!members.contains(member))
        repeat();
    }
  }

  /// Blocked links: nothing passes from the first member to the second.
  [[nodiscard]] const std::set<std::pair<unsigned, unsigned>>& blocked() const { return blocked_; }
  /// True when a fault is on all links of the member.
  [[nodiscard]] bool harmed(unsigned member) const { return harmed_.contains(member); }
  /// True when that fault stops replication altogether.
  [[nodiscard]] bool severed(unsigned member) const { return severed_.contains(member); }
  /// True when not even small packets pass.
  [[nodiscard]] bool disconnected(unsigned member) const { return disconnected_.contains(member); }
  [[nodiscard]] bool slowed(unsigned member) const { return slowed_.contains(member); }
  [[nodiscard]] unsigned loss_percent(unsigned member) const { return loss_.contains(member) ? loss_.at(member) : 0; }

private:
  link_faults& by_;
  std::set<std::pair<unsigned, unsigned>> blocked_;
  std::set<unsigned> harmed_;
  std::set<unsigned> severed_;
  std::set<unsigned> disconnected_;
  std::set<unsigned> slowed_;
  std::map<unsigned, unsigned> loss_;
  std::vector<std::pair<unsigned, std::function<void()>>> faults_; ///< of one member each, and how to repeat them
};

} // namespace holdfast::chaos
