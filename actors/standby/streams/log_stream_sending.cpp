// What a consumer of the log is sent: a base where it needs one, entries, and beats while there are none.
#include "actors/standby/streams/log_stream.hpp"
#include "net/http/stream_socket.hpp"
#include "util/wall_clock.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <utility>

namespace holdfast::standby {

using boost::asio::awaitable;

namespace {

constexpr auto stream_beat_interval = std::chrono::milliseconds(250);
/// How often a stream that nobody waits for looks for new entries.
constexpr auto stream_look_interval = std::chrono::milliseconds(100);
/// Between the looks of two such streams: many of them at once would hold the loop and the log's writer.
constexpr auto between_stream_turns = std::chrono::milliseconds(2);
constexpr auto stream_read_limit = std::chrono::seconds(10);
/// Payload read at once. One entry may be longer, up to 8 MiB: both fit into a message.
constexpr std::uint64_t stream_bytes_at_once = std::uint64_t{256} << 10;
/// Payload read for a stream that nobody waits for, until its first ack: writes wait behind a read of the log.
constexpr std::uint64_t first_stream_bytes = std::uint64_t{16} << 10;
/// Further behind than that it is fed as bulk, and users go first.
constexpr std::uint64_t near_stream_entries = 1000;
constexpr int most_stream_bases = 5; ///< that may be dropped, one after another, while they are sent

} // namespace

/// What is on the disk here and committed. Where this node has the only vote the two are the same.
std::uint64_t log_stream::last_allowed() const {
  return facts_.paired ? facts_.synced : std::min(facts_.synced, facts_.committed);
}

awaitable<void> log_stream::serve() {
  while (!ending()) {
    const bool heard = co_await send_pushed();
    if (!heard || ending())
      co_return;
    bool went = false;
    if (next_ == 0)
      went = co_await send_base();
    else if (next_ <= last_allowed() && !waits_for_ack() && (!live_ || clock::now() >= rests_until_))
      went = co_await send_entries();
    else if (next_ > last_allowed() && !live_)
      went = co_await send_live();
    else
      went = co_await pause();
    if (!went)
      co_return;
  }
}

/// False: the consumer is gone.
awaitable<bool> log_stream::send(msg::stream_frame frame) {
  if (gone_)
    co_return false;
  const bool went = co_await offer_->socket->send(std::move(frame));
  spoke_at_ = clock::now();
  gone_ = gone_ || !went;
  co_return went;
}

awaitable<bool> log_stream::send_pushed() {
  while (!pushed_.empty()) {
    auto frame = std::move(pushed_.front());
    pushed_.pop_front();
    if (!co_await send(std::move(frame)))
      co_return false;
  }
  co_return true;
}

/// Waits until something happens, and says that this node is alive when it was silent for long.
awaitable<bool> log_stream::pause() {
  refresh_row();
  if (!std::exchange(woken_, false)) {
    const auto beat = spoke_at_ + stream_beat_interval;
    const bool takes_turns = !counted_ && !waits_for_ack();
    if (takes_turns && clock::now() >= rests_until_)
      wait_for_turn();
    news_.expires_at(takes_turns ? std::min(beat, rests_until_) : beat);
    boost::system::error_code woken;
    runtime::note_wait("new log entries");
    co_await news_.async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, woken));
    woken_ = false;
  }
  if (ending() || clock::now() - spoke_at_ < stream_beat_interval)
    co_return !gone_;
  msg::stream_frame beat = msg::stream::beat{facts_.fence.now.which, last_allowed(), msg::wall_ms()};
  co_return co_await send(std::move(beat));
}

void log_stream::wait_for_turn() {
  rests_until_ = std::max(clock::now() + stream_look_interval, facts_.last_turn + between_stream_turns);
  facts_.last_turn = rests_until_;
}

bool log_stream::far_behind() const {
  return !live_ || next_ + near_stream_entries < last_allowed();
}

awaitable<void> log_stream::keep_pace() {
  const auto wait = far_behind() && config_.pace ? config_.pace->wait(clock::now()) : clock::duration{};
  if (wait <= clock::duration{})
    co_return;
  turn_.expires_after(wait);
  boost::system::error_code ended;
  co_await turn_.async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, ended));
}

awaitable<bool> log_stream::send_live() {
  live_ = next_ - 1;
  msg::stream_frame frame = msg::stream::live{*live_};
  co_return co_await send(std::move(frame));
}

/// Only the sole voter's entries are taken: nobody can replace them.
void log_stream::offer(const msg::log_piece& added) {
  if (!counted_ || !live_ || !facts_.paired || facts_.role.role != msg::standby_role::active)
    return;
  std::uint64_t bytes = 0;
  for (const auto& one : added.entries)
    bytes += raft::payload_size(one) + sizeof one;
  if (added.first != offered_.first + offered_.entries.size() ||
      offered_bytes_ + bytes > stream_bytes_at_once) {
    offered_ = {added.first, {}, 0, false};
    offered_bytes_ = 0;
  }
  if (bytes > stream_bytes_at_once)
    return;
  offered_.entries.insert(offered_.entries.end(), added.entries.begin(), added.entries.end());
  offered_.chain = added.chain;
  offered_bytes_ += bytes;
}

