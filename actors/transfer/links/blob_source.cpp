#include "actors/transfer/links/blob_source.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/runtime/watched_value.hpp"
#include "actors/transfer/transfer_names.hpp"

#include <optional>
#include <utility>

namespace holdfast::transfer {

using boost::asio::awaitable;

namespace {

constexpr std::uint64_t quickly_read = std::uint64_t{1} << 20; ///< not worth a place in the queue of copies
constexpr auto check_patience = std::chrono::minutes(10);      ///< a hundred gigabytes take some

/// A small body, out of the log.
class text_source final : public msg::source {
public:
  explicit text_source(std::string bytes) : bytes_(std::move(bytes)) {}

  void read(std::uint64_t at, std::size_t most, std::function<void(msg::file_piece)> done) override {
    done({{}, at < bytes_.size() ? bytes_.substr(at, most) : std::string()});
  }

private:
  std::string bytes_;
};

} // namespace

/// One for all who read that content: a thousand machines may start from one image.
struct sources::blob_check {
  runtime::watched_value<std::optional<blob_health>> health;
};

struct sources::open_blob {
  msg::blob what;
  std::shared_ptr<blob_reader> reader;
  bool doubtful = false;
  std::shared_ptr<blob_check> check; ///< null: not begun
  [[nodiscard]] work_lane lane() const {
    return what.size <= quickly_read ? work_lane::urgent : work_lane::bulk;
  }
};

/// Does not keep the room: its next life could not open the disk before the slowest client has taken its piece.
class sources::whole_source final : public msg::source {
public:
  whole_source(sources& room, std::shared_ptr<open_blob> from)
      : room_(room), life_(room.life_), from_(std::move(from)) {}

  void read(std::uint64_t at, std::size_t most, std::function<void(msg::file_piece)> done) override {
    const auto life = life_.lock();
    if (!life)
      return done({{msg::outcome::unavailable, "The file service of this node is restarting"}, {}});
    auto work = [room = &room_, from = from_, at, most, done = std::move(done)]() -> awaitable<void> {
      msg::file_piece out;
      try {
        out = co_await room->read(from, at, most);
      } catch (const std::exception& failed) {
        out.why = {msg::outcome::unavailable,
                   std::string("This content cannot be read now: ") + failed.what()};
      }
      done(std::move(out));
    };
    room_.begin("read", std::move(work));
  }

private:
  sources& room_;
  std::weak_ptr<void> life_;
  std::shared_ptr<open_blob> from_;
};

awaitable<msg::source_result> sources::open(msg::blob what) {
  auto look = [blobs = &blobs_, id = what.id] {
    auto out = std::make_shared<open_blob>();
    if (auto found = blobs->open(id)) {
      out->reader = std::move(*found);
      out->what = {id, out->reader->size()};
      out->doubtful = blobs->is_doubtful(id);
    } else if (const int error = found.failure().system_error; error == EMFILE || error == ENFILE) {
      out = nullptr;
    }
    return out;
  };
  const auto here = co_await worker_.run(work_lane::urgent, std::move(look));
  msg::source_result out;
  if (!here) {
    out.why = {msg::outcome::unavailable, "This member has run out of file descriptors; try again"};
    co_return out;
  }
  if (here->reader) {
    out.size = here->what.size;
    out.from = std::make_shared<whole_source>(*this, here);
    co_return out;
  }
  auto small =
      facts_.view && what.size <= msg::small_body ? small_body_of(*facts_.view, what.id) : std::nullopt;
  if (small) {
    out.size = small->bytes.size();
    out.from = std::make_shared<text_source>(std::move(small->bytes));
    co_return out;
  }
  out.why = {msg::outcome::not_found, "This member does not have the content " + to_string(what.id) + " yet"};
  co_return out;
}

awaitable<msg::file_piece> sources::read(std::shared_ptr<open_blob> from, std::uint64_t at,
                                         std::size_t most) {
  msg::file_piece out;
  if (facts_.closed) {
    out.why = {msg::outcome::unavailable, "The file service of this node is restarting"};
    co_return out;
  }
  if (from->doubtful && !from->check)
    begin_check(*from);
  if (from->doubtful)
    out.why = co_await verdict(from);
  if (out.why)
    co_return out;
  if (from->lane() == work_lane::bulk)
    co_await take_turn(most);
  auto get = [reader = from->reader, at, most] { return reader->read(at, most); };
  auto got = co_await worker_.run(from->lane(), std::move(get));
  if (!got) {
    auto look = [care = &care_, id = from->what.id]() -> awaitable<void> { co_await care->doubt(id); };
    begin("verify suspect content", std::move(look));
    out.why = {msg::outcome::unavailable, "This content cannot be read here: " + got.failure().what};
    co_return out;
  }
  facts_.status.served += got->size();
  out.bytes = std::move(*got);
  co_return out;
}

/// Large content is hashed piece by piece, so that others get the workers in between and the end of the process does not
/// wait for it.
void sources::begin_check(open_blob& of) {
  auto& under_way = checks_[of.what.id];
  of.check = under_way.lock();
  if (of.check)
    return;
  of.check = std::make_shared<blob_check>();
  under_way = of.check;
  auto work = [this, to = of.check, id = of.what.id, lane = of.lane()]() -> awaitable<void> {
    const std::shared_ptr<void> end(nullptr, [this, id](void*) { checks_.erase(id); });
    auto health = blob_health::good;
    if (lane == work_lane::bulk) {
      const std::vector<msg::blob_id> ids{id};
      const auto bad = co_await care_.verify(ids);
      health = bad == 0 ? blob_health::good : blob_health::bad;
    } else {
      auto hash = [blobs = &blobs_, id] { return blobs->check(id); };
      health = co_await worker_.run(lane, std::move(hash));
    }
    if (facts_.closed)
      co_return;
    if (lane != work_lane::bulk && (health == blob_health::bad || health == blob_health::unreadable))
      co_await care_.doubt(id);
    to->health.set(health);
  };
  begin("check", std::move(work));
}

awaitable<msg::file_refusal> sources::verdict(std::shared_ptr<open_blob> on) {
  const auto until = runtime::clock::now() + check_patience;
  auto& health = on->check->health;
  while (!health.get() && runtime::clock::now() < until && !facts_.closed)
    co_await health.changed(health.version(), runtime::clock::now() + std::chrono::seconds(1));
  // The copy that was opened may since have been found corrupt by another check, and even been replaced.
  auto reopen = [blobs = &blobs_, id = on->what.id] {
    auto found = blobs->open(id);
    return found ? std::shared_ptr<blob_reader>(std::move(*found)) : nullptr;
  };
  std::shared_ptr<blob_reader> checked;
  if (health.get() == blob_health::good)
    checked = co_await worker_.run(work_lane::urgent, std::move(reopen));
  if (checked) {
    on->reader = std::move(checked);
    on->doubtful = false;
    co_return msg::file_refusal{};
  }
  co_return msg::file_refusal{msg::outcome::unavailable,
                              "The digest of this content does not match, or is not known yet; try again"};
}

} // namespace holdfast::transfer
