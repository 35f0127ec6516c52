#include "actors/standby/streams/log_stream.hpp"

#include "actors/runtime/shared/space_tracker.hpp"
#include "net/http/stream_socket.hpp"
#include "store/cluster_records.hpp"
#include "util/json_text.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <utility>

namespace holdfast::standby {

using boost::asio::awaitable;

namespace {

constexpr std::chrono::seconds stream_hello_limit{10};
constexpr std::chrono::seconds stream_goodbye_limit{2};
constexpr std::chrono::milliseconds stream_lag_look{100};
constexpr std::chrono::seconds stream_answer_limit{5}; ///< of the store and of the log's writer
constexpr std::chrono::seconds longest_pause{1};       ///< a consumer answers beats, four of them a second
constexpr std::chrono::seconds old_wishes{3};

std::string stream_epoch_json(const msg::epoch& which) {
  return msg::json_object().number("Epoch", which.number).text("Node", which.node).take();
}

/// A standby may have more than a passive node that it reaches, and would give that up for the sake of an older log.
bool leads_standbys(const standby_facts& facts) {
  const auto role = facts.role.role;
  return !facts.paired || role == msg::standby_role::active || role == msg::standby_role::yielded;
}

} // namespace

log_stream::log_stream(const standby_tools& with, msg::stream_offer_ptr offer, calls told)
    : standby_part(with), offer_(std::move(offer)), told_(std::move(told)), news_(config_.executor),
      turn_(config_.executor), force_(config_.executor) {}

awaitable<void> log_stream::run() {
  const auto room = life_.lock(); // first, so that it goes last: finish() looks at the facts
  const auto self = shared_from_this();
  const std::shared_ptr<void> done(nullptr, [self](void*) { self->finish(); });
  bool known = false;
  if (!farewell_)
    known = co_await greet();
  if (known)
    known = co_await identify();
  if (known) {
    if (config_.tracker && hello_.purpose != msg::stream_purpose::backup)
      config_.tracker->set_outdated(node_, !offer_->reports_capacity);
    begin("stream acks", [self] { return self->hear(); });
    if (co_await begin_stream())
      co_await serve();
  }
  co_await say_goodbye();
}

/// Waits for the first frame.
awaitable<bool> log_stream::greet() {
  cut_after(stream_hello_limit);
  const auto first = co_await offer_->socket->receive();
  if (!farewell_)
    force_.cancel();
  const auto* hello = first ? std::get_if<msg::stream::hello>(&*first) : nullptr;
  if (hello == nullptr) {
    offer_->socket->close("a consumer of the log begins with hello");
    gone_ = true;
    co_return false;
  }
  hello_ = *hello;
  heard_at_ = clock::now();
  co_return !ending();
}

/// A node that follows must be registered, with the key that it has proven. A backup is judged by the API alone.
awaitable<bool> log_stream::identify() {
  const auto read = co_await config_.ask->ask(config_.replay, stream_answer_limit, msg::read_atom::value,
                                              msg::consistency::local);
  if (!read || !read.value->view) {
    end(msg::bye_code::stopping, "the store of this node does not respond: try again");
    co_return false;
  }
  const auto& view = *read.value->view;
  facts_.committed = std::max(facts_.committed, view.applied_index());
  if (!facts_.paired) { // in a cluster that was a pair the epochs still tell where logs part
    const auto fence = view.get(msg::cluster_prefix, msg::fence_key);
    facts_.fence = fence ? msg::parse_fence(fence->json).value_or(msg::fence_record{}) : msg::fence_record{};
  }
  msg::standby_record record;
  if (hello_.purpose == msg::stream_purpose::backup) {
    record.name = offer_->principal;
    node_ = told_.name;
  } else if (hello_.node == config_.ha_state()->consensus_id) {
    end(msg::bye_code::removed,
        "both nodes have the same ConsensusID: restart the standby, which then takes a new one");
    co_return false;
  } else {
    const auto stored = view.get(msg::cluster_prefix, std::string(msg::standby_keys) + hello_.node);
    auto known = stored ? msg::parse_standby(stored->json) : std::nullopt;
    if (!known || offer_->public_key.empty() || known->public_key != offer_->public_key) {
      end(msg::bye_code::removed, "node " + hello_.node + " is not registered here as a standby");
      co_return false;
    }
    hello_.purpose = std::max(hello_.purpose, known->purpose); // an observer on either side is one
    if (hello_.purpose == msg::stream_purpose::standby && !leads_standbys(facts_)) {
      end(msg::bye_code::stopping, "this node is itself a standby: connect to the active node");
      co_return false;
    }
    record = std::move(*known);
    node_ = hello_.node;
  }
  // Streams out of a cluster with consensus are not waited for once it has two votes: then the majority decides.
  counted_ = hello_.purpose == msg::stream_purpose::standby && facts_.paired;
  told_.on_known(*this);
  show_row(record);
  co_return !ending();
}

void log_stream::show_row(const msg::standby_record& record) {
  auto& row = facts_.streams[node_];
  row.node = node_;
  row.name = record.name;
  row.address = record.api_url;
  row.purpose = hello_.purpose;
  row.electable = hello_.purpose == msg::stream_purpose::standby;
  row.state = msg::sync_state::syncing;
  row.silent_ms = 0;
}

awaitable<bool> log_stream::begin_stream() {
  const auto until = clock::now() + stream_answer_limit;
  for (;;) {
    auto asked = co_await config_.ask->ask(config_.log_writer, stream_answer_limit, msg::digests_atom::value,
                                           hello_.last);
    if (!asked) {
      end(msg::bye_code::stopping, "the log of this node does not respond: try again");
      co_return false;
    }
    facts_.synced = std::max(facts_.synced, asked.value->synced_index);
    // A member of a cluster may be a little behind the one that the consumer had before: that is no fork.
    const bool may_come = !facts_.paired && hello_.last > last_allowed() && clock::now() < until;
    if (!may_come || ending())
      co_return co_await begin_at(std::move(*asked.value));
    turn_.expires_after(stream_lag_look);
    boost::system::error_code woken;
    co_await turn_.async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, woken));
  }
}

