#include "actors/standby/sink/sink_impl.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/standby/sink/pair_certificate.hpp"
#include "messages/links.hpp"
#include "store/cluster_records.hpp"
#include "util/log_line.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace holdfast::standby {

namespace {

constexpr const char* sink_refusal = "this node is a standby and does not accept writes";
constexpr auto sink_news_interval = std::chrono::milliseconds(250);
constexpr std::uint64_t ticks_between_progress = 20; ///< 5 s
constexpr std::uint64_t backlog_bytes = std::uint64_t{4} << 20;
constexpr std::uint64_t whole_percent = 100;

} // namespace

sink_impl::sink_impl(caf::actor_config& cfg, runtime::card_ptr card, sink_config config)
    : task_actor(cfg, card, config.executor), config_(std::move(config)) {}

sink_impl::behavior_type sink_impl::make_behavior() {
  using namespace msg;
  const admin_result refusal{false, sink_refusal, false};
  return {
      [this](attach_atom, const group_wiring_ptr& group) {
        log_writer_ = group->log_writer;
        replay_ = group->replay;
        observer_of_role_ = group->observer;
      },
      [this](recovered_atom, const recovered_ptr& found) { start(found); },
      [this](persisted_atom, std::uint64_t index) { // each request is numbered by its last entry
        if (plan_)
          perform(plan_->on_disk(index));
      },
      [this](full_atom, bool full, const std::string& why) { take_disk_state(full, why); },
      [this](entries_atom, const entries_ptr& read) { hand_over(*read); },
      [](snapshot_atom, const raft::ev::snapshot_available&) {},
      [this](chunk_atom, std::uint64_t generation, std::uint64_t stored) {
        if (plan_)
          perform_and_go_on(plan_->on_stored(generation, stored));
      },
      [this](install_atom, std::uint64_t, bool good) { note_installed(good); },
      [this](propose_atom, std::uint64_t context, std::uint8_t, const raft::payload_ptr&) {
        refuse_proposal(context);
      },
      [this](propose_atom, std::uint64_t context, const transaction_ptr&) { refuse_proposal(context); },
      [this](read_atom, std::uint64_t context) { refuse_read(context); },
      [this](applied_atom, std::uint64_t index, const activation&) { note_applied(index); },
      // Members, votes and leases are a matter of consensus.
      [](peer_atom, raft::node_id, const msg::peer_actor&, std::uint8_t) {},
      [](link_atom, raft::node_id, link_state) {},
      [this](frame_atom, const frame_ptr& frame) {
        if (const auto decoded = decode_stream(*frame); decoded && link_)
          link_->send(*decoded);
      },
      [](chunk_atom, const snapshot_bytes_ptr&) {},
      [this](judged_atom, const std::string& doubt) {
        if (plan_ && !doubt.empty())
          perform(plan_->distrust(doubt));
      },
      [this](save_atom) {
        tell_commit();
        return delegate(log_writer_, save_atom::value);
      },
      [this](caf::tick_atom) { tick(); },
      [this](status_atom) { return status(); },
      [refusal](members_atom, const raft::membership_change&) { return refusal; },
      [refusal](transfer_atom, raft::node_id, std::uint64_t) { return refusal; },
      [refusal](transfer_atom, raft::node_id, std::uint64_t, const std::string&, const std::string&) { return refusal; },
      [](ticket_atom, std::uint64_t) {}, [](fitness_atom, const vip_fitness&) {},
      [this](pulse_atom, const actor_health& actors) { actor_faults_ = actors.faults; },
      [this](vitals_atom, const host_vitals& host) { services_ = host.services; },
      [](listener_atom, std::uint32_t) {}, [](listener_atom, const listener_faults&) {},
      [](unreached_atom, const std::string&) {}, [](prefer_atom, const role_preferences&) {},
      [](digest_atom, const std::string&, const std::string&) {},
      [](summary_atom, const std::string&) {}, [](measure_atom, const std::vector<link_row>&) {},
      [refusal](drain_atom, std::uint32_t) { return refusal; },
      [this](files_atom, const files_fitness& files) { file_root_trouble_ = files.root_trouble; },
      [](ceiling_atom) {},
      [this](orders_atom, const sink_orders_ptr& orders) { follow(orders); },
      [this](heard_atom, const heard_frame& frame) {
        heard_ = runtime::clock::now();
        if (plan_)
          perform_and_go_on(plan_->on_frame(*frame));
      },
      [this](lost_atom, const std::string& why) { note_lost(why); },
  };
}

