// How the API asks the other actors. First request loop only.
#pragma once

#include "actors/api/system/node_client.hpp"
#include "actors/runtime/asker.hpp"
#include "actors/runtime/published.hpp"
#include "messages/actors.hpp"
#include "messages/cluster_snapshot.hpp"
#include "messages/consensus.hpp"
#include "messages/console_actor.hpp"
#include "messages/supervision.hpp"
#include "net/tls/served_certificates.hpp"

#include <filesystem>
#include <functional>
#include <memory>

namespace holdfast::api {

class api_listener;

/// Files of the API's certificate.
struct certificate_files {
  std::filesystem::path cert;
  std::filesystem::path key;
};

class actor_node_client final : public node_client {
public:
  struct parts {
    node_facts facts;
    msg::replay_group_actor replay;
    msg::node_actor node;
    msg::supervised_actor consensus; ///< a relay
    msg::cluster_actor cluster;      ///< a relay
    msg::vip_actor vip;              ///< a relay
    msg::rotation_actor rotation;    ///< a relay
    msg::standby_actor standby;      ///< a relay
    // The health monitor, which depends on no single actor.
    std::function<boost::asio::awaitable<msg::health_answer_ptr>(msg::health_query)> health;
    std::function<boost::asio::awaitable<msg::member_health_ptr>()> member_health;
    std::function<boost::asio::awaitable<runtime::asked<msg::vip_report>>()> vip_report;
    /// Gives actors the names that people know; may be empty.
    std::function<std::vector<msg::actor_row>(std::vector<msg::actor_row>)> named;
    msg::log_source_actor log_writer;
    // Published by `cluster`; neither holds null.
    std::shared_ptr<const runtime::published<msg::ha_state_ptr>> ha_state;
    std::shared_ptr<const runtime::published<msg::cluster_snapshot_ptr>> snapshot;
    bool needs_license = false;
    std::function<std::string()> life_cycle; ///< may be empty
    std::function<node_figures()> figures; ///< may be empty
    certificate_files files;
    std::shared_ptr<net::served_certificates> certificates;
    /// Makes a drain of that many seconds outlast a restart. Completes in the order of the calls, with an error or nothing.
    std::function<boost::asio::awaitable<std::string>(std::uint32_t)> save_drain;
  };
  /// `listener` is borrowed for its counters .
  actor_node_client(runtime::asker& ask, api_listener& listener, parts from);

  const node_facts& facts() const override { return parts_.facts; }
  boost::asio::awaitable<std::optional<msg::consensus_status>> status() override;
  boost::asio::awaitable<std::optional<msg::log_digest>> digest(std::uint64_t index) override;
  boost::asio::awaitable<msg::log_piece_ptr> entries(std::uint64_t from, std::uint64_t bytes) override;
  boost::asio::awaitable<std::vector<msg::actor_row>> actors() override;
  boost::asio::awaitable<std::optional<msg::vip_status>> vip() override;
  boost::asio::awaitable<msg::cluster_answer> cluster(msg::cluster_call call) override;
  boost::asio::awaitable<msg::health_answer_ptr> health(msg::health_query query) override;
  boost::asio::awaitable<std::string> control(msg::actor_command verb, std::string name) override;
  boost::asio::awaitable<std::string> drain(std::uint32_t seconds, bool until_restart) override;
  boost::asio::awaitable<msg::trust_status> trust() override;
  boost::asio::awaitable<msg::trust_status> rotate(msg::rotation_order order) override;
  boost::asio::awaitable<msg::standby_answer> standby(msg::standby_call call) override;
  boost::asio::awaitable<msg::standby_status_ptr> standby_status() override;
  boost::asio::awaitable<msg::content_copies> spread(msg::blob what) override;
  boost::asio::awaitable<bool> clean_log() override;
  void offer_stream(msg::stream_offer offer) override;
  msg::member_trust_status member_trust() const override { return parts_.snapshot->get()->trust; }
  std::string life_cycle() const override { return parts_.life_cycle ? parts_.life_cycle() : ""; }
  node_figures figures() const override { return parts_.figures ? parts_.figures() : node_figures{}; }
  msg::ha_state_ptr ha_state() const override { return parts_.ha_state->get(); }
  boost::asio::awaitable<std::optional<msg::license_facts>> license(msg::view_ptr view) override;
  boost::asio::awaitable<msg::member_health_ptr> member_health() override;
  boost::asio::awaitable<runtime::asked<msg::vip_report>> vip_report() override;
  net::http_server_stats http() const override;
  net::pem_pair certificate() const override { return parts_.certificates->current(); }
  net::tls_context_ptr check_certificate(const net::pem_pair& pem) const override;
  void store_certificate(const net::pem_pair& pem) const override;
  void swap_certificate(const net::pem_pair& pem, net::tls_context_ptr context) override;

private:
  runtime::asker& ask_;
  api_listener& listener_;
  parts parts_;
};

} // namespace holdfast::api
