#include "actors/boot/content_cache.hpp"

#include "actors/runtime/watched_value.hpp"
#include "actors/serving/download_rules.hpp"
#include "actors/serving/file_client.hpp"
#include "rebar/boot/locator.hpp"
#include "util/memory_budgets.hpp"
#include "util/unique_fd.hpp"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>

namespace holdfast::api {
namespace {

constexpr std::uint64_t chunk_bytes = std::uint64_t{1} << 20U;
constexpr std::uint64_t bytes_a_turn = 128 * chunk_bytes;
constexpr std::uint64_t least_part_bytes = chunk_bytes / 16;

boost::asio::awaitable<std::string> read_content(msg::source& source, std::uint64_t at, std::uint64_t most) {
  auto piece = co_await read_piece(source, at, most);
  if (piece.why || piece.bytes.empty())
    refuse_boot_request(http_status::service_unavailable,
                        "The file cannot be read on this member: " + piece.why.text);
  co_return std::move(piece.bytes);
}

} // namespace

/// Never overwritten, because sockets refer to its pages until the clients have them.
struct content_cache::chunk {
  enum class state : std::uint8_t { loading, ready, failed };

  net::unique_fd file{::memfd_create("holdfast-boot", MFD_CLOEXEC)};
  int descriptor = file.get();
  runtime::watched_value<state> progress{state::loading};
  std::uint64_t last_use = 0;
};

content_cache::download::download(content_cache& cache, msg::blob content, msg::source_ptr source,
                                  std::uint64_t from, std::uint64_t length, bool encrypted)
    : cache_(cache), content_(content), source_(std::move(source)), at_(from), end_(from + length),
      shares_chunks_(length >= chunk_bytes && !encrypted) {
  ++cache_.readers_[content_.id];
  ++cache_.downloads_;
}

content_cache::download::~download() {
  --cache_.downloads_;
  if (--cache_.readers_[content_.id] > 0)
    return;
  cache_.readers_.erase(content_.id);
  cache_.chunks_.erase(cache_.chunks_.lower_bound({content_.id, 0}),
                       cache_.chunks_.upper_bound({content_.id, UINT64_MAX}));
}

boost::asio::awaitable<net::body_part> content_cache::download::next() {
  const auto within = at_ % chunk_bytes;
  // Every download sends one part in a turn of the loop, and other requests wait for that turn.
  const auto share = std::max(least_part_bytes, bytes_a_turn / cache_.downloads_);
  const auto most = std::min({end_ - at_, chunk_bytes - within, share});
  std::shared_ptr<chunk> shared;
  if (shares_chunks_ && cache_.readers_[content_.id] > 1)
    shared = co_await cache_.chunk_at(content_, *source_, at_ - within);
  net::body_part out;
  if (shared) {
    out = {{}, {shared, &shared->descriptor}, within, most};
  } else {
    const auto wanted = std::min<std::uint64_t>(most, piece_of_download(cache_.downloads_));
    out.bytes = co_await read_content(*source_, at_, wanted);
  }
  at_ += shared ? most : out.bytes.size();
  co_return out;
}

/// A chunk that is being loaded or sent stays, so the limit also bounds what slow clients hold.
bool content_cache::make_room() {
  if (chunks_.size() < msg::budgets().boot_cache / chunk_bytes) // each takes a file descriptor too
    return true;
  const auto oldest = std::ranges::min_element(chunks_, {}, [](const auto& row) {
    return std::pair(row.second.use_count() > 1, row.second->last_use);
  });
  if (oldest->second.use_count() > 1)
    return false;
  chunks_.erase(oldest);
  return true;
}

boost::asio::awaitable<std::shared_ptr<content_cache::chunk>>
content_cache::chunk_at(msg::blob content, msg::source& source, std::uint64_t offset) {
  const chunk_key key{content.id, offset};
  if (const auto known = chunks_.find(key); known != chunks_.end()) {
    const auto found = known->second;
    found->last_use = ++uses_;
    co_await found->progress.changed(0, runtime::clock::time_point::max());
    co_return found->progress.get() == chunk::state::ready ? found : nullptr;
  }
  const auto made = make_room() ? std::make_shared<chunk>() : nullptr;
  if (!made || !made->file.valid())
    co_return nullptr;
  made->last_use = ++uses_;
  chunks_.emplace(key, made);
  bool complete = false;
  const std::shared_ptr<void> finish(nullptr, [&](void*) {
    made->progress.set(complete ? chunk::state::ready : chunk::state::failed);
    if (!complete)
      chunks_.erase(key);
  });
  for (auto at = offset, end = std::min(offset + chunk_bytes, content.size); at < end;) {
    const auto bytes = co_await read_content(source, at, end - at);
    if (::write(made->descriptor, bytes.data(), bytes.size()) != std::ssize(bytes))
      co_return nullptr;
    at += bytes.size();
  }
  complete = true;
  co_return made;
}

} // namespace holdfast::api
