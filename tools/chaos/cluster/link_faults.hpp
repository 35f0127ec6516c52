// The faults of the links between the members, wherever the members run. Between network namespaces they use
// the kernel's means (network.hpp), on loopback a proxy of our own (link_proxy.hpp). Members are named by
// their number, from 1. Loop thread only. A fault that a place cannot have throws std::runtime_error; the
// parser refuses such a scenario before.
#pragma once

#include "tools/chaos/cluster/frame_rule.hpp"
#include <stdexcept>

namespace holdfast::chaos {

class link_faults {
public:
  virtual ~link_faults() = default;
  /// Nothing passes from one member to another any more; the way back stays open.
  virtual void block(unsigned from, unsigned to) = 0;
  /// This share of what arrives at the member is lost.
  virtual void lose(unsigned at, unsigned percent) = 0;
  /// The member's connections are answered with RST, old ones and new ones.
  virtual void reset(unsigned at) = 0;
  /// What the member sends is limited to so many kbit/s.
  virtual void cap(unsigned at, unsigned kbit) = 0;
  /// Larger packets to the member are dropped, and no ICMP error tells the sender.
  virtual void limit_mtu(unsigned /*at*/, unsigned /*bytes*/) {
    throw std::runtime_error("an MTU needs network namespaces");
  }
  /// The member is cut off from members and clients.
  virtual void unplug(unsigned at) = 0;
  /// What happens to frames that the member sends.
  [[nodiscard]] virtual frame_rule rule(unsigned from) const = 0;
  virtual void set_rule(unsigned from, const frame_rule& rule) = 0;
  /// Undoes all of these everywhere.
  virtual void heal() = 0;
};

} // namespace holdfast::chaos
