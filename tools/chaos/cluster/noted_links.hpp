// Passes faults of the links on to another implementation, and remembers them until they are healed. Loop
// thread only.
#pragma once

#include "tools/chaos/cluster/link_faults.hpp"

#include <set>
#include <utility>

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
    by_.lose(at, percent);
  }
  void reset(unsigned at) override {
    harmed_.insert(at);
    severed_.insert(at);
    by_.reset(at);
  }
  void cap(unsigned at, unsigned kbit) override {
    harmed_.insert(at);
    by_.cap(at, kbit);
  }
  void unplug(unsigned at) override {
    harmed_.insert(at);
    severed_.insert(at);
    by_.unplug(at);
  }
  void limit_mtu(unsigned at, unsigned bytes) override {
    harmed_.insert(at);
    severed_.insert(at);
    by_.limit_mtu(at, bytes);
  }
  [[nodiscard]] frame_rule rule(unsigned from) const override { return by_.rule(from); }
  void set_rule(unsigned from, const frame_rule& rule) override {
    harmed_.insert(from);
    by_.set_rule(from, rule);
  }
  void heal() override {
    by_.heal();
    blocked_.clear();
    harmed_.clear();
    severed_.clear();
  }

  /// Blocked links: nothing passes from the first member to the second.
  [[nodiscard]] const std::set<std::pair<unsigned, unsigned>>& blocked() const { return blocked_; }
  /// True when a fault is on all links of the member.
  [[nodiscard]] bool harmed(unsigned member) const { return harmed_.contains(member); }
  /// True when that fault stops replication altogether.
  [[nodiscard]] bool severed(unsigned member) const { return severed_.contains(member); }

private:
  link_faults& by_;
  std::set<std::pair<unsigned, unsigned>> blocked_;
  std::set<unsigned> harmed_;
  std::set<unsigned> severed_;
};

} // namespace holdfast::chaos