void sink_impl::refuse_proposal(std::uint64_t context) {
  auto refused = std::make_shared<std::vector<raft::proposal_outcome>>();
  refused->push_back({context, raft::outcome_status::surely_not, {}, sink_refusal, {}});
  send(replay_, msg::outcome_atom::value, msg::outcomes_ptr(std::move(refused)));
}

void sink_impl::refuse_read(std::uint64_t context) {
  auto refused = std::make_shared<std::vector<raft::read_outcome>>();
  refused->push_back({.context = context, .ok = false, .index = {}, .reason = sink_refusal});
  send(replay_, msg::read_atom::value, msg::reads_ptr(std::move(refused)));
}

void sink_impl::note_lost(const std::string& why) {
  waits_for_replay_ = false;
  plan_->on_lost(why);
  tell_news();
}

void sink_impl::note_installed(bool good) {
  coming_.reset();
  uncompared_.reset(); // of the log that the base has replaced
  handed_bytes_ = 0;
  if (plan_)
    perform_and_go_on(plan_->on_installed(good));
}

void sink_impl::note_applied(std::uint64_t index) {
  applied_ = index;
  if (index >= newest_.index.value) {
    handed_bytes_ = 0;
    if (std::exchange(waits_for_replay_, false) && link_)
      link_->next();
  }
  if (!plan_)
    return;
  plan_->on_applied(index, config_.files ? files_ : index);
  if (plan_->is_live() && plan_->news().state == msg::sync_state::syncing)
    follow_files();
  if (!link_ && index >= read_up_to_)
    read_on();
}

void sink_impl::follow(const msg::sink_orders_ptr& orders) {
  if (plan_ && orders) {
    const auto before = plan_->ack().files;
    plan_->follow(*orders);
    if (link_ && plan_->is_live() && plan_->ack().files != before)
      link_->send(plan_->ack());
  }
  // The same node may be named by another address, or not at all while it is slow to say its epoch: the stream goes on.
  const bool same = plan_ && orders && orders_ && plan_->news().state != msg::sync_state::connecting &&
                    (orders->expected_node.empty() || orders->expected_node == plan_->news().source);
  if (same)
    return;
  orders_ = orders;
  if (link_)
    link_->follow(orders);
}

void sink_impl::start(const msg::recovered_ptr& found) {
  found_ = found;
  applied_ = found->applied.value;
  tell_role();
  last_found_ = found->log.empty() ? found->log_base.value : found->log.back().index.value;
  request(log_writer_, caf::infinite, msg::digests_atom::value, last_found_)
      .then([this](const msg::log_digest& end) { begin(end); });
}

void sink_impl::begin(const msg::log_digest& end) {
  plan_.emplace(found_log(*found_, end));
  if (orders_)
    plan_->follow(*orders_);
  if (last_found_ == 1) // nothing but the entry of a node that was never in a pair
    last_found_ = 0;
  read_up_to_ = applied_;
  tick();
  read_on();
}

void sink_impl::read_on() {
  if (std::exchange(reading_, true))
    return;
  if (read_up_to_ >= last_found_)
    return read_history();
  raft::log_read wanted;
  wanted.first = {read_up_to_ + 1};
  wanted.last = {last_found_};
  wanted.max_bytes = {backlog_bytes};
  send(log_writer_, msg::readlog_atom::value, wanted);
}

/// The orders may have been made before the replay. With their history, this node's newest epoch would look like a fork.
void sink_impl::read_history() {
  request(replay_, caf::infinite, msg::read_atom::value, msg::consistency::local)
      .then([this](const msg::read_result& read) {
        if (const auto fence =
                read.view ? read.view->get(msg::cluster_prefix, msg::fence_key) : msg::object_ref())
          plan_->on_replayed(msg::parse_fence(fence->json).value_or(msg::fence_record{}));
        open_link();
      });
}