awaitable<bool> log_stream::begin_at(msg::log_digest log) {
  source_facts here;
  here.ha_id = config_.ha_state()->ha_id;
  here.fence = facts_.fence;
  here.first = log.first_index;
  here.last = last_allowed();
  if (hello_.last != 0 && hello_.last <= here.last && log.error.empty())
    here.chain = log.chain;
  const bool has_more = counted_ && hello_.last > here.last && hello_.own == here.fence.now.which;
  if (has_more && config_.gate && config_.gate->bar() == msg::write_bar::asking) {
    end(msg::bye_code::stopping, "this node is checking whether it lost entries that you have: keep them");
    co_return false;
  }
  const auto start = plan_stream(hello_, here);
  using kind = stream_start::kind;
  if (start.what == kind::refuse || start.what == kind::fenced) {
    const bool fenced = start.what == kind::fenced;
    end(fenced ? msg::bye_code::fenced : msg::bye_code::removed,
        fenced ? stream_epoch_json(hello_.seen) : start.why);
    co_return false;
  }
  msg::stream::welcome welcome;
  welcome.node = config_.ha_state()->consensus_id;
  welcome.cluster = log.cluster;
  welcome.now = facts_.fence.now.which;
  welcome.last = here.last;
  welcome.first = here.first;
  welcome.counted = counted_;
  if (welcome.now.number != 0)
    welcome.history = msg::to_json(facts_.fence);
  msg::stream_frame frame = std::move(welcome);
  if (!co_await send(std::move(frame)))
    co_return false;
  if (start.what == kind::fork) { // the history in the welcome tells the consumer where the logs part
    end(msg::bye_code::behind, "your log holds entries that are not in this one");
    co_return false;
  }
  next_ = start.what == kind::go_on ? hello_.last + 1 : 0;
  generation_ = hello_.generation;
  if (auto* shown = row())
    shown->on_disk = start.what == kind::go_on ? hello_.last : 0;
  co_return true;
}

awaitable<void> log_stream::hear() {
  const auto self = shared_from_this();
  for (bool more = true; more;) {
    const auto frame = co_await offer_->socket->receive();
    const auto now = clock::now();
    if (now - heard_at_ > longest_pause)
      resumed_at_ = now;
    heard_at_ = now;
    more = frame && !gone_ && on_frame(*frame);
  }
  gone_ = gone_ || !farewell_;
  stir();
}

