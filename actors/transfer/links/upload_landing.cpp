// How the bytes of an upload come in, and how members that copy it get them.
#include "actors/transfer/links/upload_book.hpp"

#include "actors/runtime/clock.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::transfer {

using boost::asio::awaitable;
using steady = runtime::clock;

namespace {

/// Other members hear of an upload once it has that many bytes, or at its end.
constexpr std::uint64_t offered_from = std::uint64_t{2} << 20;
constexpr auto offer_interval = std::chrono::seconds(1);
constexpr auto growing_patience = std::chrono::seconds(60);

/// While it lives, nobody else uses the writer.
class in_use {
public:
  explicit in_use(runtime::watched_value<bool>& flag) : flag_(flag) { flag_.set(true); }
  ~in_use() { flag_.set(false); }
  in_use(const in_use&) = delete;
  in_use& operator=(const in_use&) = delete;

private:
  runtime::watched_value<bool>& flag_;
};

msg::file_refusal failed_here(const std::exception& failed) {
  return {msg::outcome::unavailable, std::string("This upload cannot be resumed here: ") + failed.what()};
}

msg::file_refusal upload_restarting() {
  return {msg::outcome::unavailable,
          "The file service of this node is restarting; resume the upload in a moment"};
}

} // namespace

/// What the API writes to. Any thread. Does not keep the room: its next life could not open the disk before the slowest
/// client has sent its next piece.
class upload_book::client_landing final : public msg::landing {
public:
  client_landing(upload_book& book, upload_ptr one) : book_(book), life_(book.life_), one_(std::move(one)) {}
  ~client_landing() override {
    const auto life = life_.lock();
    if (!life)
      return;
    auto work = [book = &book_, one = one_]() -> awaitable<void> { co_await book->end(one); };
    book_.clean_up("end of an upload", std::move(work));
  }

  void write(std::string piece, refusal_handler done) override {
    const auto life = life_.lock();
    if (!life)
      return done(upload_restarting());
    auto work = [book = &book_, one = one_, piece = std::move(piece),
                 done = std::move(done)]() mutable -> awaitable<void> {
      msg::file_refusal out;
      try {
        out = co_await book->write(one, std::move(piece));
      } catch (const std::exception& failed) {
        out = failed_here(failed);
      }
      done(std::move(out));
    };
    book_.begin("upload", std::move(work));
  }

  void pause(refusal_handler done) override {
    const auto life = life_.lock();
    if (!life)
      return done(upload_restarting());
    auto work = [book = &book_, one = one_, done = std::move(done)]() -> awaitable<void> {
      msg::file_refusal out;
      try {
        out = co_await book->pause(one);
      } catch (const std::exception& failed) {
        out = failed_here(failed);
      }
      done(std::move(out));
    };
    book_.begin("upload", std::move(work));
  }

  void finish(std::function<void(msg::landed)> done) override {
    const auto life = life_.lock();
    if (!life)
      return done({upload_restarting(), {}, {}});
    auto work = [book = &book_, one = one_, done = std::move(done)]() -> awaitable<void> {
      msg::landed out;
      try {
        out = co_await book->finish(one);
      } catch (const std::exception& failed) {
        out.why = failed_here(failed);
      }
      done(std::move(out));
    };
    book_.begin("upload", std::move(work));
  }

private:
  upload_book& book_;
  std::weak_ptr<void> life_;
  upload_ptr one_;
};

class upload_book::growing_source final : public msg::source {
public:
  growing_source(upload_book& book, upload_ptr one, std::shared_ptr<blob_reader> from)
      : book_(book), life_(book.life_), one_(std::move(one)), from_(std::move(from)) {}

  void read(std::uint64_t at, std::size_t most, std::function<void(msg::file_piece)> done) override {
    const auto life = life_.lock();
    if (!life)
      return done({upload_restarting(), {}});
    auto work = [book = &book_, one = one_, from = from_, at, most,
                 done = std::move(done)]() -> awaitable<void> {
      msg::file_piece out;
      try {
        out = co_await book->read_growing(one, from, at, most);
      } catch (const std::exception& failed) {
        out.why = failed_here(failed);
      }
      done(std::move(out));
    };
    book_.begin("upload", std::move(work));
  }

private:
  upload_book& book_;
  std::weak_ptr<void> life_;
  upload_ptr one_;
  std::shared_ptr<blob_reader> from_;
};

msg::landing_ptr upload_book::make_landing(upload_ptr one) {
  return std::make_shared<client_landing>(*this, std::move(one));
}

msg::file_refusal upload_book::end_of(const upload& one) const {
  if (facts_.closed)
    return upload_restarting();
  if (one.ended || (!one.writer && !one.what))
    return {msg::outcome::conflict, "Another request has resumed this upload"};
  return {};
}

