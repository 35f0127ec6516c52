#include "actors/standby/sink/sink_plan.hpp"

#include "actors/standby/gate/sync_gate.hpp"
#include "util/json_text.hpp"

#include <raft/codec.hpp>

#include <algorithm>
#include <string_view>
#include <utility>
#include <variant>

namespace holdfast::standby {

namespace {

constexpr std::size_t longest_payload = std::size_t{8} << 20; ///< of one entry of the log

// Where a base file has what the sink must know of it (wal/base_file.hpp, replay/log/base_payload.hpp).
constexpr std::size_t payload_size_at = 40;
constexpr std::size_t chain_value_at = 52;
constexpr std::size_t first_chunk_at = 64 + 8;

std::uint32_t base_number_at(std::string_view bytes, std::size_t at) {
  std::uint32_t out = 0;
  for (std::size_t i = 0; i < sizeof out && at + i < bytes.size(); ++i)
    out |= std::uint32_t{static_cast<std::uint8_t>(bytes[at + i])} << (8 * i);
  return out;
}

/// The configuration with which the state in a base begins, as a config entry has it.
std::string base_members(std::string_view file) {
  if (base_number_at(file, payload_size_at) == 0)
    return raft::encode_config({});
  const std::size_t begin = first_chunk_at + sizeof(std::uint32_t);
  return begin >= file.size() ? std::string()
                              : std::string(file.substr(begin, base_number_at(file, first_chunk_at)));
}

/// Whether a log with that configuration was written by this node for itself.
bool is_of_lone_node(const std::string& members, const std::string& node) {
  const auto decoded = raft::decode_config(members, raft::limits{});
  const auto* config = std::get_if<raft::config>(&decoded);
  return config != nullptr && config->members.size() == 1 &&
         is_id_of(to_string(config->members.front().id), node);
}

std::string fenced_by_json(const msg::epoch& which) {
  return msg::json_object().number("Epoch", which.number).text("Node", which.node).take();
}

std::optional<msg::epoch> fenced_by(const std::string& json) {
  rapidjson::Document doc;
  if (!msg::parse_object(json, doc))
    return std::nullopt;
  return msg::epoch{msg::number_at(doc, "Epoch"), msg::text_at(doc, "Node")};
}

/// In which epoch that entry was written.
msg::epoch written_in(const msg::fence_record& history, std::uint64_t index) {
  if (history.now.index <= index)
    return history.now.which;
  const auto found = std::find_if(history.before.rbegin(), history.before.rend(),
                                  [index](const msg::begun_epoch& one) { return one.index <= index; });
  return found == history.before.rend() ? msg::epoch{} : found->which;
}

} // namespace

std::string other_pair_text(const std::string& node) {
  return "node " + node +
         " has none of the epochs of this node's log: was it started on an empty disk? This node keeps its "
         "data. To continue with that data, unless this node is an observer, stop that node, run "
         "`holdfast system active --force` here, then "
         "start that node on an empty base root with --ha-passive. To discard the data, stop this node and "
         "rename its base root";
}

sink_plan::sink_plan(own_log log) : log_(std::move(log)) {
  if (log_.only_founded) {
    log_ = own_log{};
    log_.only_founded = true;
  }
  on_disk_ = log_.last;
  handed_ = log_.applied;
  news_.on_disk = on_disk_;
  news_.applied = log_.applied;
}

void sink_plan::follow(const msg::sink_orders& orders) {
  orders_ = orders;
  seen_ = std::max(seen_, orders.seen);
  if (orders.history.now.which > history_.now.which)
    history_ = orders.history;
}

void sink_plan::on_replayed(const msg::fence_record& history) {
  news_.replayed = history.now.which;
  if (history.now.which > history_.now.which)
    history_ = history;
}

std::optional<msg::stream::hello> sink_plan::hello() {
  if (!unsynced_.empty() || base_)
    return std::nullopt;
  msg::stream::hello out;
  out.node = orders_.own_node;
  out.ha_id = orders_.ha_id;
  out.purpose = orders_.purpose;
  out.seen = seen_;
  out.own = log_.last == 0 ? msg::epoch{} : written_in(history_, log_.last);
  out.last = log_.last;
  out.term = log_.term;
  out.chain = log_.chain;
  out.generation = wants_base_ ? generation_ : 0;
  return out;
}

sink_steps sink_plan::end(std::string why) {
  sink_steps out;
  out.close = std::move(why);
  return out;
}

sink_steps sink_plan::on_frame(const msg::stream_frame& frame) {
  return std::visit([this](const auto& one) { return take(one); }, frame);
}

std::optional<sink_steps> sink_plan::judge_epoch(const msg::epoch& now) {
  if (now < seen_) {
    auto out = end("epoch " + std::to_string(now.number) + " of node " + now.node + " is over: node " +
                   seen_.node + " began epoch " + std::to_string(seen_.number));
    out.answer = msg::stream::bye{msg::bye_code::fenced, fenced_by_json(seen_)};
    return out;
  }
  seen_ = now;
  if (now == now_)
    return std::nullopt;
  return end("the active node began epoch " + std::to_string(now.number) + ": reconnecting");
}

sink_steps sink_plan::take(const msg::stream::welcome& frame) {
  if (frame.version != msg::stream_version)
    return end("the active node speaks version " + std::to_string(frame.version) +
               " of the log's stream, this one version " + std::to_string(msg::stream_version));
  if (!orders_.expected_node.empty() && frame.node != orders_.expected_node)
    return end("node " + frame.node + " responds at that address instead of " + orders_.expected_node);
  auto theirs = frame.history.empty() ? msg::fence_record{} : msg::parse_fence(frame.history);
  if (!theirs)
    return end("the history of epochs that node " + frame.node + " sent cannot be read");
  if (!of_one_pair(orders_.own, history_, *theirs))
    return end(other_pair_text(frame.node));
  now_ = frame.now;
  if (auto refused = judge_epoch(frame.now))
    return *refused;
  theirs_ = std::move(theirs);
  news_.state = msg::sync_state::syncing;
  news_.now = frame.now;
  news_.source = frame.node;
  news_.source_last = frame.last;
  news_.yielded = false;
  counted_ = frame.counted;
  news_.fenced.reset();
  news_.trouble.clear();
  if (log_.last == 0 || history_.now.which.number == 0 || wants_base_)
    return {};
  auto common = last_common_index(history_, *theirs_);
  if (!common) {
    wants_base_ = true;
    return end("the active node no longer knows any epoch of this node's log: fetching a snapshot");
  }
  if (frame
          .counted) // an active node that lost its newest entries goes on without them: they are left here alone
    common = std::min(*common, frame.last);
  if (*common >= log_.last)
    return {};
  news_.forked = *theirs_;
  return end("this node's log has entries from " + std::to_string(*common + 1) + " to " +
             std::to_string(log_.last) + " that the active node does not have");
}

void sink_plan::on_one_line() {
  if (theirs_)
    history_ = *std::exchange(theirs_, std::nullopt);
  news_.forked.reset();
  news_.foreign = news_.differs = false;
}

sink_steps sink_plan::take(const msg::stream::base& frame) {
  if (log_.last != 0 && history_.now.which.number == 0 && is_of_lone_node(log_.members, orders_.own_node)) {
    news_.foreign = true;
    return end("this node has data from before it became a standby: quarantining it first");
  }
  base_ = coming_base{};
  base_->what = frame;
  news_.state = msg::sync_state::syncing;
  news_.base_bytes = 0;
  news_.base_of = frame.file_bytes;
  live_at_.reset();
  sink_steps out;
  out.expect = raft::snapshot_meta{{frame.generation}, {frame.index}, {frame.term}, {frame.file_bytes}, {}};
  out.wait = true;
  return out;
}

sink_steps sink_plan::take(const msg::stream::piece& frame) {
  if (!base_ || !base_->announced || frame.offset > base_->stored)
    return end("a snapshot chunk arrived out of order");
  if (frame.offset == 0) {
    base_->chain = base_number_at(frame.bytes, chain_value_at);
    base_->members = base_members(frame.bytes);
  }
  const auto after = frame.offset + frame.bytes.size();
  sink_steps out;
  if (after > base_->stored) {
    out.store = msg::stream::piece{base_->stored, frame.bytes.substr(base_->stored - frame.offset)};
    out.wait = true;
  } else if (after == base_->what.file_bytes) { // all of it was here from before
    out.install = out.wait = base_->installing = true;
  }
  return out;
}

sink_steps sink_plan::on_stored(std::uint64_t generation, std::uint64_t bytes) {
  sink_steps out;
  if (!base_ || base_->what.generation != generation) {
    out.wait = true; // of an earlier connection
    return out;
  }
  base_->stored = news_.base_bytes = bytes;
  if (std::exchange(base_->announced, true))
    out.install = out.wait = base_->installing = bytes == base_->what.file_bytes;
  return out;
}

sink_steps sink_plan::on_installed(bool good) {
  const auto base = std::exchange(base_, std::nullopt);
  news_.base_bytes = news_.base_of = 0;
  if (!base || !good)
    return end("the received snapshot is corrupt: fetching it again");
  log_ = {base->what.index, base->what.term, base->chain, base->what.index, base->members, false};
  generation_ = std::max<std::uint64_t>(base->what.generation, 1);
  on_disk_ = handed_ = log_.last;
  unsynced_.clear();
  unchecked_.clear();
  wants_base_ = false;
  on_one_line();
  news_.on_disk = news_.applied = log_.last;
  sink_steps out;
  out.answer = ack();
  return out;
}

sink_steps sink_plan::take(const msg::stream::entries& frame) {
  if (auto refused = judge_epoch(frame.now))
    return *refused;
  if (frame.first != log_.last + 1 || frame.what.empty())
    return end("entries from " + std::to_string(frame.first) + " on do not follow this log, which ends at " +
               std::to_string(log_.last));
  sink_steps out;
  auto term = log_.term;
  for (const auto& one : frame.what) {
    if (one.term < term || (one.payload && one.payload->size() > longest_payload))
      return end("received an invalid log entry");
    term = one.term;
    out.persist.push_back({{term}, {frame.first + out.persist.size()}, one.kind, one.payload});
  }
  on_one_line();
  if (std::exchange(log_.only_founded, false))
    out.cut_from = 1;
  log_.last = out.persist.back().index.value;
  log_.term = term;
  log_.chain = frame.chain;
  news_.source_last = std::max(news_.source_last, log_.last);
  unsynced_.insert(unsynced_.end(), out.persist.begin(), out.persist.end());
  unchecked_.push_back({log_.last, log_.chain});
  return out;
}

void sink_plan::hand(raft::entry entry, msg::apply_batch& to) {
  if (entry.kind == raft::kind_config)
    log_.members = entry.payload ? *entry.payload : std::string();
  if (entry.kind == static_cast<std::uint8_t>(msg::entry_kind::compact))
    to.cut_configs.emplace_back(entry.index, log_.members);
  handed_ = entry.index.value;
  to.entries.push_back(std::move(entry));
}

sink_steps sink_plan::on_disk(std::uint64_t index) {
  sink_steps out;
  for (; !unsynced_.empty() && unsynced_.front().index.value <= index; unsynced_.pop_front())
    hand(std::move(unsynced_.front()), out.apply);
  for (; !unchecked_.empty() && unchecked_.front().index <= index; unchecked_.pop_front())
    out.compare = unchecked_.front();
  news_.on_disk = on_disk_ = std::max(on_disk_, index);
  out.answer = ack();
  consider_live(out);
  return out;
}

void sink_plan::on_applied(std::uint64_t index, std::uint64_t files) {
  news_.applied = index;
  files_ = files;
  consider_in_sync();
}

sink_steps sink_plan::on_chain(const chain_check& wanted, std::uint32_t found) {
  if (wanted.chain == found)
    return {};
  wants_base_ = true;
  return end("this node's log differs from the active one's at entry " + std::to_string(wanted.index) +
             ": fetching a snapshot");
}

sink_steps sink_plan::distrust(const std::string& why) {
  wants_base_ = true;
  return end(why + ": fetching a snapshot");
}

sink_steps sink_plan::take(const msg::stream::live& frame) {
  on_one_line();
  live_at_ = frame.index;
  realtime_ = false;
  sink_steps out;
  consider_live(out);
  return out;
}

void sink_plan::consider_live(sink_steps& out) {
  if (!live_at_ || on_disk_ < *live_at_ || std::exchange(realtime_, true))
    return;
  out.answer = ack();
  out.realtime = true;
  consider_in_sync();
}

/// In sync is who has acknowledged the end of the log, and holds the content that it names.
void sink_plan::consider_in_sync() {
  if (is_live() && files_ >= *live_at_)
    news_.state = msg::sync_state::in_sync;
}

sink_steps sink_plan::take(const msg::stream::beat& frame) {
  if (auto refused = judge_epoch(frame.now))
    return *refused;
  news_.source_last = frame.last;
  sink_steps out;
  out.answer = ack();
  return out;
}

sink_steps sink_plan::take(const msg::stream::yield& frame) {
  if (auto refused = judge_epoch(frame.now))
    return *refused;
  news_.source_last = frame.last;
  news_.yielded = true;
  sink_steps out;
  out.answer = ack();
  return out;
}

sink_steps sink_plan::take(const msg::stream::bye& frame) {
  if (frame.code == msg::bye_code::fenced) {
    news_.fenced = fenced_by(frame.text);
    return end("the other node has seen a newer epoch");
  }
  if (frame.code == msg::bye_code::behind) { // the two logs have nothing from which this one could go on
    news_.foreign = log_.last > 0 && history_.now.which.number == 0;
    // The active node was rolled back and has written since. A base would overwrite the last copy of what it lost.
    news_.differs = !news_.foreign && !wants_base_ && counted_ && log_.last > 0 && theirs_ &&
                    theirs_->now.which == history_.now.which;
    if (news_.differs)
      news_.forked = theirs_;
    wants_base_ = !news_.foreign && !news_.differs;
  }
  return end(frame.text.empty() ? "the active node ended the stream" : frame.text);
}

sink_steps sink_plan::take(const msg::stream::fetch& frame) {
  sink_steps out;
  out.fetch = frame.what;
  return out;
}

/// The source counts on a standby that names its files. So it names none before it could be promoted in that epoch, also after
/// a crash of both.
msg::stream::ack sink_plan::ack() const {
  const bool counts = now_.number == 0 || (orders_.promotable && orders_.own == now_);
  return {now_, on_disk_, news_.applied, counts ? files_ : 0};
}

void sink_plan::on_dropped(const msg::log_digest& end) {
  if (!end.error.empty() || end.asked_index != on_disk_ || end.last_index != on_disk_)
    return;
  log_.last = on_disk_;
  log_.term = end.last_term;
  log_.chain = end.chain;
  unsynced_.clear();
  unchecked_.clear();
}

void sink_plan::on_lost(const std::string& why) {
  if (base_ && !base_->installing)
    base_.reset();
  live_at_.reset();
  news_.state = msg::sync_state::connecting;
  news_.base_bytes = news_.base_of = 0;
  news_.trouble = why;
}

sink_plan::own_log found_log(const msg::recovered_log& found, const msg::log_digest& end) {
  sink_plan::own_log out;
  out.last = end.asked_index;
  out.term = end.last_term;
  out.chain = end.chain;
  out.applied = found.applied.value;
  out.members = raft::encode_config(found.snapshot.members);
  for (const auto& entry : found.log) {
    if (entry.index > found.applied)
      break;
    if (entry.kind == raft::kind_config && entry.payload)
      out.members = *entry.payload;
  }
  out.only_founded = out.last == 1 && found.log.size() == 1 && found.log.front().kind == raft::kind_config;
  return out;
}

} // namespace holdfast::standby
