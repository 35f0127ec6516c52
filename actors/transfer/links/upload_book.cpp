#include "actors/transfer/links/upload_book.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/transfer/blobs/blob_area.hpp"
#include "messages/log_repack.hpp"
#include "util/wall_clock.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::transfer {

using boost::asio::awaitable;
using steady = runtime::clock;

namespace {

constexpr std::int64_t kept_resumable_ms = std::int64_t{24} * 60 * 60 * 1000;
constexpr std::int64_t kept_plain_ms = std::int64_t{10} * 60 * 1000;
constexpr auto clean_interval = std::chrono::minutes(1);
constexpr std::size_t most_told = 1000;
constexpr std::size_t most_finished = 50'000;
constexpr std::size_t most_kept = 1000; ///< parts that somebody may go on with; each costs memory for a day
constexpr std::size_t most_kept_of_a_user = 500;
constexpr auto lately = std::chrono::seconds(5);
constexpr auto links_patience = std::chrono::seconds(3);
constexpr auto links_interval = std::chrono::milliseconds(50);
/// Room that an upload of unknown length needs at least.
constexpr std::uint64_t unknown_length = std::uint64_t{64} << 20;

struct known_part {
  std::optional<part_facts> facts;
  std::uint64_t size = 0;
  std::size_t others = 0;
  std::size_t of_user = 0; ///< of these
};

/// On a file worker.
known_part find_part(blob_store& blobs, const std::string& id, const std::string& user = {}) {
  known_part out;
  for (auto& part : blobs.parts()) {
    if (part.id == id) {
      out.facts = std::move(part);
      continue;
    }
    ++out.others;
    out.of_user += part.wish.principal == user ? 1 : 0;
  }
  if (!out.facts)
    return out;
  if (const auto reader = blobs.open_part(id))
    out.size = (*reader)->size();
  return out;
}

msg::file_refusal unknown_upload() {
  return {msg::outcome::not_found, "There is no such upload here, or it has ended"};
}

} // namespace

awaitable<msg::landing_result> upload_book::receive(msg::upload_wish_ptr wish) {
  msg::landing_result out;
  // A member that was just started, or where the members are changing, knows more in a moment.
  const auto until = steady::now() + links_patience;
  runtime::timer pause(config_.executor);
  out.why = links_.why_not();
  while (out.why.status == msg::outcome::unavailable && steady::now() < until && !facts_.closed) {
    pause.expires_after(links_interval);
    co_await pause.async_wait(boost::asio::use_awaitable);
    out.why = links_.why_not();
  }
  if (out.why)
    co_return out;
  co_await leave(wish->id);
  co_await stop_copying_(wish->id);
  co_await prefer_part(wish->id);
  out.why = no_place(*wish);
  if (out.why)
    co_return out;
  const auto one = std::make_shared<upload>(*wish, facts_.setup->self, steady::now());
  uploads_[wish->id] = one;
  if (const auto whole = finished_.find(wish->id); whole != finished_.end())
    out.why = go_on_with(*one, whole->second);
  else
    out.why = co_await begin_part(one);
  out.offset = one->arrived;
  if (out.why) {
    co_await end(one);
    co_return out;
  }
  out.to = make_landing(one);
  co_return out;
}

msg::file_refusal upload_book::no_place(const msg::upload_wish& wish) const {
  if (uploads_.size() >= most)
    return {msg::outcome::unavailable,
            "This member is receiving " + std::to_string(most) + " uploads already; try again in a moment"};
  const auto own = std::ranges::count_if(
      uploads_, [&](const auto& one) { return one.second->wish.principal == wish.principal; });
  if (static_cast<std::size_t>(own) < most_of_a_user)
    return {};
  return {msg::outcome::unavailable, "This member is receiving " + std::to_string(own) + " uploads of " +
                                         wish.principal +
                                         " already; end one of them, or try again in a moment"};
}