msg::file_refusal upload_book::refusal_of(const wal::error& error, const upload& one) const {
  if (error.kind == wal::error_kind::no_space)
    return no_room(one.wish.length ? *one.wish.length - std::min(*one.wish.length, one.arrived) : 0);
  if (error.kind == wal::error_kind::corrupt)
    return {msg::outcome::invalid,
            "The received content does not match the supplied SHA-256; nothing was stored"};
  return {msg::outcome::unavailable, "This content cannot be stored here: " + error.what};
}

void upload_book::offer(upload& one) {
  const auto& setup = *facts_.setup;
  one.offered = steady::now();
  one.chain.look(one.offered, one.window.majority_has(setup), one.window.furthest_first(one.offered));
  for (const auto& member : setup.members) {
    if (member.raft_id == setup.self || !member.linked)
      continue;
    links_.send(frames::offer{.upload = one.wish.id,
                              .principal = one.wish.principal,
                              .prefix = one.wish.prefix,
                              .key = one.wish.key,
                              .length = one.wish.length,
                              .expected = one.wish.expected,
                              .resumable = one.wish.resumable,
                              .from = one.chain.source_of(member.raft_id, setup)},
                member.raft_id);
  }
}

std::vector<msg::upload_copies> upload_book::copies() const {
  std::vector<msg::upload_copies> out;
  const auto members = std::max<std::size_t>(facts_.setup->members.size(), 1);
  for (const auto& [id, one] : uploads_)
    out.push_back({id, one->wish.principal,
                   std::min(one->window.holders(one->arrived, steady::now()), members), members});
  return out;
}

/// Waits until a majority is close enough to that byte.
awaitable<msg::file_refusal> upload_book::let_others_follow(upload_ptr one, std::uint64_t reach) {
  if (facts_.setup->alone || reach < offered_from)
    co_return msg::file_refusal{};
  for (;;) {
    const auto now = steady::now();
    auto why = end_of(*one);
    if (why)
      co_return why;
    if (now - one->offered >= offer_interval)
      offer(*one);
    if (reach <= one->window.may_reach(*facts_.setup, now, facts_.round_trips))
      co_return msg::file_refusal{};
    if (!fits_majority(0)) // they said so after the upload had begun
      co_return no_room(one->wish.length ? *one->wish.length - std::min(*one->wish.length, one->arrived) : 0);
    if (one->window.is_hopeless(*facts_.setup, one->arrived, now))
      co_return msg::file_refusal{msg::outcome::unavailable,
                                  "No majority of the members accepts this content: " +
                                      std::to_string(one->arrived) + " bytes arrived here"};
    const runtime::waiting_for waiting("a copy of the upload", "transfer", awaited_voter({}, *facts_.setup));
    co_await one->busy.changed(one->busy.version(), now + offer_interval);
  }
}

awaitable<msg::file_refusal> upload_book::write(upload_ptr one, std::string piece) {
  auto why = end_of(*one);
  if (why || piece.empty())
    co_return why;
  const in_use mark(one->busy);
  const auto size = piece.size();
  if (one->what)
    co_return msg::file_refusal{msg::outcome::invalid, "This upload is already complete"};
  if (one->wish.length && one->arrived + size > *one->wish.length)
    co_return msg::file_refusal{msg::outcome::invalid, "More than the announced " +
                                                           std::to_string(*one->wish.length) +
                                                           " bytes were received"};
  why = co_await let_others_follow(one, one->arrived);
  if (why)
    co_return why;
  co_await take_turn(size);
  auto work = [writer = one->writer, piece = std::move(piece)] { return writer->write(piece); };
  const auto written = co_await worker_.run(work_lane::bulk, std::move(work));
  if (!written)
    co_return refusal_of(written.failure(), *one);
  one->arrived += size;
  one->touched = steady::now();
  one->window.took(facts_.setup->self, one->arrived, one->touched);
  facts_.status.received += size;
  co_return msg::file_refusal{};
}

awaitable<msg::file_refusal> upload_book::pause(upload_ptr one) {
  auto why = end_of(*one);
  if (why)
    co_return why;
  if (one->what)
    co_return msg::file_refusal{};
  const in_use mark(one->busy);
  auto work = [writer = one->writer] { return writer->sync(); };
  const auto synced = co_await worker_.run(work_lane::syncing, std::move(work));
  co_return synced ? msg::file_refusal{} : refusal_of(synced.failure(), *one);
}

