// What the API asks of the node around it. The actor implements it; tests by hand. Event loop only.
#pragma once

#include "actors/api/system/node_metrics.hpp"
#include "actors/runtime/asker.hpp"
#include "messages/actors.hpp"
#include "messages/cluster.hpp"
#include "messages/console.hpp"
#include "messages/license.hpp"
#include "messages/log_digest.hpp"
#include "messages/rotation.hpp"
#include "messages/standby.hpp"
#include "messages/vip.hpp"
#include "net/http/http_server.hpp"
#include "net/tls/tls_context.hpp"
#include "store/ha_state.hpp"
#include "store/object_view.hpp"
#include "store/shared_settings.hpp"
#include "util/http_status.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::api {

/// Facts that do not change while the process lives. They are set when the daemon starts.
struct node_facts {
  std::string id;       ///< --drp-id, else as in nodefiles/node_id.hpp
  std::string local_id; ///< MAC of the first link, contract §7.1
  std::string address;  ///< IP under which clients reach this server
  std::string hostname;
  std::string version = HOLDFAST_VERSION;
  std::uint16_t api_port = 0;
  bool remote_default_password = true;
  msg::shared_settings settings{};
  std::uint16_t boot_port = 0; ///< 0: boot files are not served
  std::function<bool()> serves_dhcp{}; ///< may be empty
  bool strict_sync = false;            ///< --ha-sync strict
};

class node_client {
public:
  virtual ~node_client() = default;
  [[nodiscard]] virtual const node_facts& facts() const = 0;
  /// Nothing when consensus is down. Answers without quorum (STA-10).
  virtual boost::asio::awaitable<std::optional<msg::consensus_status>> status() = 0;
  /// The log's digest at an index (0: the newest one on disk). Nothing when the log's writer does not answer.
  virtual boost::asio::awaitable<std::optional<msg::log_digest>> digest(std::uint64_t index) = 0;
  /// Synced entries from this index on, about so many bytes. Null when the log's writer does not answer.
  virtual boost::asio::awaitable<msg::log_piece_ptr> entries(std::uint64_t /*from*/,
                                                             std::uint64_t /*bytes*/) {
    co_return nullptr;
  }
  /// Empty when the supervisor does not answer.
  virtual boost::asio::awaitable<std::vector<msg::actor_row>> actors() = 0;
  /// The virtual address as this node sees it. Nothing when its actor does not answer.
  virtual boost::asio::awaitable<std::optional<msg::vip_status>> vip() { co_return std::nullopt; }
  /// Findings, journal and samples. Null without a health monitor.
  virtual boost::asio::awaitable<msg::health_answer_ptr> health(msg::health_query) { co_return nullptr; }
  /// An empty string, or why it was refused.
  virtual boost::asio::awaitable<std::string> control(msg::actor_command verb, std::string name) = 0;
  /// Makes this member no candidate for the active role for so many seconds; 0 ends that. An empty string, or why not.
  virtual boost::asio::awaitable<std::string> drain(std::uint32_t /*seconds*/, bool /*until_restart*/) {
    co_return "this node has no consensus";
  }
  /// The actor `cluster`: enrolment, removal, hand-over (messages/cluster.hpp). Without one: 501.
  virtual boost::asio::awaitable<msg::cluster_answer> cluster(msg::cluster_call) {
    co_return msg::cluster_answer::refused(msg::outcome::unsupported,
                                           "Cluster management is not available on this node");
  }
  virtual boost::asio::awaitable<msg::member_health_ptr> member_health() {
    co_return std::make_shared<const msg::member_health>();
  }
  virtual boost::asio::awaitable<runtime::asked<msg::vip_report>> vip_report() {
    co_return runtime::asked<msg::vip_report>{};
  }
  /// The trust between the members, as this node sees it.
  virtual boost::asio::awaitable<msg::trust_status> trust() { co_return no_rotation(); }
  /// The room `standby` (messages/standby.hpp). Without one: 501.
  virtual boost::asio::awaitable<msg::standby_answer> standby(msg::standby_call) {
    co_return msg::standby_answer::refused(msg::outcome::unsupported,
                                           "This node has no synchronous replication");
  }
  /// Null: the room does not answer.
  virtual boost::asio::awaitable<msg::standby_status_ptr> standby_status() { co_return nullptr; }
  /// See first_loop_services::spread.
  virtual boost::asio::awaitable<msg::content_copies> spread(msg::blob /*what*/) {
    co_return msg::content_copies::enough;
  }
  /// True when no file of the log has in the clear what is sealed by now. Otherwise an active node begins to cut them off.
  virtual boost::asio::awaitable<bool> clean_log() { co_return true; }
  /// Hands a consumer of the log over; see msg::stream_offer for its end.
  virtual void offer_stream(msg::stream_offer offer) { offer.ended(); }
  /// What this member alone knows of it.
  [[nodiscard]] virtual msg::member_trust_status member_trust() const { return {}; }
  [[nodiscard]] virtual node_figures figures() const { return {}; }
  /// On the active node: replaces the trust root. Answered when that is done, or after 15 s.
  virtual boost::asio::awaitable<msg::trust_status> rotate(msg::rotation_order) { co_return no_rotation(); }
  /// The name of this node's life cycle state; empty: not known.
  [[nodiscard]] virtual std::string life_cycle() const { return {}; }
  /// Never null.
  [[nodiscard]] virtual msg::ha_state_ptr ha_state() const = 0;
  /// How the entitlement in that view stands (LIC-05). Nothing on a node that asks for none.
  virtual boost::asio::awaitable<std::optional<msg::license_facts>> license(msg::view_ptr) {
    co_return std::nullopt;
  }
  [[nodiscard]] virtual net::http_server_stats http() const = 0;
  /// The API's certificate and key as they stand: those of the cluster where there are any.
  [[nodiscard]] virtual net::pem_pair certificate() const = 0;
  /// Checks the pair and makes the callable that writes it (blocking), without swapping yet. Throws
  /// net::tls_error.
  [[nodiscard]] virtual net::tls_context_ptr check_certificate(const net::pem_pair& pem) const = 0;
  /// Writes the files; blocking, on the worker. Throws net::tls_error.
  virtual void store_certificate(const net::pem_pair& pem) const = 0;
  /// New connections to this node itself use it from now on; live ones are not touched.
  virtual void swap_certificate(const net::pem_pair& pem, net::tls_context_ptr context) = 0;

private:
  static msg::trust_status no_rotation() {
    msg::trust_status out;
    out.trouble = "This node has no rotation of trust roots";
    return out;
  }
};

} // namespace holdfast::api