/// Another member told that it has this upload whole, and may have died since: then what counts is the part that is here.
awaitable<void> upload_book::prefer_part(std::string id) {
  const auto known = finished_.find(id);
  if (known == finished_.end() || table_.is_held(known->second.what.id))
    co_return;
  auto look = [blobs = &blobs_, id] { return find_part(*blobs, id).facts.has_value(); };
  const bool has_part = co_await worker_.run(work_lane::urgent, std::move(look));
  if (has_part)
    finished_.erase(id);
}

/// All bytes are here; what lacks is the end, since the member that had them may have died before it gave them a name.
msg::file_refusal upload_book::go_on_with(upload& one, const finished& known) {
  if (known.wish.principal != one.wish.principal && !one.wish.superuser)
    return unknown_upload();
  one.arrived = known.what.size;
  one.what = known.what;
  return wrong_offset(one);
}

msg::file_refusal upload_book::wrong_offset(const upload& one) {
  if (one.arrived == one.wish.offset)
    return {};
  return {msg::outcome::conflict, "This upload resumes at byte " + std::to_string(one.arrived) +
                                      " and not at " + std::to_string(one.wish.offset)};
}

/// Opens its part on the disk. What came so far must be what the client goes on from.
awaitable<msg::file_refusal> upload_book::begin_part(upload_ptr one) {
  const auto& wish = one->wish;
  const auto needed = wish.length ? *wish.length - std::min(*wish.length, wish.offset) : unknown_length;
  if (!fits_majority(needed) && !msg::is_repack(wish.prefix, wish.key))
    co_return no_room(needed);
  struct begun {
    msg::file_refusal why;
    std::shared_ptr<part_writer> writer;
    std::optional<wal::error> failure;
  };
  auto work = [blobs = &blobs_, wish] {
    begun out;
    const bool may_exist = wish.resumable || wish.offset > 0;
    const auto known = may_exist ? find_part(*blobs, wish.id, wish.principal) : known_part{};
    if (known.facts && known.facts->wish.principal != wish.principal && !wish.superuser) {
      out.why = unknown_upload();
      return out;
    }
    if (!known.facts && wish.offset > 0) {
      out.why = unknown_upload();
      return out;
    }
    if (!known.facts && (known.others >= most_kept || known.of_user >= most_kept_of_a_user)) {
      const bool own = known.of_user >= most_kept_of_a_user;
      out.why = {msg::outcome::unavailable, "This member keeps " +
                                                std::to_string(own ? known.of_user : known.others) +
                                                " incomplete uploads" + (own ? " of " + wish.principal : "") +
                                                ": resume or delete them"};
      return out;
    }
    part_facts facts = known.facts.value_or(part_facts{wish.id, wish, 0});
    facts.wish.offset = 0;
    facts.touched_ms = msg::wall_ms();
    if (auto writer = blobs->receive(std::move(facts)))
      out.writer = std::move(*writer);
    else
      out.failure = writer.failure();
    return out;
  };
  auto got = co_await worker_.run(work_lane::urgent, std::move(work));
  one->writer = std::move(got.writer);
  if (got.failure)
    co_return refusal_of(*got.failure, *one);
  if (got.why)
    co_return got.why;
  one->arrived = one->writer->size();
  auto why = wrong_offset(*one);
  if (!why && one->arrived > 0)
    why = co_await hash_arrived(one);
  co_return why;
}

/// After a restart all that came is read again. Whoever asks for the upload meanwhile ends that; the next request goes on
/// with it.
awaitable<msg::file_refusal> upload_book::hash_arrived(upload_ptr one) {
  one->busy.set(true);
  const std::shared_ptr<void> over(nullptr, [one](void*) { one->busy.set(false); });
  for (bool ready = false; !ready;) {
    auto why = end_of(*one);
    if (why)
      co_return why;
    auto hash = [writer = one->writer] { return writer->prepare(); };
    const auto done = co_await worker_.run(work_lane::bulk, std::move(hash));
    if (!done)
      co_return refusal_of(done.failure(), *one);
    ready = *done;
  }
  co_return msg::file_refusal{};
}

