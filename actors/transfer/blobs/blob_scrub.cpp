// How blob_care hashes content: in pieces, so that nobody waits behind it.
#include "actors/runtime/clock.hpp"
#include "actors/transfer/blobs/blob_care.hpp"
#include "actors/transfer/blobs/blob_files.hpp"
#include "util/json_text.hpp"
#include "util/wall_clock.hpp"

#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <utility>

namespace holdfast::transfer {

using boost::asio::awaitable;

namespace {

constexpr std::uint64_t hashed_a_turn = std::uint64_t{4} << 20;
/// What is lost when the process ends: so much is hashed again.
constexpr std::size_t looked_at_between_marks = 256;

std::string scrub_path() {
  return area_path("scrub");
}

struct hashing {
  std::unique_ptr<blob_reader> from;
  net::running_sha256 digest;
  std::uint64_t at = 0;
  std::optional<blob_health> health; ///< set at the end
};

/// Hashes the next bytes; returns how many.
std::uint64_t hash_on(blob_store& blobs, const msg::blob_id& id, hashing& work) {
  if (!work.from) {
    auto opened = blobs.open(id);
    if (!opened) {
      work.health =
          opened.failure().kind == wal::error_kind::not_found ? blob_health::gone : blob_health::bad;
      return 0;
    }
    work.from = std::move(*opened);
  }
  const auto first = work.at;
  while (work.at < work.from->size() && work.at - first < hashed_a_turn) {
    const auto piece = work.from->read(work.at, disk_piece);
    if (!piece || piece->empty()) {
      work.health = blob_health::bad;
      return work.at - first;
    }
    work.digest.add(*piece);
    work.at += piece->size();
  }
  if (work.at < work.from->size())
    return work.at - first;
  work.health = work.digest.digest() == id.sha256 ? blob_health::good : blob_health::bad;
  if (work.health == blob_health::good)
    blobs.note_right(id);
  return work.at - first;
}

std::optional<scrub_mark> read_mark(file_disk& disk) {
  const auto file = disk.open(scrub_path(), wal::open_mode::read);
  std::string text(1024, '\0');
  const auto got = file ? (*file)->read_at(0, std::as_writable_bytes(std::span(text.data(), text.size())))
                        : wal::result<std::size_t>(file.failure());
  return got ? parse_scrub_mark(std::string_view(text).substr(0, *got)) : std::nullopt;
}

bool write_mark(file_disk& disk, const scrub_mark& mark) {
  const auto next = scrub_path() + ".new";
  const auto file = disk.open(next, wal::open_mode::create);
  return file && (*file)->write_at(0, as_bytes(to_json(mark))) && disk.rename(next, scrub_path());
}

} // namespace

std::string to_json(const scrub_mark& mark) {
  msg::json_object out;
  out.number("Since", static_cast<std::uint64_t>(std::max<std::int64_t>(mark.since_ms, 0)))
      .number("Whole", static_cast<std::uint64_t>(std::max<std::int64_t>(mark.whole_ms, 0)));
  if (mark.after)
    out.text("After", to_string(*mark.after));
  return out.take();
}

std::optional<scrub_mark> parse_scrub_mark(std::string_view json) {
  rapidjson::Document object;
  if (!msg::parse_object(json, object, 1))
    return std::nullopt;
  scrub_mark out;
  out.since_ms = static_cast<std::int64_t>(msg::number_at(object, "Since"));
  out.whole_ms = static_cast<std::int64_t>(msg::number_at(object, "Whole"));
  out.after = msg::parse_blob_id(msg::text_at(object, "After"));
  return out;
}

awaitable<blob_health> blob_care::hash(msg::blob_id id, bool slowly) {
  const auto work = std::make_shared<hashing>();
  while (!facts_.closed) {
    auto step = [blobs = &blobs_, id, work] { return hash_on(*blobs, id, *work); };
    const auto bytes = co_await worker_.run(work_lane::bulk, std::move(step));
    if (work->health)
      co_return *work->health;
    co_await take_turn(bytes);
    if (!slowly)
      continue;
    const auto share = std::chrono::microseconds(bytes * 1'000'000 / runtime::bulk_bounds{}.slowest);
    runtime::timer rest(config_.executor, share);
    co_await rest.async_wait(boost::asio::use_awaitable);
  }
  co_return blob_health::gone;
}

awaitable<std::size_t> blob_care::verify(std::vector<msg::blob_id> ids) {
  std::size_t bad = 0;
  for (const auto& id : ids) {
    const auto health = co_await hash(id, false);
    if (facts_.closed)
      break;
    if (health == blob_health::good)
      continue;
    bad += health == blob_health::bad ? 1 : 0;
    co_await doubt(id);
  }
  co_return bad;
}

awaitable<void> blob_care::save_mark() {
  auto write = [disk = &disk_, mark = *mark_] { return write_mark(*disk, mark); };
  (void)co_await worker_.run(work_lane::bulk, std::move(write)); // lost: that much is hashed again
}

void blob_care::show_scrub_age() {
  facts_.status.scrubbed_s = mark_->whole_ms == 0 ? -1 : (msg::wall_ms() - mark_->whole_ms) / 1000;
}

/// First what another program seems to have written into, then everything, when it is due.
awaitable<void> blob_care::scrub() {
  if (!mark_) {
    auto read = [disk = &disk_] { return read_mark(*disk); };
    const auto found = co_await worker_.run(work_lane::urgent, std::move(read));
    mark_ = found.value_or(scrub_mark{msg::wall_ms(), 0, std::nullopt});
    if (!found)
      co_await save_mark();
  }
  show_scrub_age();
  auto find = [blobs = &blobs_] { return blobs->suspects(); };
  const auto suspects = co_await worker_.run(work_lane::urgent, std::move(find));
  for (const auto& id : suspects) {
    const auto health = co_await hash(id, false);
    if (facts_.closed)
      co_return;
    if (health != blob_health::good)
      co_await doubt(id);
    else
      note(id, true); // also restores the modification time of its names
  }
  if (!mark_->after && msg::wall_ms() < next_scrub_ms(mark_->since_ms, facts_.setup->self))
    co_return;
  auto list = [blobs = &blobs_, after = mark_->after] {
    std::vector<msg::blob_id> out;
    for (const auto& one : blobs->all()) {
      if (!after || *after < one.id)
        out.push_back(one.id);
    }
    std::sort(out.begin(), out.end());
    return out;
  };
  auto ids = co_await worker_.run(work_lane::urgent, std::move(list));
  co_await look_at_all(std::move(ids));
}

awaitable<void> blob_care::look_at_all(std::vector<msg::blob_id> ids) {
  std::size_t seen = 0;
  for (const auto& id : ids) {
    const auto health = co_await hash(id, true);
    if (facts_.closed)
      co_return;
    if (health == blob_health::bad || (health == blob_health::gone && table_.is_named(id)))
      co_await doubt(id);
    mark_->after = id;
    if (++seen % looked_at_between_marks == 0)
      co_await save_mark();
  }
  const auto now = msg::wall_ms();
  mark_ = scrub_mark{now, now, std::nullopt};
  co_await save_mark();
  show_scrub_age();
}

} // namespace holdfast::transfer
