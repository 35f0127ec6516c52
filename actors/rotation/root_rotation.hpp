// The work of the rotation actor: looks at the records while this node is active and writes the next step
// that rotation_plan.hpp finds due. Outlives the actor by what is under way; nothing is begun after close().
// Loop thread only.
#pragma once

#include "actors/rotation/rotation_news.hpp"
#include "actors/rotation/trust_records.hpp"
#include "actors/runtime/asker.hpp"
#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/watched_value.hpp"
#include "messages/links.hpp"
#include "messages/notice.hpp"
#include "messages/rotation.hpp"
#include "store/api_ca.hpp"
#include "store/system_secrets.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>

#include <memory>
#include <optional>
#include <string>

namespace holdfast::rotation {

struct rotation_config {
  boost::asio::any_io_executor executor;
  runtime::asker* ask = nullptr; ///< outlives the loop
  msg::replay_actor replay;      ///< relays, as the next three
  msg::consensus_actor consensus;
  msg::links_actor links;
  msg::notice_sink_actor watchers;
  rotation_options options;
};

class root_rotation : public std::enable_shared_from_this<root_rotation> {
public:
  explicit root_rotation(rotation_config config);

  /// Looks soon; calls while it looks are taken together.
  void poke();
  void close();
  void describe_state(runtime::actor_state& out) const;
  /// Never throw.
  boost::asio::awaitable<msg::trust_status> status();
  boost::asio::awaitable<msg::trust_status> rotate(msg::rotation_order order);

private:
  boost::asio::awaitable<void> follow();
  boost::asio::awaitable<void> look();
  /// False when there is nothing to read.
  boost::asio::awaitable<bool> read_facts();
  boost::asio::awaitable<void> mark_present();
  boost::asio::awaitable<std::string> write(msg::transaction tx);
  [[nodiscard]] static msg::precondition unchanged(std::string_view key, msg::revision rev);
  boost::asio::awaitable<bool> write_step(const planned_step& step);
  boost::asio::awaitable<void> renew_token();
  /// One transaction, so that no successor of a revoked secret is sealed for a root that is revoked with it.
  boost::asio::awaitable<std::string> revoke(msg::rotation_order order);
  void distrust(msg::transaction& tx) const;
  void end_tokens(msg::transaction& tx) const;
  /// Why this node's clock is not to decide; empty: it may.
  [[nodiscard]] std::string clock_trouble() const;
  /// The ConsensusID, as far as it is known here.
  [[nodiscard]] std::string name_of(const std::string& raft_id) const;

  rotation_config config_;
  std::string self_; ///< raft id
  bool active_ = false;
  bool leads_ = false; ///< unlike `active_`, stays true between the expiry of the lease and its renewal
  msg::revision seen_; ///< of the two prefixes, when facts_ was read
  msg::revision secrets_seen_;
  /// The token in facts_ needs no renewal between these times.
  std::chrono::system_clock::time_point token_checked_;
  std::chrono::system_clock::time_point token_due_;
  msg::revision roots_rev_;
  msg::revision token_rev_;
  msg::revision global_rev_; ///< of the cluster's settings
  msg::revision api_ca_rev_;
  msg::api_ca_record api_ca_;
  msg::system_secrets secrets_;
  msg::cluster_facts facts_;
  trust_picture picture_;
  clock_offsets clocks_;              ///< of linked members
  std::optional<std::string> asked_;  ///< who asks for a rotation that has not begun
  runtime::watched_value<int> looks_; ///< set after each look
  rotation_news news_;
  bool following_ = false;
  bool again_ = false;
  bool closed_ = false;
};

} // namespace holdfast::rotation
