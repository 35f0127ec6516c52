// The members' network: one namespace for each member, behind a bridge in a namespace of the clients. The
// namespaces have no names. They live as long as the runner's descriptors and its children, so nothing is
// left behind however the runner ends. Root.
#pragma once

#include "tools/chaos/cluster/link_faults.hpp"
#include "tools/chaos/cluster/tap_switch.hpp"
#include "util/unique_fd.hpp"

#include <memory>
#include <string>
#include <vector>

namespace holdfast::chaos {

class network final : public link_faults {
public:
  /// Moves the calling thread into the clients' namespace. `switched`: a switch of our own in the place of
  /// the bridge, which delays and reorders. `fronts`: a member's address stands on a second interface, whose carrier can
  /// go while the member still reaches the others. Throws std::runtime_error.
  network(bool switched, bool fronts);

  /// Plugs in a namespace for member `number` (from 1) and returns its address.
  std::string add(unsigned number);
  /// Further virtual IPs, in subnets that add_extra_subnets() gives to a member.
  static inline const std::vector<std::string> extra_ips{"10.78.0.200", "fd77::200"};
  void add_extra_subnets(unsigned number) const;
  [[nodiscard]] int space(unsigned number) const { return spaces_[number - 1].get(); }
  [[nodiscard]] static std::string address(unsigned number);

  [[nodiscard]] static std::string clients_address() { return "10.77.0.250"; }
  /// Call it only with fronts.
  void set_front(unsigned at, bool carrier);

  void block(unsigned from, unsigned to) override;
  void lose(unsigned at, unsigned percent) override;
  void reset(unsigned at) override;
  void cap(unsigned at, unsigned kbit) override;
  void limit_mtu(unsigned at, unsigned bytes) override;
  void unplug(unsigned at) override;
  /// Call it only when switched.
  [[nodiscard]] frame_rule rule(unsigned from) const override { return switch_->rule(from); }
  void set_rule(unsigned from, const frame_rule& rule) override { switch_->set_rule(from, rule); }
  void heal() override;

  /// The namespace of a host that is no member, made on first use.
  [[nodiscard]] int stranger();

  /// Members that carry this address on an interface now.
  [[nodiscard]] std::vector<unsigned> holders_of(const std::string& address) const;

private:
  net::unique_fd plug_in(unsigned number, const std::string& port);

  bool fronts_;
  net::unique_fd clients_;
  std::vector<net::unique_fd> spaces_;
  net::unique_fd stranger_;
  std::unique_ptr<tap_switch> switch_; ///< port 0: the clients; port k: member k
};

} // namespace holdfast::chaos