void sink_impl::hand_over(const raft::ev::log_entries& read) {
  if (!std::exchange(reading_, false) || !plan_ || link_)
    return;
  if (read.entries.empty()) {
    perform(plan_->distrust("this node's log cannot be read"));
    return open_link();
  }
  msg::apply_batch batch;
  for (const auto& entry : read.entries)
    plan_->hand(entry, batch);
  read_up_to_ = batch.entries.back().index.value;
  apply(std::move(batch));
}

void sink_impl::open_link() {
  const auto self = address();
  source_link::wiring with;
  with.executor = tasks()->executor();
  with.token = config_.token;
  with.member_key = config_.member_key;
  with.hostname = config_.hostname;
  with.ha_state = config_.ha_state;
  with.keep_trust = config_.keep_trust;
  with.hello = [this]() -> std::optional<msg::stream::hello> { // the link is closed before this actor ends
    return disk_full_ ? std::nullopt : plan_->hello();
  };
  with.on_frame = [self](msg::stream_frame frame) {
    if (const auto alive = caf::actor_cast<caf::actor>(self))
      caf::anon_send(alive, heard_atom::value,
                     heard_frame(std::make_shared<const msg::stream_frame>(std::move(frame))));
  };
  with.on_lost = [self](const std::string& why) {
    if (const auto alive = caf::actor_cast<caf::actor>(self))
      caf::anon_send(alive, lost_atom::value, why);
  };
  link_.emplace(std::move(with));
  link_->follow(orders_);
}

void sink_impl::perform_and_go_on(sink_steps steps) {
  const bool wait = steps.wait;
  perform(std::move(steps));
  if (wait || !link_)
    return;
  constexpr std::uint64_t most_handed_bytes = 16U << 20; // the stream may be faster than replay
  waits_for_replay_ = handed_bytes_ >= most_handed_bytes;
  if (!waits_for_replay_)
    link_->next();
}

void sink_impl::perform(sink_steps steps) {
  write(steps);
  if (steps.expect || (!steps.persist.empty() && !plan_->is_live())) // the disk may end the stream before the next tick
    tell_capacity();
  if (steps.answer && link_) // first: clients wait for it
    link_->send(std::move(*steps.answer));
  if (!steps.apply.entries.empty())
    apply(std::move(steps.apply));
  if (steps.compare)
    uncompared_ = steps.compare;
  if (steps.fetch && config_.files)
    fetch(*steps.fetch);
  if (!link_)
    return;
  if (steps.realtime) {
    send(replay_, msg::commit_atom::value, plan_->news().on_disk);
    msg::log_line("standby_live")
        .with("source", plan_->news().source)
        .with("text", "Stream switch to realtime streaming")
        .info();
    compare();
    follow_files();
  }
  if (!steps.close.empty())
    link_->end(steps.close);
  if (plan_->news().yielded &&
      !told_.yielded) // LOG-01: runbooks for Digital Rebar look for this line after a switchover
    msg::log_line("replication_interrupted")
        .with("text", "Error during replication: read tcp: i/o timeout: the active node has become passive")
        .with("advice", "expected: the active node has become passive")
        .warn();
  if (steps.realtime || !steps.close.empty() || plan_->news().yielded != told_.yielded)
    tell_news(); // people and scripts promote as soon as the other node has yielded
}

void sink_impl::write(const sink_steps& steps) {
  if (!steps.persist.empty()) {
    auto request = std::make_shared<raft::persist_request>();
    request->sequence = steps.persist.back().index.value;
    if (steps.cut_from)
      request->truncate_from = raft::index_t{*steps.cut_from};
    request->entries = steps.persist;
    send(log_writer_, msg::persist_atom::value, msg::persist_ptr(std::move(request)));
  }
  if (steps.expect)
    coming_ = steps.expect;
  if (coming_ && (steps.expect || steps.store)) {
    auto chunk = std::make_shared<msg::snapshot_bytes>();
    chunk->meta = *coming_;
    if (steps.store) {
      chunk->offset = steps.store->offset;
      chunk->bytes = steps.store->bytes;
    }
    send(log_writer_, msg::chunk_atom::value, msg::snapshot_bytes_ptr(std::move(chunk)));
  }
  if (coming_ && steps.install)
    send(log_writer_, msg::install_atom::value, *coming_, true);
}

