// Content that is not here yet, for somebody who reads it now.
#include "actors/transfer/links/puller.hpp"

#include "actors/runtime/clock.hpp"

#include <algorithm>
#include <span>
#include <utility>

namespace holdfast::transfer {

using boost::asio::awaitable;
using steady = runtime::clock;

namespace {

constexpr auto reader_patience = std::chrono::seconds(30);
constexpr auto arrival_interval = std::chrono::seconds(1);
/// Who reads that far ahead of the copy gets the bytes from a holder directly.
constexpr std::uint64_t far_ahead = std::uint64_t{16} << 20;
/// The holder may have to hash the content before it sends the first byte.
constexpr std::chrono::milliseconds first_byte_patience{65'000};

} // namespace

/// Gives out what is being copied. The end waits until the digest is right.
class puller::copied_source final : public msg::source {
public:
  copied_source(puller& room, std::shared_ptr<arrival> of, msg::blob what, std::shared_ptr<blob_reader> from)
      : room_(room), life_(room.life_), of_(std::move(of)), far_(std::make_shared<far_reader>()),
        from_(std::move(from)) {
    far_->what = what;
  }

  void read(std::uint64_t at, std::size_t most, std::function<void(msg::file_piece)> done) override {
    const auto life = life_.lock();
    if (!life) // it does not keep the room, whose next life waits for the disk
      return done({{msg::outcome::unavailable, "The file service of this node is restarting"}, {}});
    auto work = [room = &room_, of = of_, far = far_, from = from_, at, most,
                 done = std::move(done)]() -> awaitable<void> {
      msg::file_piece out;
      try {
        out = co_await room->read_copied(of, far, from, at, most);
      } catch (const std::exception& failed) {
        out.why = {msg::outcome::unavailable,
                   std::string("This content cannot be read now: ") + failed.what()};
      }
      done(std::move(out));
    };
    room_.begin("read through", std::move(work));
  }

private:
  puller& room_;
  std::weak_ptr<void> life_;
  std::shared_ptr<arrival> of_;
  std::shared_ptr<far_reader> far_;
  std::shared_ptr<blob_reader> from_;
};

awaitable<msg::file_refusal> puller::bring(msg::blob what) {
  const auto until = steady::now() + msg::content_limit(what.size);
  while (!facts_.closed && steady::now() < until) {
    if (table_.is_held(what.id)) {
      auto keep = [blobs = &blobs_, ids = std::vector<msg::blob_id>{what.id}] { return blobs->hold(ids); };
      const auto kept = co_await worker_.run(work_lane::urgent, std::move(keep));
      if (!kept.empty())
        co_return msg::file_refusal{};
    }
    awaited_[what.id] = {what, until};
    plan_anew_ = true;
    look();
    co_await news_.changed(news_.version(), std::min(until, steady::now() + arrival_interval));
  }
  co_return msg::file_refusal{msg::outcome::unavailable,
                              "The content " + to_string(what.id) + " did not arrive in time"};
}

msg::source_result puller::relay(const msg::blob& what) {
  renew_client();
  msg::source_result out;
  out.size = what.size;
  out.from = std::make_shared<copied_source>(*this, std::make_shared<arrival>(), what, nullptr);
  return out;
}

/// The likeliest first. A member that lacks the content says so at once, and one with a failed root may still read it.
std::vector<std::string> puller::possible_holders(const msg::blob_id& id) const {
  auto out = links_.holders_of(id);
  if (facts_.source)
    out.push_back(facts_.source->node);
  for (const bool failed : {false, true}) {
    for (const auto& member : facts_.setup->members) {
      if (member.linked && member.raft_id != facts_.setup->self &&
          links_.has_failed_root(member.raft_id) == failed && std::ranges::count(out, member.raft_id) == 0)
        out.push_back(member.raft_id);
    }
  }
  return out;
}

awaitable<msg::source_result> puller::read_through(msg::blob what) {
  msg::source_result out;
  const auto until = steady::now() + reader_patience;
  while (!facts_.closed && steady::now() < until) {
    const bool is_new = awaited_.insert_or_assign(what.id, awaited{what, until}).second;
    plan_anew_ = plan_anew_ || is_new;
    // Together for all who wait: a thousand machines may start from one image, and each copy that ends wakes them.
    if (plan_anew_ || steady::now() - planned_ >= arrival_interval)
      look();
    const auto at = copies_.find(what.id);
    const bool here = table_.is_held(what.id);
    if (here || (at != copies_.end() && at->second->writer)) {
      auto of = at == copies_.end() ? std::make_shared<arrival>() : at->second->to;
      auto open = [blobs = &blobs_, id = what.id, here] {
        return here ? blobs->open(id) : blobs->open_part(to_string(id));
      };
      auto reader = co_await worker_.run(work_lane::urgent, std::move(open));
      if (reader) {
        of->is_whole = of->is_whole || here;
        out.size = what.size;
        out.from = std::make_shared<copied_source>(*this, std::move(of), what, std::move(*reader));
        co_return out;
      }
    }
    if (!here && facts_.status.own.full && (facts_.source || !links_.holders_of(what.id).empty()))
      co_return relay(what); // no space for a copy
    if (!here && table_.is_lost(what.id))
      break;
    co_await news_.changed(news_.version(), std::min(until, steady::now() + arrival_interval));
  }
  out.why = {msg::outcome::unavailable,
             "No reachable member can provide the content " + to_string(what.id) + " now; try again"};
  co_return out;
}

awaitable<msg::file_piece> puller::read_copied(std::shared_ptr<arrival> of, std::shared_ptr<far_reader> far,
                                               std::shared_ptr<blob_reader> from, std::uint64_t at,
                                               std::size_t most) {
  msg::file_piece out;
  const auto& what = far->what;
  if (!from || (!of->is_whole && (at > of->bytes + far_ahead || (far->stream && far->at == at))))
    co_return co_await read_far(far, at, most);
  auto until = steady::now() + reader_patience;
  auto seen = of->bytes;
  const auto readable = [&] {
    return of->is_whole || what.size == 0 ? what.size : std::min(of->bytes, what.size - 1);
  };
  while (!of->is_whole && !of->is_wrong && at >= readable() && !facts_.closed && steady::now() < until) {
    awaited_[what.id] = {what, until};
    co_await of->news.changed(of->news.version(), steady::now() + arrival_interval);
    if (std::exchange(seen, of->bytes) != of->bytes)
      until = steady::now() + reader_patience;
  }
  if (of->is_wrong || facts_.closed || (at >= readable() && !of->is_whole)) {
    out.why = {msg::outcome::unavailable,
               "The rest of this content does not arrive from other members; try again"};
    co_return out;
  }
  const auto some = std::min<std::uint64_t>(most, readable() - std::min(at, readable()));
  auto work = [from, at, some] { return from->read(at, static_cast<std::size_t>(some)); };
  auto got = co_await worker_.run(work_lane::bulk, std::move(work));
  if (got)
    out.bytes = std::move(*got);
  else
    out.why = {msg::outcome::unavailable, "This content cannot be read here: " + got.failure().what};
  facts_.status.served += out.bytes.size();
  co_return out;
}

/// The holder has verified what it sends.
awaitable<msg::file_piece> puller::read_far(std::shared_ptr<far_reader> far, std::uint64_t at,
                                            std::size_t most) {
  msg::file_piece out;
  if (at >= far->what.size)
    co_return out;
  const bool first = !far->stream || far->at != at;
  if (first) {
    const auto holders = possible_holders(far->what.id);
    far->stream.reset();
    for (std::size_t i = 0; i < holders.size() && !far->stream; ++i) {
      question asked{holders[i], to_string(far->what.id), at, far->cancel};
      far->stream = co_await ask(std::move(asked));
    }
    far->at = at;
  }
  if (far->stream) {
    out.bytes.resize(std::min<std::uint64_t>(most, far->what.size - at));
    const auto room = std::as_writable_bytes(std::span(out.bytes));
    const std::chrono::milliseconds patience = first ? first_byte_patience : pull_plan::stuck_after;
    const auto came = co_await far->stream->read_some(room, patience);
    out.bytes.resize(came.value_or(0));
  }
  if (out.bytes.empty()) {
    far->stream.reset();
    out.why = {msg::outcome::unavailable,
               "No reachable member can provide this part of the content now; try again"};
  }
  far->at += out.bytes.size();
  facts_.status.served += out.bytes.size();
  co_return out;
}

} // namespace holdfast::transfer