/// Returns when nobody writes any more, and what came is kept for whoever goes on with it. Nobody can with a plain upload:
/// a client that tries a large one again and again would fill the disks.
awaitable<void> upload_book::end(upload_ptr one) {
  one->ended = true;
  one->busy.wake();
  while (one->busy.get())
    co_await one->busy.changed(one->busy.version(), steady::now() + std::chrono::seconds(1));
  if (auto writer = std::exchange(one->writer, nullptr)) {
    auto close = [writer = std::move(writer), keep = one->wish.resumable, blobs = &blobs_,
                  id = one->wish.id]() mutable {
      const bool kept = keep && writer->sync().ok();
      writer.reset();
      if (!keep)
        blobs->drop_part(id);
      return kept;
    };
    one->busy.set(true); // others who end it wait as well
    const std::shared_ptr<void> over(nullptr, [one](void*) { one->busy.set(false); });
    co_await worker_.run(one->wish.resumable ? work_lane::syncing : work_lane::bulk, std::move(close));
    if (!one->wish.resumable)
      links_.send(frames::drop{one->wish.id});
  }
  const auto at = uploads_.find(one->wish.id);
  if (at != uploads_.end() && at->second == one)
    uploads_.erase(at);
}

awaitable<void> upload_book::leave(std::string id) {
  const auto at = uploads_.find(id);
  if (at == uploads_.end())
    co_return;
  const auto one = at->second;
  co_await end(one);
}

bool upload_book::is_receiving(const std::string& id) const {
  const auto at = uploads_.find(id);
  return at != uploads_.end() && (at->second->busy.get() || steady::now() - at->second->touched < lately);
}

awaitable<msg::upload_state> upload_book::state_of(std::string id) {
  msg::upload_state out;
  // Its client asks, so it sends no more in the request before. That one may have been waiting for a majority.
  co_await leave(id);
  // A copy for another member would move the offset that the client gets. When its upload goes on there, it is begun anew.
  co_await stop_copying_(id);
  co_await prefer_part(id);
  if (const auto done = finished_.find(id); done != finished_.end()) {
    out.wish = done->second.wish;
    out.whole = done->second.what;
    out.offset = done->second.what.size; // whoever goes on from there gets its name, or the answer he missed
    co_return out;
  }
  auto look = [blobs = &blobs_, id] { return find_part(*blobs, id); };
  const auto found = co_await worker_.run(work_lane::urgent, std::move(look));
  if (!found.facts) {
    out.why = unknown_upload();
    co_return out;
  }
  out.wish = found.facts->wish;
  out.offset = found.size;
  co_return out;
}

awaitable<msg::file_refusal> upload_book::abandon(std::string id) {
  co_await leave(id);
  co_await stop_copying_(id);
  finished_.erase(id);
  auto drop = [blobs = &blobs_, id] {
    const bool known = find_part(*blobs, id).facts.has_value();
    blobs->drop_part(id);
    return known;
  };
  // A large one is cut down in steps, which take seconds: nobody who opens a file waits for them.
  const bool known = co_await worker_.run(work_lane::bulk, std::move(drop));
  links_.send(frames::drop{id});
  co_return known ? msg::file_refusal{} : unknown_upload();
}

