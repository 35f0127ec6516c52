// For tests of the gate's keeper: the active node of a pair, whose log is a number and whose standbys are rows.
#pragma once

#include "actors/runtime/spawn_function.hpp"
#include "actors/standby/gate/gate_keeper.hpp"
#include "store/cluster_records.hpp"
#include "store/object_store.hpp"
#include "tests/unit/runtime/loop_fixture.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::standby::gate_test {

class active_node {
public:
  explicit active_node(std::chrono::milliseconds wait, bool strict = false) {
    state_->consensus_id = "a";
    config.executor = loop.io.get_executor();
    config.ask = &loop.host.ask();
    config.gate = gate;
    config.ha_state = [state = state_] { return state; };
    config.options.sync_wait = wait;
    config.options.strict = strict;
    auto& system = loop.host.system();
    actors_.push_back(runtime::spawn_function(system, [this](caf::event_based_actor*) {
      return caf::behavior{[this](msg::read_atom, msg::consistency) {
        ++asked;
        return msg::read_result{store_.view(), {}};
      }};
    }));
    config.replay = as<msg::replay_group_actor>(actors_.back());
    actors_.push_back(runtime::spawn_function(system, [this](caf::event_based_actor*) {
      return caf::behavior{[](msg::ceiling_atom) {},
                           [this](msg::status_atom) {
                             msg::consensus_status out;
                             out.last_index = facts.synced;
                             out.progress = learners_;
                             return out;
                           }};
    }));
    config.head = as<msg::sink_actor>(actors_.back());
    actors_.push_back(runtime::spawn_function(system, [this](caf::event_based_actor*) {
      return caf::behavior{[this](msg::notice_atom, const msg::notice_ptr& what) {
        told_.push_back(what->action + " " + what->key);
      }};
    }));
    config.watchers = as<msg::notice_sink_actor>(actors_.back());
  }
  ~active_node() {
    on_loop([this] { facts.closed = true; });
    CHECK(runtime::loop_fixture::eventually([this] { return life_.use_count() == 1; }));
    on_loop([this] { keeper.reset(); });
    for (const auto& actor : actors_)
      caf::anon_send_exit(actor, caf::exit_reason::kill);
  }
  active_node(const active_node&) = delete;
  active_node& operator=(const active_node&) = delete;

  /// It was active before: up to `applied` all took effect, and more stands in the log. apply_gate::open: it followed, and
  /// has applied everything.
  void restart(std::uint64_t applied, std::uint64_t synced, const std::vector<std::string>& standbys) {
    on_loop([&] {
      for (std::uint64_t index = 1; index <= std::min(applied, synced); ++index) {
        msg::transaction tx;
        if (index <= standbys.size())
          tx.mutations.push_back({std::string(msg::cluster_prefix),
                                  std::string(msg::standby_keys) + standbys[index - 1],
                                  msg::to_json(msg::standby_record{})});
        store_.apply(index, std::move(tx));
      }
      gate->set_ceiling(applied);
      facts.paired = true;
      facts.role.role = msg::standby_role::active;
      facts.synced = synced;
      keeper.emplace(standby_tools{config, facts, [] {}, life_});
      keeper->begin_role();
    });
  }
  /// That standby has reached the end once, and has so much on its disk.
  void follows(const std::string& node, std::uint64_t on_disk) {
    on_loop([&] {
      auto& row = facts.streams[node];
      row.node = node;
      row.state = msg::sync_state::in_sync;
      row.on_disk = row.applied = row.files = on_disk;
      keeper->look();
    });
  }
  /// The node founded a cluster, and that standby is a member without a vote: its stream is over, and consensus says how far it
  /// is.
  void becomes_learner(const std::string& node, std::uint64_t match) {
    on_loop([&] {
      facts.streams[node].state = msg::sync_state::connecting;
      state_->consensus_enabled = true;
      learners_ = {{.id = node, .match = match}};
      keeper->look();
    });
  }
  void write(std::uint64_t last) {
    on_loop([&] {
      facts.synced = last;
      keeper->look();
    });
  }
  /// The ceiling after another look.
  std::uint64_t look() {
    on_loop([this] { keeper->look(); });
    return gate->ceiling();
  }
  std::vector<std::string> events() {
    std::vector<std::string> out;
    on_loop([&] { out = told_; });
    return out;
  }
  static bool settled(const std::function<bool()>& condition) {
    return runtime::loop_fixture::eventually(condition);
  }
  void on_loop(const std::function<void()>& work) {
    loop.run([](std::function<void()> what) -> boost::asio::awaitable<bool> {
      what();
      co_return true;
    }(work));
  }

  runtime::loop_fixture loop;
  standby_config config;
  standby_facts facts;
  msg::apply_gate_ptr gate = std::make_shared<msg::apply_gate>();
  std::optional<gate_keeper> keeper;
  std::atomic<int> asked{0}; ///< how often the store was read

private:
  template <class Handle>
  static Handle as(const caf::actor& actor) {
    return caf::actor_cast<Handle>(caf::actor_cast<caf::strong_actor_ptr>(actor));
  }

  std::shared_ptr<msg::ha_state> state_ = std::make_shared<msg::ha_state>();
  std::vector<msg::member_progress> learners_;
  std::shared_ptr<int> life_ = std::make_shared<int>(0);
  replay::object_store store_;
  std::vector<std::string> told_;
  std::vector<caf::actor> actors_;
};

} // namespace holdfast::standby::gate_test