/// False: nothing more is heard.
bool log_stream::on_frame(const msg::stream_frame& frame) {
  if (const auto* ack = std::get_if<msg::stream::ack>(&frame))
    return on_ack(*ack);
  if (const auto* wish = std::get_if<msg::stream::take>(&frame)) {
    // After a cut comes what was sent before it. Whoever still wants the role asks again.
    if (in_sync() && clock::now() - resumed_at_ > old_wishes)
      told_.on_take(*this, wish->force);
    return true;
  }
  if (const auto* content = std::get_if<msg::stream::held>(&frame)) {
    told_.on_held(*this, content->what);
    return true;
  }
  if (const auto* told = std::get_if<msg::stream::capacity>(&frame)) {
    const auto role = counted_ ? space::member_role::standby : space::member_role::follower;
    if (config_.tracker && !replaced_ && hello_.purpose != msg::stream_purpose::backup)
      config_.tracker->set_standby(node_, space::member{role, {told->memory, told->disk}, "the standby"});
    return true;
  }
  if (!std::holds_alternative<msg::stream::bye>(frame))
    end(msg::bye_code::removed, "a consumer may send only acks, take and held");
  return false;
}

/// An ack of a lower epoch was on its way when this node began the present one: what it says of the disk is still true.
bool log_stream::on_ack(const msg::stream::ack& ack) {
  if (ack.now > facts_.fence.now.which) {
    end(msg::bye_code::fenced, stream_epoch_json(ack.now));
    return false;
  }
  const auto sent = next_ == 0 ? 0 : next_ - 1;
  const auto on_disk = std::min(ack.on_disk, sent); // nobody has what was not sent to him
  window_.acked(on_disk);
  caught_up_ = caught_up_ || (live_ && on_disk >= *live_);
  if (auto* shown = row()) {
    shown->on_disk = on_disk;
    shown->applied = std::min(ack.applied, sent);
    shown->files = std::min(ack.files, sent);
  }
  refresh_row();
  stir();
  if (counted_)
    poke_();
  return true;
}

void log_stream::refresh_row() {
  const auto now = clock::now();
  const auto last = last_allowed();
  window_.grew(last, now);
  auto* shown = row();
  if (shown == nullptr)
    return;
  const auto unsent = next_ != 0 && last >= next_ ? last - next_ + 1 : 0;
  shown->state = caught_up_ ? msg::sync_state::in_sync : msg::sync_state::syncing;
  shown->lag_bytes = window_.bytes() + unsent * entry_bytes_;
  shown->lag_ms = window_.lag(now).count();
  shown->silent_ms = std::chrono::duration_cast<std::chrono::milliseconds>(now - heard_at_).count();
}

bool log_stream::in_sync() const {
  return counted_ && caught_up_ && !ending() && clock::now() - heard_at_ <= config_.options.sync_wait;
}

msg::stream_row* log_stream::row() {
  const auto found = replaced_ ? facts_.streams.end() : facts_.streams.find(node_);
  return found == facts_.streams.end() ? nullptr : &found->second;
}

void log_stream::wake() {
  if (counted_) // the others look by themselves, so that many of them do not keep the log's thread busy
    stir();
}

void log_stream::stir() {
  woken_ = true;
  news_.cancel();
}

void log_stream::push(msg::stream_frame frame) {
  pushed_.push_back(std::move(frame));
  stir();
}

void log_stream::end(msg::bye_code code, const std::string& why) {
  if (farewell_)
    return;
  farewell_ = msg::stream::bye{code, why};
  cut_after(stream_goodbye_limit);
  stir();
}

void log_stream::give_way() {
  replaced_ = true;
  end(msg::bye_code::stopping, "this node has connected again");
}

/// A consumer that takes nothing would keep its stream for much longer.
void log_stream::cut_after(std::chrono::milliseconds limit) {
  force_.expires_after(limit);
  force_.async_wait([weak = weak_from_this()](boost::system::error_code ec) {
    if (const auto self = weak.lock(); self && !ec)
      self->offer_->socket->close("the peer timed out");
  });
}

void log_stream::finish() {
  gone_ = true;
  force_.cancel();
  offer_->socket->close("the stream ended");
  if (auto* shown = row()) {
    if (hello_.purpose == msg::stream_purpose::backup)
      facts_.streams.erase(node_);
    else
      shown->state = msg::sync_state::connecting;
  }
  if (config_.tracker && !replaced_)
    config_.tracker->set_standby(node_, std::nullopt);
  told_.on_end(*this);
  offer_->ended();
  if (!facts_.closed)
    poke_();
}

} // namespace holdfast::standby