void upload_book::take(const std::string& member, const files_frame& frame) {
  if (const auto* news = std::get_if<frames::progress>(&frame)) {
    const auto at = uploads_.find(news->upload);
    if (at == uploads_.end())
      return;
    at->second->window.took(member, news->bytes, steady::now());
    at->second->busy.wake();
  } else if (const auto* begun = std::get_if<frames::offer>(&frame)) {
    if (told_.size() > most_told)
      told_.clear(); // hints
    told_[begun->upload] = {.id = begun->upload,
                            .principal = begun->principal,
                            .superuser = false,
                            .prefix = begun->prefix,
                            .key = begun->key,
                            .length = begun->length,
                            .expected = begun->expected,
                            .resumable = begun->resumable,
                            .offset = 0};
  } else if (const auto* done = std::get_if<frames::whole>(&frame)) {
    if (const auto known = told_.extract(done->upload); known && finished_.size() < most_finished)
      finished_[done->upload] = {known.mapped(), done->what, steady::now()};
  } else if (const auto* over = std::get_if<frames::drop>(&frame); over && !is_receiving(over->upload)) {
    told_.erase(over->upload);
    auto drop = [this, id = over->upload]() -> awaitable<void> {
      co_await stop_copying_(id);
      auto work = [blobs = &blobs_, id] {
        blobs->drop_part(id);
        return true;
      };
      co_await worker_.run(work_lane::bulk, std::move(work));
    };
    begin("delete an upload", std::move(drop));
  }
}

bool upload_book::fits_majority(std::uint64_t needed) const {
  const auto& setup = *facts_.setup;
  if (setup.alone)
    return true; // the disk itself says so
  std::vector<std::string> with_room;
  for (const auto& member : setup.members) {
    const auto said = facts_.heard.find(member.raft_id);
    msg::files_state state;
    if (member.raft_id == setup.self)
      state = facts_.status.own;
    else if (said != facts_.heard.end())
      state = said->second;
    if (!state.full && (state.free_bytes >= needed || state.free_bytes == 0)) // 0: not known yet
      with_room.push_back(member.raft_id);
  }
  return setup.joint || is_majority(with_room, setup);
}

msg::file_refusal upload_book::no_room(std::uint64_t needed) const {
  std::string text = "There is no disk space for " + std::to_string(needed) +
                     " bytes on a majority of the members: this member has " +
                     std::to_string(facts_.status.own.free_bytes) + " bytes free";
  for (const auto& member : facts_.setup->members) {
    const auto said = facts_.heard.find(member.raft_id);
    if (member.raft_id != facts_.setup->self && said != facts_.heard.end())
      text += ", " + member.consensus_id + " " + std::to_string(said->second.free_bytes);
  }
  return {msg::outcome::no_space, text + ". Delete files, or make the disks larger"};
}

void upload_book::look() {
  facts_.status.uploads = uploads_.size();
  const auto now = steady::now();
  if (now - cleaned_ < clean_interval)
    return;
  cleaned_ = now;
  std::erase_if(finished_, [&](const auto& one) { return now - one.second.at > std::chrono::minutes(10); });
  auto clean = [this]() -> awaitable<void> { co_await drop_old(); };
  begin("old uploads", std::move(clean));
}

awaitable<void> upload_book::drop_old() {
  std::vector<std::string> live;
  for (const auto& [id, one] : uploads_)
    live.push_back(id);
  auto drop = [blobs = &blobs_, live = std::move(live), now = msg::wall_ms()] {
    std::size_t dropped = 0;
    // Nobody sees what was not finished: while it fills the disk, there would be nothing that could be deleted.
    const auto room = blobs->room();
    const bool scarce = room.total_bytes > 0 && room.free_bytes < 2 * reserved_bytes(room);
    for (const auto& part : blobs->parts()) {
      const bool copy = part.wish.principal.empty(); // of named content
      const auto kept = part.wish.resumable && (copy || !scarce) ? kept_resumable_ms : kept_plain_ms;
      if (now - part.touched_ms < kept || std::ranges::find(live, part.id) != live.end())
        continue;
      blobs->drop_part(part.id);
      ++dropped;
    }
    return dropped;
  };
  co_await worker_.run(work_lane::bulk, std::move(drop));
}

/// What came is synced now: the room does not wait for the clients.
void upload_book::close() {
  const auto all = uploads_; // each is taken out at its end
  for (const auto& [id, one] : all) {
    auto work = [this, ending = one]() -> awaitable<void> { co_await end(ending); };
    clean_up("end of an upload", std::move(work));
  }
}

} // namespace holdfast::transfer
