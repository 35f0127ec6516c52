#include "nodefiles/lost_member.hpp"

namespace holdfast::cluster {

std::string enroll_anew_advice(const std::string& consensus_id, const std::string& base_root) {
  return "remove this node on a running member (holdfast system ha remove " + consensus_id + "), move " +
         base_root + " out of the way, start this node and enroll it again (holdfast system ha enroll)";
}

msg::fatal_report lost_member(const msg::ha_state& state, const std::string& base_root) {
  return {msg::exit_code::state_damaged,
          base_root + "/ha-state.json says that this node, " + state.consensus_id +
              ", is a member of the cluster " + state.ha_id +
              ", but its identity and votes (raft/) are gone: starting a new cluster under that name would "
              "cause split brain",
          "nothing was changed; if a disk is not mounted, mount it and start again; otherwise " +
              enroll_anew_advice(state.consensus_id, base_root)};
}

} // namespace holdfast::cluster
