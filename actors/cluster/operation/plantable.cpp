#include "actors/cluster/operation/plantable.hpp"

#ifdef HOLDFAST_UNSAFE_FAULTS
#include "util/unsafe_fault.hpp"
#endif

namespace holdfast::cluster {

bool heeds_obstacles() {
#ifdef HOLDFAST_UNSAFE_FAULTS
  if (msg::unsafe_fault("blind-permission"))
    return false;
#endif
  return true;
}

} // namespace holdfast::cluster
