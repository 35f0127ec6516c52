#include "nodefiles/lone_survivor.hpp"

#include "crypto/random.hpp"
#include "crypto/trust_roots.hpp"
#include "nodefiles/damaged_log.hpp"
#include "nodefiles/founding.hpp"
#include "nodefiles/ha_state_store.hpp"
#include "store/enrolment_state.hpp"
#include "store/entry_kinds.hpp"
#include "store/transaction_codec.hpp"
#include "util/wall_clock.hpp"

#include <raft/codec.hpp>

#include <algorithm>
#include <array>
#include <utility>

namespace holdfast::cluster {

lone_survivor::lone_survivor(std::string base_root, wal::file_system& fs)
    : root_(std::move(base_root)), meta_pair_(fs, root_ + "/raft") {}

std::unique_ptr<lone_survivor> lone_survivor::open(const std::string& base_root, const std::string& wal,
                                                   std::string& error) {
  std::unique_ptr<lone_survivor> out(new lone_survivor(base_root, wal::posix_file_system()));
  out->lock_ = instance_lock::take(base_root, error);
  if (!out->lock_.held())
    return nullptr;
  error = out->read(wal.empty() ? base_root + "/wal" : wal);
  return error.empty() ? std::move(out) : nullptr;
}

std::string lone_survivor::read(const std::string& wal) {
  io_error error;
  const auto text = read_state_file(real_files(), root_ + "/ha-state.json", std::size_t{1} << 20, error);
  auto parsed = msg::parse_ha_state(text.value_or(""));
  auto* good = std::get_if<msg::parsed_ha_state>(&parsed);
  if (good == nullptr || !good->state.valid)
    return root_ + "/ha-state.json cannot be read: run holdfast ha repair-state first";
  state_ = std::move(good->state);
  if (!msg::enrolled(state_))
    return "this node is not a member of a cluster: start it";
  if (load_join_intent(real_files(), root_, error) || !error.empty())
    return "this node is being enrolled and its data is incomplete: choose a member";
  auto meta = meta_pair_.load();
  if (!meta || !meta->value || !raft::parse_node_id(meta->value->node_id))
    return root_ + "/raft: votes and identity cannot be read: choose another member";
  meta_ = std::move(*meta->value);
  auto opened = wal::log::open(wal::posix_file_system(), wal, {}, meta_.hint);
  if (!opened)
    return opened.failure().what;
  if (opened->report.rotten())
    return wal + " is corrupt (" + opened->report.damages.front().what +
           "): choose another member; holdfast wal check shows what is left here";
  log_ = std::move(opened->instance);
  return log_->last_index().value == 0 ? wal + " is empty: choose another member" : std::string();
}

/// What the store says of the cluster, changed to the new one.
std::string lone_survivor::first_transaction(const std::string& former_id) const {
  msg::member_record own; // the rest of it is refreshed by the next start
  own.consensus_id = state_.consensus_id;
  own.raft_id = meta_.node_id;
  if (const auto known = load_member_identity(real_files(), root_); known && known->raft_id == own.raft_id)
    own.incarnation = known->incarnation;
  own.consensus_addr = state_.consensus_addr;
  own.api_url = state_.api_url;
  own.virt_interface = state_.virt_interface;
  own.virt_interface_script = state_.virt_interface_script;
  own.joined_ms = static_cast<std::uint64_t>(msg::wall_ms());
  auto tx = founding_transaction(state_, meta_.cluster_id, host_facts::collect().hostname, own, {.recovered_from = former_id});
  tx.principal = "system";
  tx.time = {msg::wall_ms()};
  msg::trust_record trust; // the lost members hold the earlier roots, which go at the next start
  trust.cut_below = net::to_certificate(state_.roots.front()).info().root_number;
  trust.drop = true;
  trust.why = "a majority was lost for good";
  trust.by = tx.principal;
  trust.time_ms = static_cast<std::uint64_t>(msg::wall_ms());
  tx.mutations.push_back({std::string(msg::cluster_prefix), std::string(msg::trust_key), to_json(trust)});
  msg::byte_buffer bytes;
  if (encode(tx, bytes) != msg::codec_error::none)
    return {};
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

std::string lone_survivor::go_on_alone() {
  const auto former_id = std::exchange(meta_.cluster_id, net::random_uuid());
  meta_.term = {std::max(meta_.term, log_->last_term()).value + 1};
  meta_.vote.clear();
  meta_.host.clear(); // whatever kept it from voting: nobody is left to ask
  // The earlier ones stay until the rotation drops them: they open the secrets in the log.
  state_.roots.insert(state_.roots.begin(), net::first_root(meta_.cluster_id, {state_.roots}));
  state_.token = net::random_hex(32);
  state_.consensus_join = state_.api_url;
  state_.observer = false; // an observer alone would never be active

  auto members = raft::make_config({*raft::parse_node_id(meta_.node_id)});
  members.members.front().address = state_.consensus_addr;
  // Another survivor that asks this node then learns that it must not be recovered too.
  for (const auto& peer : load_seeds(real_files(), root_)) {
    if (const auto id = raft::parse_node_id(peer.raft_id); id && peer.raft_id != meta_.node_id)
      members.removed.push_back(*id);
  }
  const auto config = raft::encode_config(members);
  const auto transaction = first_transaction(former_id);
  if (transaction.empty())
    return "the cluster's new settings cannot be written into the log: HaID or an address is too long";
  const auto next = log_->last_index().value + 1;
  msg::byte_buffer gate; // a new cluster begins with the newest format
  encode(msg::version_gate{}, gate);
  const std::array<wal::record_view, 3> entries{
      wal::record_view{{next}, meta_.term, raft::kind_config, false, std::as_bytes(std::span{config})},
      wal::record_view{
          {next + 1}, meta_.term, static_cast<std::uint8_t>(msg::entry_kind::version_gate), false, gate},
      wal::record_view{{next + 2},
                       meta_.term,
                       static_cast<std::uint8_t>(msg::entry_kind::command),
                       false,
                       std::as_bytes(std::span{transaction})}};

  if (auto saved = meta_pair_.save(meta_); !saved)
    return saved.failure().what;
  if (auto error = save_seeds(real_files(), root_, {}); !error.empty())
    return error;
  if (auto error = ha_state_store(real_files(), root_).save(state_); !error.empty())
    return error;
  if (auto done = log_->append(entries, true); !done)
    return done.failure().what;
  if (auto done = log_->sync(); !done)
    return done.failure().what;
  return lock_.copied() ? lock_.settle() : std::string();
}

} // namespace holdfast::cluster