void sink_impl::apply(msg::apply_batch batch) {
  for (const auto& entry : batch.entries)
    handed_bytes_ += raft::payload_size(entry);
  const auto& last = batch.entries.back();
  newest_ = {last.term, last.index, last.kind, nullptr};
  send(replay_, msg::apply_atom::value, msg::apply_ptr(std::make_shared<msg::apply_batch>(std::move(batch))));
}

/// A chain value covers all entries before it, so the newest one says enough.
void sink_impl::compare() {
  if (!uncompared_)
    return;
  const auto wanted = *std::exchange(uncompared_, std::nullopt);
  request(log_writer_, caf::infinite, msg::digests_atom::value, wanted.index)
      .then([this, wanted](const msg::log_digest& found) {
        if (found.error.empty()) // a base may have taken the place of that entry
          perform(plan_->on_chain(wanted, found.chain));
      });
}

void sink_impl::fetch(const msg::blob& wanted) {
  const auto held = [this, wanted](const msg::file_refusal& refusal) {
    if (!refusal && link_)
      link_->send(msg::stream::held{wanted.id});
    else if (link_ && !file_root_trouble_.empty()) // the stream has no refusal, and the upload would wait for its limit
      link_->end("this node cannot store an upload: " + file_root_trouble_);
  };
  const auto failed = [](const caf::error&) {}; // the source hears nothing, and says so to whoever uploads
  request(config_.files, msg::content_limit(wanted.size), msg::fetch_atom::value, wanted).then(held, failed);
}

void sink_impl::follow_files() {
  if (!config_.files || !orders_ || plan_->news().source.empty())
    return;
  renew_holder();
  if (!holder_ || std::exchange(asking_files_, true))
    return;
  send(config_.files, msg::holder_atom::value,
       holder_); // repeated, since a new life of transfer knows nobody
  const auto told = [this](std::uint64_t handled) {
    asking_files_ = false;
    if (!file_root_trouble_.empty())
      refill_to_ = applied_;
    else if (refill_to_ && handled >= *refill_to_)
      refill_to_.reset();
    // 0 tells the source that this node is not electable. The first entry of a log never names content.
    const auto files = refill_to_ ? 0 : std::max<std::uint64_t>(handled, 1);
    const bool more = files > std::exchange(files_, files);
    plan_->on_applied(applied_, files_);
    if (more && link_ && plan_->is_live())
      link_->send(plan_->ack()); // the source waits for this before it counts on this node
    if (plan_->news().state != told_.state)
      tell_news();
    else if (more && files < applied_ && plan_->is_live() && told_.state == msg::sync_state::syncing)
      follow_files();
  };
  const auto failed = [this](const caf::error&) { asking_files_ = false; }; // it is being restarted
  request(config_.files, sink_news_interval, msg::handled_atom::value, applied_).then(told, failed);
}

/// What the source is shown ends after a while, and with the root that signed it.
void sink_impl::renew_holder() {
  const auto now = runtime::clock::now();
  const auto& source = plan_->news().source;
  const auto own = config_.ha_state ? config_.ha_state() : nullptr;
  if (!own || own->roots.empty())
    return;
  if (holder_ && holder_->node == source && holder_->api_url == orders_->active_url &&
      holder_roots_ == own->roots && now - holder_made_ < net::node_lifetime / 2)
    return;
  try {
    const auto shown = pair_credentials(*own, config_.member_key, std::chrono::system_clock::now());
    holder_ = std::make_shared<const msg::content_holder>(msg::content_holder{
        source, orders_->active_url, std::make_shared<const net::peer_credentials>(shown)});
    holder_roots_ = own->roots;
    holder_made_ = now;
  } catch (const std::exception& failed) {
    msg::log_line("pair_certificate").with("reason", failed.what()).error();
  }
}

