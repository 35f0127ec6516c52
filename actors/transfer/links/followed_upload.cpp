// How an upload that another member receives is copied while it arrives, and how the next member copies it from here.
#include "actors/transfer/links/puller.hpp"

#include "actors/runtime/clock.hpp"
#include "messages/log_repack.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::transfer {

using boost::asio::awaitable;
using steady = runtime::clock;

namespace {

constexpr std::size_t most_offers = 1000;
constexpr auto begun_patience = std::chrono::seconds(5);
constexpr auto chained_patience = std::chrono::seconds(60);
constexpr auto look_interval = std::chrono::seconds(1);

msg::upload_wish wish_of(const frames::offer& offer) {
  return {.id = offer.upload,
          .principal = offer.principal,
          .superuser = false,
          .prefix = offer.prefix,
          .key = offer.key,
          .length = offer.length,
          .expected = offer.expected,
          .resumable = offer.resumable,
          .offset = 0};
}

} // namespace

void puller::follow(const std::string& member, const frames::offer& offer) {
  if (offers_.size() > most_offers)
    offers_.clear(); // hints
  offers_[offer.upload] = offer;
  const auto failed = useless_.find(offer.upload);
  const bool chained = !offer.from.empty() && offer.from != facts_.setup->self &&
                       (failed == useless_.end() || failed->second != offer.from);
  const auto& from = chained ? offer.from : member;
  if (const auto under_way = follows_.find(offer.upload); under_way != follows_.end()) {
    auto& one = *under_way->second;
    if (one.receiver == member && one.from == from) { // perhaps it did not hear how far this copy is
      links_.send(frames::progress{one.part, one.to->bytes}, member);
    } else { // it goes on elsewhere
      one.next = {member, offer};
      one.cancel->cancel();
    }
    return;
  }
  if ((facts_.status.own.full && !msg::is_repack(offer.prefix, offer.key)) || facts_.closed)
    return;
  renew_client();
  auto one = std::make_shared<copy>();
  one->part = offer.upload;
  one->from = from;
  one->receiver = member;
  one->wish = wish_of(offer);
  follows_[offer.upload] = one;
  auto work = [this, one]() -> awaitable<void> {
    const auto how = co_await run(one);
    follows_.erase(one->part);
    if (how != pull_end::whole && one->from != one->receiver && !one->cancel->cancelled()) {
      if (useless_.size() > most_offers)
        useless_.clear();
      useless_[one->part] = one->from;
    }
    if (one->next && how != pull_end::whole)
      follow(one->next->first, one->next->second);
    poke_();
  };
  begin("copy an upload", std::move(work));
}

awaitable<void> puller::leave(std::string upload) {
  const auto at = follows_.find(upload);
  if (at == follows_.end())
    co_return;
  const auto one = at->second;
  one->next.reset();
  one->cancel->cancel();
  while (!one->over.get())
    co_await one->over.changed(one->over.version(), steady::now() + look_interval);
}

class puller::followed_source final : public msg::source {
public:
  followed_source(puller& room, copy_ptr of, std::shared_ptr<blob_reader> from)
      : room_(room), life_(room.life_), of_(std::move(of)), from_(std::move(from)) {}

  void read(std::uint64_t at, std::size_t most, std::function<void(msg::file_piece)> done) override {
    const auto life = life_.lock();
    if (!life) // it does not keep the room, whose next life waits for the disk
      return done({{msg::outcome::unavailable, "The file service of this node is restarting"}, {}});
    auto work = [room = &room_, of = of_, from = from_, at, most,
                 done = std::move(done)]() -> awaitable<void> {
      msg::file_piece out;
      try {
        out = co_await room->read_followed(of, from, at, most);
      } catch (const std::exception& failed) {
        out.why = {msg::outcome::unavailable,
                   std::string("This upload cannot be read now: ") + failed.what()};
      }
      done(std::move(out));
    };
    room_.begin("chained copy", std::move(work));
  }

private:
  puller& room_;
  std::weak_ptr<void> life_;
  copy_ptr of_;
  std::shared_ptr<blob_reader> from_;
};

awaitable<msg::source_result> puller::open_followed(std::string upload) {
  msg::source_result out;
  out.why = {msg::outcome::not_found, "This member is not copying that upload"};
  const auto at = follows_.find(upload);
  if (at == follows_.end())
    co_return out;
  const auto one = at->second;
  const auto until = steady::now() + begun_patience;
  while (!one->writer && !one->over.get() && !facts_.closed && steady::now() < until)
    co_await one->to->news.changed(one->to->news.version(), until);
  auto open = [blobs = &blobs_, id = upload] { return blobs->open_part(id); };
  auto reader = co_await worker_.run(work_lane::urgent, std::move(open));
  if (!reader) {
    out.why.text += ": " + reader.failure().what;
    co_return out;
  }
  out.why = {};
  out.size = one->wish.length;
  out.from = std::make_shared<followed_source>(*this, one, std::move(*reader));
  co_return out;
}

/// Waits for bytes that have not come yet. Empty at the end of the whole upload.
awaitable<msg::file_piece> puller::read_followed(copy_ptr of, std::shared_ptr<blob_reader> from,
                                                 std::uint64_t at, std::size_t most) {
  msg::file_piece out;
  const auto& to = *of->to;
  const auto until = steady::now() + chained_patience;
  while (at >= to.bytes && !to.all_came && !of->over.get() && !facts_.closed && steady::now() < until)
    co_await of->to->news.changed(to.news.version(), until);
  if (at >= to.bytes) {
    if (!to.all_came)
      out.why = {msg::outcome::unavailable, "The copy of this upload ended before it was complete"};
    co_return out;
  }
  const auto some = std::min<std::uint64_t>(most, to.bytes - at);
  auto work = [from, at, some] { return from->read(at, static_cast<std::size_t>(some)); };
  auto got = co_await worker_.run(work_lane::bulk, std::move(work));
  if (got)
    out.bytes = std::move(*got);
  else
    out.why = {msg::outcome::unavailable, "This upload cannot be read here: " + got.failure().what};
  facts_.status.served += out.bytes.size();
  co_return out;
}

} // namespace holdfast::transfer
