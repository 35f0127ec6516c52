// Keeping in step: what the replicated facts say becomes ha-state.json, link credentials, and, on the leader,
// the steps that complete what somebody began. Loop thread only.
#pragma once

#include "actors/cluster/enrolment/admission.hpp"
#include "actors/cluster/enrolment/join.hpp"
#include "actors/cluster/operation/own_addresses.hpp"
#include "actors/cluster/routing.hpp"
#include "actors/cluster/upkeep/catch_up.hpp"
#include "actors/cluster/upkeep/change_history.hpp"
#include "actors/cluster/upkeep/cluster_certificate.hpp"
#include "actors/cluster/upkeep/copies.hpp"
#include "actors/cluster/upkeep/file_calls.hpp"
#include "actors/cluster/vip_calls.hpp"

#include <map>

namespace holdfast::cluster {

class upkeep : cluster_part {
public:
  struct parts {
    member_links& links;
    routing& shown;
    vip_calls& vip;
    file_calls& held;
    join& joins;
    admission& admits;
    member_records& records;
    cluster_certificate& certificate;
    state_repair& repair;
    copies& copied;
    backup_care& backups;
    own_addresses& addresses;
    change_history& history;
    std::function<void()> begin_errands; ///< what takes longer than a look may, once the links are set up
  };
  upkeep(const cluster_tools& with, parts others) : cluster_part(with), with_(std::move(others)), catch_up_(with) {}

  struct published {
    msg::view_ptr store; ///< may be null
    msg::consensus_status status;
  };
  /// Makes the store's newest records take effect in the API, in consensus and in ha-state.json.
  boost::asio::awaitable<published> publish();
  /// Looks at everything once. True: once more at once.
  boost::asio::awaitable<bool> look();

private:
  boost::asio::awaitable<void> follow_with_state(msg::view_ptr view, const msg::consensus_status& status);
  boost::asio::awaitable<void> keep_seeds(const msg::consensus_status& status);
  [[nodiscard]] msg::ha_state derived_state(const msg::consensus_status& status) const;
  void take_trust(msg::ha_state& next) const;
  boost::asio::awaitable<bool> lead(msg::view_ptr view, const msg::consensus_status& status);
  void tell_preferences() const;
  void tell_capacities() const;
  boost::asio::awaitable<bool> settle_learner(const msg::member_info& learner,
                                              const msg::consensus_status& status);

  struct learner_note {
    std::chrono::steady_clock::time_point first; ///< when it was first seen here
    std::chrono::steady_clock::time_point heard; ///< when it last answered
  };

  parts with_;
  catch_up catch_up_;
  std::map<std::string, learner_note> learners_; ///< by raft id
  std::string saved_seeds_;
  std::chrono::steady_clock::time_point next_hand_look_; ///< whether somebody edited ha-state.json
};

} // namespace holdfast::cluster