awaitable<msg::log_piece_ptr> log_stream::next_entries() {
  if (next_ >= offered_.first && next_ < offered_.first + offered_.entries.size()) {
    auto out = std::exchange(offered_, {});
    offered_bytes_ = 0;
    out.entries.erase(out.entries.begin(),
                      out.entries.begin() + static_cast<std::ptrdiff_t>(next_ - out.first));
    out.first = next_;
    co_return std::make_shared<const msg::log_piece>(std::move(out));
  }
  co_await keep_pace();
  const auto most = counted_ || window_.has_answered() ? stream_bytes_at_once : first_stream_bytes;
  const auto asked =
      co_await config_.ask->ask(config_.log_writer, stream_read_limit, msg::stream_atom::value, next_, most);
  co_return asked ? *asked.value : nullptr;
}

awaitable<bool> log_stream::send_entries() {
  const auto found = co_await next_entries();
  if (!found) {
    end(msg::bye_code::stopping, "the log of this node does not respond: try again");
    co_return true;
  }
  const auto& piece = *found;
  const auto last = last_allowed();
  if (piece.gone) { // compacted meanwhile: nothing is kept for a consumer
    next_ = 0;
    co_return true;
  }
  msg::stream::entries out;
  out.now = facts_.fence.now.which;
  out.first = next_;
  out.chain = piece.chain;
  std::uint64_t bytes = 0;
  for (const auto& one : piece.entries) {
    if (one.index.value > last)
      break;
    bytes += one.payload ? one.payload->size() : 0;
    out.what.push_back({one.term.value, static_cast<std::uint8_t>(one.kind), one.payload});
  }
  if (out.what.empty())
    co_return co_await pause();
  const auto until = next_ + out.what.size() - 1;
  if (out.what.size() < piece.entries.size()) { // the piece's chain value stands behind a later entry
    const auto digest =
        co_await config_.ask->ask(config_.log_writer, stream_read_limit, msg::digests_atom::value, until);
    if (!digest || !digest.value->error.empty())
      co_return co_await pause();
    out.chain = digest.value->chain;
  }
  if (far_behind() && config_.pace)
    config_.pace->moved(clock::now(), bytes);
  while (!ending() && !window_.takes(bytes)) {
    if (!co_await pause())
      co_return false;
  }
  if (ending())
    co_return true;
  entry_bytes_ = bytes / out.what.size();
  next_ = until + 1; // before the frame is out: its ack may come while send() still waits
  window_.sent(until, bytes);
  if (!counted_ && live_ && bytes < stream_bytes_at_once / 2) // what comes meanwhile goes together
    wait_for_turn();
  msg::stream_frame frame = std::move(out);
  co_return co_await send(std::move(frame));
}

/// A base file as it is on the disk, then the entries after it. When it is dropped half-way, the next one is sent.
awaitable<bool> log_stream::send_base() {
  live_.reset();
  caught_up_ = false;
  window_.forget_sent();
  refresh_row();
  auto generation = std::exchange(generation_, 0);
  std::uint64_t offset = 0;
  int dropped = 0;
  while (!ending()) {
    co_await keep_pace();
    const auto asked =
        co_await config_.ask->ask(config_.log_writer, stream_read_limit, msg::basefile_atom::value,
                                  generation, offset, std::uint64_t{msg::stream_piece_bytes});
    if (!asked || !*asked.value) {
      end(msg::bye_code::stopping, "the log of this node does not respond: try again");
      co_return true;
    }
    const auto& got = **asked.value;
    if (got.bytes.empty()) {
      if (++dropped > most_stream_bases)
        end(msg::bye_code::behind, "this node has no snapshot to resume from");
      generation = offset = 0;
      continue;
    }
    generation = got.generation;
    if (offset == 0) {
      msg::stream_frame head = msg::stream::base{got.generation, got.index, got.term, got.file_bytes};
      if (!co_await send(std::move(head)))
        co_return false;
    }
    msg::stream_frame piece = msg::stream::piece{offset, got.bytes};
    offset += got.bytes.size();
    if (!co_await send(std::move(piece)))
      co_return false;
    if (!co_await send_pushed())
      co_return false;
    if (offset >= got.file_bytes) {
      next_ = got.index + 1;
      co_return true;
    }
  }
  co_return true;
}

awaitable<void> log_stream::say_goodbye() {
  if (farewell_) {
    msg::stream_frame last = *farewell_;
    co_await send(std::move(last));
  }
  offer_->socket->close(farewell_ ? farewell_->text : "the stream ended");
}

} // namespace holdfast::standby
