// Tells the actor `vip` what to guard. Loop thread only.
#pragma once

#include "actors/cluster/cluster_part.hpp"

namespace holdfast::cluster {

class vip_calls : cluster_part {
public:
  explicit vip_calls(const cluster_tools& with) : cluster_part(with) {}

  /// From the replicated facts; nothing when it was told the same before.
  void tell();
  /// The actor has begun a new life: what it was told last, at once.
  void repeat();

private:
  /// The room `standby` says whether this node of a synchronous pair may carry the address.
  [[nodiscard]] msg::standby_place_ptr place_in_pair() const;

  std::optional<msg::vip_setup> told_;
};

} // namespace holdfast::cluster
