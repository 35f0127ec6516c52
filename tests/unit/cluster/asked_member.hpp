// A member of a cluster of two that is asked for the present roots, as far as its part in the exchange of trust goes. No
// file, no socket.
#pragma once

#include "actors/cluster/trust_exchange.hpp"
#include "actors/protocol/outcome_status.hpp"
#include "crypto/trust_roots.hpp"
#include "util/base64.hpp"
#include "util/json_fields.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>

#include <exception>
#include <memory>
#include <string>
#include <utility>

namespace holdfast::cluster::test {

inline const std::string shown_fingerprint(64, 'a');
inline constexpr raft::node_id asked_id{1, 1};
inline constexpr raft::node_id asking_id{1, 2};

/// As the API sends it.
struct wire_answer {
  unsigned status = 0;
  std::string json;
  std::vector<std::string> messages;
};

class asked_member {
public:
  /// `asking_key`: of the other member.
  explicit asked_member(const net::private_key& asking_key)
      : config_(make_config(io_)), known_(make_facts()), node_(config_, known_), files_(config_, known_),
        others_(config_, known_, node_), tools_{config_, known_, node_, files_, others_} {
    msg::member_record other;
    other.consensus_id = "other";
    other.raft_id = to_string(asking_id);
    other.public_key = net::to_base64(asking_key.public_raw());
    msg::cluster_facts records;
    records.members.emplace(other.consensus_id, other);
    known_.set_records(records);
    msg::members_info members;
    members.self = asked_id;
    members.cluster = {7, 7};
    members.members = {{asked_id, "127.0.0.1:1", true, false}, {asking_id, "127.0.0.1:2", true, false}};
    known_.set_members(std::make_shared<const msg::members_info>(std::move(members)));
    forget();
  }

  /// As a member that has just been started.
  void forget() { exchange_ = std::make_unique<trust_exchange>(tools_); }

  wire_answer ask(std::string body, std::string from = "192.0.2.7") {
    msg::cluster_answer out;
    auto call = json::decode<msg::exchange_trust>(body).value_or(msg::exchange_trust{});
    call.from = std::move(from);
    auto work = exchange_->answer(std::move(call));
    boost::asio::co_spawn(io_, std::move(work),
                          [&out](const std::exception_ptr& failure, msg::cluster_answer answer) {
                            if (failure)
                              std::rethrow_exception(failure);
                            out = std::move(answer);
                          });
    io_.restart();
    io_.run();
    return {protocol::to_status(out.status), json::encode(out.body), out.messages};
  }

  /// The other one is taken out of the cluster.
  void remove_asking() {
    auto members = known_.members();
    members.members.pop_back();
    members.gone = {asking_id};
    known_.set_members(std::make_shared<const msg::members_info>(std::move(members)));
  }

  /// Whether it would ask the other one, whose certificate it does not believe, for newer roots.
  [[nodiscard]] bool asks_other(bool follows_leader) {
    known_.untrusted = {to_string(asking_id)};
    known_.role.leader = follows_leader ? raft::node_id{1, 3} : raft::node_id{};
    return exchange_->is_due();
  }
  [[nodiscard]] net::public_key own_key() const {
    return *net::public_key::from_raw(config_.member_key.public_raw());
  }
  [[nodiscard]] std::string cluster_id() const { return to_string(known_.members().cluster); }

private:
  static cluster_config make_config(boost::asio::io_context& io) {
    cluster_config out;
    out.executor = io.get_executor();
    out.own_fingerprint = [] { return shown_fingerprint; };
    return out;
  }
  static loaded_facts make_facts() {
    loaded_facts out;
    out.state.consensus_id = "asked";
    out.state.consensus_enabled = true;
    out.state.roots = {net::to_root(net::make_root("cluster", std::chrono::system_clock::now(), 8))};
    return out;
  }

  boost::asio::io_context io_;
  cluster_config config_;
  known_facts known_;
  own_node node_;
  own_files files_;
  member_client others_;
  cluster_tools tools_;
  std::unique_ptr<trust_exchange> exchange_;
};

} // namespace holdfast::cluster::test
