// How one copy is fetched from a member: opened, streamed, checked.
#include "actors/transfer/links/puller.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/runtime/inspection/waits.hpp"
#include "net/peer/peer_link.hpp"
#include "util/http_status.hpp"
#include "util/wall_clock.hpp"

#include <algorithm>
#include <cerrno>
#include <span>
#include <utility>

namespace holdfast::transfer {

using boost::asio::awaitable;
using steady = runtime::clock;

namespace {

constexpr std::size_t pulled_piece = std::size_t{256} << 10;
constexpr std::chrono::milliseconds answer_patience{10'000};
/// An upload stands still when its client does.
constexpr std::chrono::milliseconds upload_patience{65'000};
constexpr std::uint64_t progress_step = std::uint64_t{128} << 10; ///< less than upload_window::least
constexpr auto progress_interval = std::chrono::milliseconds(50);
constexpr std::uint64_t far_behind_bytes = std::uint64_t{64} << 20;
constexpr std::uint16_t default_api_port = 8092;
constexpr unsigned partial_content = 206;

} // namespace

void puller::renew_client() {
  const auto& setup = *facts_.setup;
  if (client_ && shown_ == setup.credentials && own_ip_ == setup.own_ip)
    return;
  shown_ = setup.credentials;
  own_ip_ = setup.own_ip;
  net::http_client_options options;
  options.verify = net::verify_mode::cluster_roots;
  if (shown_) {
    options.roots = shown_->roots;
    options.own = shown_->own;
    options.trust = shown_->trust;
    options.any_address = shown_->any_address;
  }
  options.bind_ip = own_ip_;
  if (client_)
    client_->reconfigure(std::move(options));
  else
    client_ = std::make_unique<net::http_client>(config_.executor, std::move(options));
}

/// Never throws. On return nobody uses the part any more.
awaitable<pull_end> puller::run(copy_ptr one) {
  auto how = pull_end::stuck;
  try {
    how = co_await fetch(one);
  } catch (const std::exception& failed) {
    facts_.status.trouble = failed.what();
  }
  co_await boost::asio::this_coro::throw_if_cancelled(false); // the partial copy must be closed on a worker
  try {
    co_await put_away(one);
  } catch (const std::exception& failed) {
    facts_.status.trouble = failed.what();
  }
  one->over.set(true);
  co_await boost::asio::this_coro::throw_if_cancelled(true);
  one->to->news.wake();
  co_return how;
}

awaitable<pull_end> puller::fetch(copy_ptr one) {
  const auto wanted = one->what ? std::optional(one->what->id) : std::nullopt;
  const bool there = co_await is_there(wanted);
  if (there)
    co_return keep(*one, one->what->id);
  auto why = co_await open_part(one);
  if (one->shared && !one->what) { // its end is asked for by digest, and found
    offers_.erase(one->part);
    links_.send(frames::progress{one->part, frames::progress::shared}, one->receiver);
    co_return pull_end::stuck;
  }
  if (!why.empty()) {
    facts_.status.trouble = std::move(why);
    co_return pull_end::stuck;
  }
  one->to->bytes = one->writer->size();
  one->to->news.set(true);
  news_.set(true);
  if (!one->what || one->to->bytes < one->what->size) {
    question asked{one->from, one->what ? one->part : "in/" + one->part, one->to->bytes, one->cancel};
    const auto stream = co_await ask(std::move(asked));
    if (!stream)
      co_return pull_end::stuck;
    // In a shared directory, a finished upload has no part file left for open_part to collide with.
    const auto finished = msg::parse_blob_id(stream->head().header("x-holdfast-finished-as"));
    const bool held = co_await is_there(finished);
    if (held) {
      one->unwanted = true;
      co_return keep(*one, *finished);
    }
    const bool all = co_await take_bytes(one, *stream);
    if (!all || (one->what && one->to->bytes < one->what->size))
      co_return pull_end::stuck;
    one->to->all_came = true;
    one->to->news.set(true);
  }
  if (one->what) { // the way from the holder is free while this one is synced
    plan_.arrived(one->what->id);
    begin_due(steady::now());
  }
  co_return co_await finish(one);
}

/// Another member may have put it there: the directory can be shared (PRE-18).
awaitable<bool> puller::is_there(std::optional<msg::blob_id> id) {
  if (!id)
    co_return false;
  auto look = [blobs = &blobs_, ids = std::vector<msg::blob_id>{*id}] { return !blobs->hold(ids).empty(); };
  co_return co_await worker_.run(work_lane::urgent, std::move(look));
}

/// Goes on with what an earlier copy left. Answers with why not.
awaitable<std::string> puller::open_part(copy_ptr one) {
  const bool catches_up = one->what && facts_.status.own.missing_bytes >= far_behind_bytes;
  auto open = [blobs = &blobs_, id = one->part, wish = one->wish, catches_up] {
    return blobs->receive(part_facts{id, wish, msg::wall_ms(), catches_up});
  };
  auto got = co_await worker_.run(work_lane::bulk, std::move(open));
  one->shared = !got && got.failure().system_error == EEXIST;
  if (!got)
    co_return "content cannot be received: " + got.failure().what;
  one->writer = std::move(*got);
  for (bool ready = one->writer->size() == 0; !ready;) {
    if (facts_.closed || one->cancel->cancelled())
      co_return "a partial copy is no longer needed";
    auto hash = [writer = one->writer] { return writer->prepare(); };
    const auto done = co_await worker_.run(work_lane::bulk, std::move(hash));
    if (!done)
      co_return "the partial copy cannot be read: " + done.failure().what;
    ready = *done;
  }
  co_return std::string();
}

/// Nothing: it is no member any more.
std::optional<msg::content_holder> puller::find_holder(const std::string& member) const {
  if (facts_.source && facts_.source->node == member)
    return *facts_.source;
  const auto& members = facts_.setup->members;
  const auto found = std::ranges::find(members, member, &msg::file_member::raft_id);
  if (found == members.end())
    return std::nullopt;
  return msg::content_holder{found->consensus_id, found->api_url};
}

/// Null: the reason is in status.trouble.
awaitable<std::unique_ptr<net::client_stream>> puller::ask(question what) {
  const auto holder = find_holder(what.member);
  if (!holder || !client_)
    co_return nullptr;
  std::string why;
  auto url = net::parse_url(holder->api_url, default_api_port, why);
  const auto name = holder->node;
  if (!url) {
    facts_.status.trouble = "member " + name + " cannot be reached: " + why;
    co_return nullptr;
  }
  const bool is_source = facts_.source && facts_.source->node == what.member;
  if (!is_source) // that one is known by its root
    url->node = what.member;
  const net::http_url where = *url;
  net::client_request request;
  request.target = "/api/v3/system/consensus/files/" + what.target;
  if (what.from > 0)
    request.headers.emplace_back("Range", "bytes=" + std::to_string(what.from) + "-");
  request.cancel = what.cancel;
  // An answer begins with its first byte, and a client may be slow to send that.
  const std::chrono::milliseconds patience =
      what.target.starts_with("in/") ? upload_patience : answer_patience;
  const runtime::waiting_for waiting("file content", "transfer", what.member);
  auto answer = co_await client_->open(where, request, patience);
  if (answer.failure) {
    facts_.status.trouble = "member " + name + " sent no content: " + answer.failure.message;
    co_return nullptr;
  }
  const auto status = answer.stream->head().status;
  if (const auto id = is_source ? msg::parse_blob_id(what.target) : std::nullopt) {
    if (status == http_status::not_found)
      source_lacks_.insert(*id);
    else
      source_lacks_.erase(*id);
  }
  if (status != (what.from > 0 ? partial_content : http_status::ok)) {
    facts_.status.trouble =
        "member " + name + " returned " + std::to_string(status) + " when it was asked for content";
    co_return nullptr;
  }
  co_return std::move(answer.stream);
}

/// True at the end of the stream.
awaitable<bool> puller::take_bytes(copy_ptr one, net::client_stream& from) {
  const bool grows = !one->what;
  const bool has_link = !facts_.source || facts_.source->node != one->from; // the pace is measured over links
  // The worker may outlive this. Not filled with zeros, which costs a small file as much as a copy of its bytes.
  const std::shared_ptr<char[]> buffer = std::make_unique_for_overwrite<char[]>(pulled_piece);
  const std::span piece(buffer.get(), pulled_piece);
  const auto first = one->to->bytes;
  for (bool end = false; !end;) {
    std::size_t have = 0;
    while (have < piece.size() && !end) {
      const auto room = std::as_writable_bytes(piece).subspan(have);
      // The holder may hash all of it before the first byte, or before the last piece if it runs release 0.2.0.
      const auto at = one->to->bytes + have;
      const bool waits = grows || (one->what->size > 4 * pulled_piece &&
                                   (at == first || at + pulled_piece >= one->what->size));
      const std::chrono::milliseconds patience = waits ? upload_patience : pull_plan::stuck_after;
      const runtime::waiting_for waiting("file content", "transfer", one->from);
      const auto came = co_await from.read_some(room, patience);
      if (!came || facts_.closed)
        co_return false;
      have += *came;
      end = *came == 0;
      if (has_link)
        from.take_ahead(pace_.took(one->from, *came, from.round_trip()));
      if (grows)
        break; // its client waits until the members have what came
    }
    if (have == 0)
      continue;
    co_await take_turn(have);
    auto write = [writer = one->writer, buffer, have] { return writer->write({buffer.get(), have}); };
    const auto written = co_await worker_.run(work_lane::bulk, std::move(write));
    if (!written) {
      facts_.status.trouble = "content cannot be written: " + written.failure().what;
      co_return false;
    }
    one->to->bytes += have;
    one->to->news.set(true);
    facts_.status.pulled += have;
    if (grows)
      tell_progress(*one);
  }
  co_return true;
}

void puller::tell_progress(copy& one) {
  const auto now = steady::now();
  if (one.to->bytes - one.told < progress_step && now - one.told_at < progress_interval)
    return;
  one.told = one.to->bytes;
  one.told_at = now;
  links_.send(frames::progress{one.part, one.told}, one.receiver);
}

awaitable<pull_end> puller::finish(copy_ptr one) {
  auto end = [writer = std::exchange(one->writer, nullptr)] { return writer->finish(); };
  const auto made = co_await worker_.run(work_lane::syncing, std::move(end));
  if (!made && made.failure().kind == wal::error_kind::corrupt) {
    one->to->is_wrong = true;
    one->to->news.set(true);
    if (one->what) {
      arrivals_.erase(one->what->id);
      links_.forget_holder(one->what->id, one->from);
      links_.send(frames::doubt{one->what->id}, one->from);
    }
    co_return pull_end::wrong;
  }
  if (!made) {
    facts_.status.trouble = "content cannot be stored: " + made.failure().what;
    co_return pull_end::stuck;
  }
  co_return keep(*one, made->id);
}

/// The content is whole and synced here.
pull_end puller::keep(copy& one, const msg::blob_id& id) {
  facts_.status.trouble.clear();
  one.to->is_whole = true;
  one.to->news.set(true);
  note(id, true);
  links_.send(frames::held{{id}});
  return pull_end::whole;
}

/// Closes what is left of a copy that did not end, and syncs it for the next one.
awaitable<void> puller::put_away(copy_ptr one) {
  if (!one->writer && !one->unwanted)
    co_return;
  auto close = [writer = std::exchange(one->writer, nullptr), blobs = &blobs_, part = one->part,
                unwanted = one->unwanted]() mutable {
    const bool kept = writer && !unwanted && writer->sync().ok();
    writer.reset();
    if (unwanted)
      blobs->drop_part(part);
    return kept;
  };
  co_await worker_.run(work_lane::bulk, std::move(close));
}

} // namespace holdfast::transfer
