#include "actors/transfer/unpack/unpacker.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/runtime/tasks.hpp"
#include "actors/transfer/unpack/archive_intake.hpp"
#include "actors/transfer/unpack/archive_reader.hpp"
#include "actors/transfer/unpack/explode_child.hpp"
#include "util/log_line.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <fcntl.h>

#include <algorithm>
#include <exception>
#include <utility>

namespace holdfast::transfer {

using boost::asio::awaitable;
using steady = runtime::clock;

namespace {

constexpr std::size_t image_start = std::size_t{256} << 10;
constexpr std::chrono::milliseconds unpack_pause{200};
/// An order is repeated, for it may get lost; what came out is pinned for longer than that.
constexpr auto same_order_for = std::chrono::minutes(10);
constexpr std::size_t most_orders = 64;
constexpr auto archive_patience = std::chrono::minutes(2);
/// The client is told by then that it failed (actor_file_client). Without an end, a small archive could unpack for days:
/// what comes out twice takes no room, so no full disk ends it.
constexpr auto unpack_patience = std::chrono::minutes(30);
/// The others began when this member did, and may be slower.
constexpr auto least_patience = std::chrono::seconds(30);
constexpr int times_slower = 3;

struct begun_intake {
  std::shared_ptr<archive_intake> work; ///< null when refused
  msg::file_refusal why;
};

begun_intake refuse_archive(msg::outcome status, std::string text) {
  return {nullptr, {status, std::move(text)}};
}

/// On a file worker. The reader holds the archive as long as the child reads it.
begun_intake open_archive(blob_store& blobs, const std::string& root, const msg::blob& archive) {
  auto opened = blobs.open(archive.id);
  const auto path = blobs.path_of(archive.id);
  if (!opened || path.empty())
    return refuse_archive(msg::outcome::unavailable, "The archive is not complete on this member yet");
  const auto start = (*opened)->read(0, image_start);
  if (!start)
    return refuse_archive(msg::outcome::failed, "The archive cannot be read: " + start.failure().what);
  auto defect = image_defect(*start);
  if (!defect.empty() && !is_iso_image(*start))
    return refuse_archive(msg::outcome::invalid, std::move(defect));
  const net::unique_fd file(::open((root + "/" + path).c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW));
  if (!file.valid())
    return refuse_archive(msg::outcome::unavailable, "The archive cannot be opened on this member");
  const std::shared_ptr<blob_reader> held = std::move(*opened);
  const auto child = std::make_shared<explode_child>(file);
  auto read = [held, child] { return child->read(); };
  const auto image_bytes = is_iso_image(*start) ? archive.size : 0;
  const auto intake = std::make_shared<archive_intake>(blobs, std::move(read), image_bytes);
  if (!defect.empty())
    intake->compare_with({std::move(defect), udf_file_count(*start), archive.size});
  intake->pin(archive.id); // it gets its name together with its files
  return {intake, {}};
}

} // namespace

awaitable<void> unpacker::rest(std::chrono::milliseconds span) const {
  runtime::timer timer(config_.executor);
  timer.expires_after(span);
  co_await timer.async_wait(boost::asio::use_awaitable);
}

awaitable<msg::unpacked> unpacker::unpack(msg::unpack_wish_ptr wish) {
  const auto life = life_.lock();
  msg::unpacked out;
  out.why = links_.why_not();
  if (!can_read_archives())
    out.why = {msg::outcome::unsupported,
               "This server was built without libarchive, and unpacks no archives"};
  if (out.why)
    co_return out;
  const auto began = steady::now();
  links_.send(frames::unpack{wish->archive});
  out = co_await take_apart(wish->archive, began + unpack_patience);
  if (out.why) {
    out.why.text = wish->name + ": " + out.why.text;
    co_return out;
  }
  links_.send(frames::unpack{wish->archive}); // to those that did not hear it
  std::vector<msg::blob_id> ids{wish->archive.id};
  for (const auto& file : out.files) {
    if (!file.path.ends_with('/'))
      ids.push_back(file.content.id);
  }
  const auto now = steady::now();
  const auto until = now + std::max<steady::duration>(least_patience, (now - began) * times_slower);
  out.holders = co_await links_.majority_of(std::move(ids), until);
  if (out.holders.empty()) {
    out.files.clear();
    out.why = {msg::outcome::unavailable,
               wish->name + ": the archive's contents did not reach a majority of the members; try again"};
  }
  co_return out;
}

awaitable<msg::unpacked> unpacker::take_apart(msg::blob archive, instant until) {
  msg::unpacked out;
  while (busy_ && !facts_.closed && steady::now() < until)
    co_await rest(unpack_pause);
  if (busy_ || facts_.closed) {
    out.why = {msg::outcome::unavailable, facts_.closed
                                              ? "The file service of this node is restarting"
                                              : "Other archives are being unpacked; try again later"};
    co_return out;
  }
  busy_ = true;
  const std::shared_ptr<void> end(nullptr, [this](void*) { busy_ = false; });
  try {
    auto open = [this, archive] { return open_archive(blobs_, config_.file_root, archive); };
    const auto begun = co_await worker_.run(work_lane::bulk, std::move(open));
    out.why = begun.why;
    while (begun.work && !begun.work->ended() && !facts_.closed && steady::now() < until) {
      co_await take_turn(archive_intake::step_bytes);
      auto step = [work = begun.work] {
        work->step();
        return true;
      };
      co_await worker_.run(work_lane::bulk, std::move(step));
    }
    if (begun.work && begun.work->ended())
      out = begun.work->take();
    else if (begun.work && facts_.closed)
      out.why = {msg::outcome::unavailable, "The file service of this node is restarting"};
    else if (begun.work)
      out.why = {msg::outcome::invalid,
                 "The archive was not unpacked within 30 minutes: unpack it and upload its directory"};
    if (out.why && begun.work && facts_.status.shares_tree_with.empty())
      co_await withdraw(begun.work->added());
  } catch (const std::exception& failure) {
    runtime::rethrow_cancellation(failure);
    out.why = {msg::outcome::failed, std::string("The archive cannot be unpacked: ") + failure.what()};
  }
  if (!out.why)
    co_await note_held(out.files);
  co_return out;
}

awaitable<void> unpacker::withdraw(std::map<msg::blob_id, std::uint64_t> added) {
  for (auto one = added.begin(); one != added.end() && !facts_.closed && facts_.caught_up; ++one) {
    const auto id = one->first;
    if (table_.is_held(id) || table_.is_named(id)) // it also came some other way
      continue;
    auto remove = [blobs = &blobs_, id, pins = one->second] {
      blobs->withdraw(id, pins);
      return blobs->path_of(id).empty();
    };
    const bool gone = co_await worker_.run(work_lane::bulk, std::move(remove));
    if (gone && table_.is_held(id))
      note(id, false);
  }
}

/// In small steps: there may be 200,000.
awaitable<void> unpacker::note_held(const std::vector<msg::unpacked_file>& files) {
  constexpr std::size_t at_once = 2000;
  std::size_t noted = 0;
  for (const auto& file : files) {
    if (file.path.ends_with('/'))
      continue;
    note(file.content.id, true); // on a slow member the names are there first, and wait to be drawn
    if (++noted % at_once == 0)
      co_await boost::asio::post(config_.executor, boost::asio::use_awaitable);
  }
}

void unpacker::take(const frames::unpack& order) {
  const auto now = steady::now();
  std::erase_if(followed_, [now](const auto& one) { return now - one.second >= same_order_for; });
  if (facts_.closed || !can_read_archives() || following_ >= most_orders ||
      !followed_.emplace(order.archive.id, now).second)
    return;
  begin("unpack", [this, archive = order.archive] { return follow(archive); });
}

awaitable<void> unpacker::follow(msg::blob archive) {
  ++following_;
  const std::shared_ptr<void> over(nullptr, [this](void*) { --following_; });
  const bool here = co_await arrives(archive);
  if (!here) {
    followed_.erase(archive.id); // a repeated order is taken again
    co_return;
  }
  const auto out = co_await take_apart(archive, steady::now() + unpack_patience);
  if (!out.why)
    co_return;
  followed_.erase(archive.id);
  msg::log_line("archive_not_unpacked").with("reason", out.why.text).warn();
}

/// The archive is still on its way to those that were not needed for its majority.
awaitable<bool> unpacker::arrives(msg::blob archive) {
  const auto until = steady::now() + archive_patience;
  while (!facts_.closed && steady::now() < until) {
    // A small archive that came by the log would be synced only after a while.
    if (archive.size <= msg::small_body) {
      auto sync = [blobs = &blobs_] { return blobs->young().bytes == 0 || blobs->settle().ok(); };
      co_await worker_.run(work_lane::bulk, std::move(sync));
    }
    auto look = [blobs = &blobs_, ids = std::vector{archive.id}] { return !blobs->hold(ids).empty(); };
    const bool here = co_await worker_.run(work_lane::urgent, std::move(look));
    if (here)
      co_return true;
    co_await rest(unpack_pause);
  }
  co_return false;
}

} // namespace holdfast::transfer