/// Makes content of what came.
awaitable<msg::file_refusal> upload_book::close_part(upload_ptr one) {
  if (!facts_.setup->alone)
    offer(*one);
  auto work = [writer = std::exchange(one->writer, nullptr)] { return writer->finish(); };
  const auto made = co_await worker_.run(work_lane::syncing, std::move(work));
  if (!made) {
    links_.send(frames::drop{one->wish.id});
    co_return refusal_of(made.failure(), *one);
  }
  one->what = *made;
  note(made->id, true);
  one->busy.wake(); // the members that copy it reach its end
  co_return msg::file_refusal{};
}

awaitable<msg::landed> upload_book::finish(upload_ptr one) {
  msg::landed out;
  out.why = end_of(*one);
  if (!out.why && one->wish.length && one->arrived != *one->wish.length)
    out.why = {msg::outcome::invalid, std::to_string(one->arrived) + " of " +
                                          std::to_string(*one->wish.length) + " bytes were received"};
  if (out.why)
    co_return out;
  const in_use mark(one->busy);
  if (!one->what)
    out.why = co_await close_part(one);
  if (out.why)
    co_return out;
  out.what = *one->what;
  const std::vector<msg::blob_id> ids{out.what.id};
  // A copy over a narrow link takes its time; it is given up when all stand still.
  while (out.holders.empty() && !facts_.closed && !one->ended &&
         !one->window.is_hopeless(*facts_.setup, one->arrived + 1, steady::now())) {
    links_.send(frames::whole{one->wish.id, out.what});
    out.holders = co_await links_.majority_of(ids, steady::now() + offer_interval);
    if (one->window.may_reach(*facts_.setup, steady::now()) == upload_window::no_limit || !fits_majority(0))
      break; // there is nobody to wait for
  }
  if (out.holders.empty() && one->ended) {
    finished_[one->wish.id] = {one->wish, out.what, steady::now()}; // the other request ends it
    out.why = end_of(*one);
  } else if (out.holders.empty()) {
    // What is whole here need not be sent again: the next request waits for the majority alone.
    if (table_.is_held(out.what.id))
      finished_[one->wish.id] = {one->wish, out.what, steady::now()};
    else
      finished_.erase(one->wish.id);
    if (fits_majority(0))
      out.why = {msg::outcome::unavailable,
                 "No majority of the members has this content, so the file was not committed. Try again"};
    else // they said so after the upload had begun
      out.why = no_room(out.what.size);
  } else {
    finished_[one->wish.id] = {one->wish, out.what, steady::now()};
  }
  co_return out;
}

awaitable<msg::source_result> upload_book::open(std::string id) {
  msg::source_result out;
  const auto at = uploads_.find(id);
  if (at == uploads_.end()) {
    out.why = {msg::outcome::not_found, "This member is not receiving that upload"};
    co_return out;
  }
  const auto one = at->second;
  // Its part is becoming content at this moment, and can be opened as neither.
  while (!one->what && !one->writer && one->busy.get() && !facts_.closed)
    co_await one->busy.changed(one->busy.version(), steady::now() + offer_interval);
  auto work = [blobs = &blobs_, id, what = one->what] {
    return what ? blobs->open(what->id) : blobs->open_part(id);
  };
  auto reader = co_await worker_.run(work_lane::urgent, std::move(work));
  if (!reader) {
    out.why = {msg::outcome::not_found, "This upload has ended: " + reader.failure().what};
    co_return out;
  }
  out.size = one->wish.length;
  if (one->what)
    out.finished_as = one->what->id;
  out.from = std::make_shared<growing_source>(*this, one, std::move(*reader));
  co_return out;
}

/// Waits for bytes that have not come yet. Empty at the end of the whole upload.
awaitable<msg::file_piece> upload_book::read_growing(upload_ptr one, std::shared_ptr<blob_reader> from,
                                                     std::uint64_t at, std::size_t room) {
  msg::file_piece out;
  const auto until = steady::now() + growing_patience;
  while (at >= one->arrived && !one->what && !one->ended && !facts_.closed && steady::now() < until)
    co_await one->busy.changed(one->busy.version(), until);
  if (at >= one->arrived) {
    if (!one->what)
      out.why = {msg::outcome::unavailable, "This upload ended before it was complete"};
    co_return out;
  }
  const auto some = std::min<std::uint64_t>(room, one->arrived - at);
  auto work = [from, at, some] { return from->read(at, static_cast<std::size_t>(some)); };
  auto got = co_await worker_.run(work_lane::bulk, std::move(work));
  if (!got) {
    out.why = {msg::outcome::unavailable, "This upload cannot be read: " + got.failure().what};
    co_return out;
  }
  facts_.status.served += got->size();
  out.bytes = std::move(*got);
  co_return out;
}

} // namespace holdfast::transfer