void sink_impl::tick() {
  delayed_send(this, sink_news_interval, caf::tick_atom::value);
  follow_files();
  compare();
  tell_commit();
  tell_news();
  if (plan_ && told_.state == msg::sync_state::syncing && !plan_->is_live()) // the end is yet to come
    send(replay_, msg::commit_atom::value, std::uint64_t{UINT64_MAX});
  tell_capacity();
  if (++ticks_ % ticks_between_progress == 0)
    note_progress();
}

// All that a source hands out is committed. The next life may begin with it.
void sink_impl::tell_commit() {
  if (newest_.index.value <= commit_told_)
    return;
  commit_told_ = newest_.index.value;
  send(log_writer_, msg::commit_atom::value, newest_.index.value, newest_.term.value);
}

void sink_impl::tell_news() {
  if (!plan_)
    return;
  // A new standby that restarts alone has no users unless a commit index was saved.
  if (plan_->news().state == msg::sync_state::in_sync && told_.state != msg::sync_state::in_sync) {
    tell_commit();
    caf::anon_send(log_writer_, msg::save_atom::value);
  }
  told_ = plan_->news();
  told_.heard = heard_;
  send(config_.room, msg::sink_atom::value,
       msg::sink_news_ptr(std::make_shared<const msg::sink_news>(told_)));
}

/// While a copy is on its way.
void sink_impl::note_progress() {
  if (!plan_ || told_.state != msg::sync_state::syncing)
    return;
  const bool base = told_.base_of != 0;
  const auto reached = base ? told_.base_bytes : told_.on_disk;
  const auto of = base ? told_.base_of : std::max(told_.source_last, told_.on_disk);
  msg::log_line("standby_progress")
      .with("what", base ? "base" : "entries")
      .with(base ? "bytes" : "entries", reached)
      .with("of", of)
      .with("percent", of == 0 ? whole_percent : reached * whole_percent / of)
      .with("files", files_ >= applied_ ? "complete" : "missing")
      .info();
}

/// Replay and the cluster hear that nobody is active here, and that this node is a member of nothing.
void sink_impl::tell_role() {
  msg::role_info role;
  role.self = found_->self;
  role.term = found_->state.term;
  send(replay_, msg::role_atom::value, role);
  if (!observer_of_role_)
    return;
  caf::anon_send(observer_of_role_, msg::role_atom::value, role);
  auto outside = std::make_shared<msg::members_info>();
  outside->self = found_->self;
  outside->cluster = found_->cluster;
  config_.snapshot->role.set(role);
  config_.snapshot->members.set(outside);
  caf::anon_send(observer_of_role_, msg::members_atom::value, msg::members_ptr(std::move(outside)));
}

msg::consensus_status sink_impl::status() const {
  msg::consensus_status out;
  out.set_role(raft::role::follower);
  out.applied_index = applied_;
  out.services = services_;
  out.faults = actor_faults_;
  if (!file_root_trouble_.empty())
    out.faults.push_back({msg::part::file_root, 13, file_root_trouble_});
  out.own.faults = msg::parts_of(out.faults);
  if (refill_to_)
    out.own.unstable.add(msg::part::file_root);
  if (plan_) {
    const auto& news = plan_->news();
    out.commit_index =
        std::max({applied_, news.on_disk, news.source_last}); // a source sends what is committed
    out.durable_index = out.last_index = news.on_disk;
  }
  if (found_) {
    out.node_id = to_string(found_->self);
    out.term = found_->state.term.value;
  }
  return out;
}

void sink_impl::abandon() {
  if (link_)
    link_->close();
  if (holder_) // the next life may be that of an active node
    caf::anon_send(config_.files, msg::holder_atom::value, msg::content_holder_ptr());
  config_.files = nullptr;
  log_writer_ = nullptr; // the group's members hold one another: dead ones must let go or are never freed
  replay_ = nullptr;
  observer_of_role_ = nullptr;
}

msg::sink_actor start_sink(caf::actor_system& system, runtime::card_ptr card, sink_config config) {
  return system.spawn<sink_impl>(std::move(card), std::move(config));
}

} // namespace holdfast::standby
