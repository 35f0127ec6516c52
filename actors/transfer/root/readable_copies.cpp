#include "actors/transfer/root/readable_copies.hpp"

#include "actors/runtime/tasks.hpp"
#include "actors/transfer/blobs/blob_files.hpp"

#include <algorithm>
#include <map>
#include <mutex>
#include <optional>
#include <utility>

namespace holdfast::transfer {

using boost::asio::awaitable;

namespace {

struct readable_copy {
  std::shared_ptr<wal::file> file;
  disk_entry entry;
};

std::optional<readable_copy> find_readable_copy(const std::string& root, const msg::blob_id& id) {
  try {
    const auto disk = open_file_disk(root);
    for (const auto& path : {blob_path(id), young_path(id)}) {
      auto file = disk->open(path, wal::open_mode::read);
      if (const auto entry = disk->look(path); file && entry)
        return readable_copy{std::move(*file), *entry};
    }
    return std::nullopt;
  } catch (const std::runtime_error&) { // the root cannot be opened
    return std::nullopt;
  }
}

/// Nothing unless all `size` bytes could be read.
std::optional<std::string> read_exactly(wal::file& file, std::uint64_t at, std::uint64_t size) {
  std::string out(size, '\0');
  const auto got = file.read_at(at, std::as_writable_bytes(std::span(out)));
  return got && *got == size ? std::optional(std::move(out)) : std::nullopt;
}

bool has_digest(const readable_copy& copy, const msg::blob_id& id) {
  net::running_sha256 digest;
  for (std::uint64_t at = 0; at < copy.entry.size; at += disk_piece) {
    const auto piece =
        read_exactly(*copy.file, at, std::min<std::uint64_t>(disk_piece, copy.entry.size - at));
    if (!piece)
      return false;
    digest.add(*piece);
  }
  return digest.digest() == id.sha256;
}

class readable_source final : public msg::source {
public:
  readable_source(const transfer_config& config, readable_copy copy)
      : executor_(config.executor), worker_(config.worker), copy_(std::move(copy)) {}

  void read(std::uint64_t at, std::size_t most, std::function<void(msg::file_piece)> done) override {
    const auto size = std::min<std::uint64_t>(most, copy_.entry.size - std::min(at, copy_.entry.size));
    auto work = [worker = worker_, file = copy_.file, at, size, done = std::move(done)]() -> awaitable<void> {
      auto get = [file, at, size] { return read_exactly(*file, at, size); };
      auto bytes = co_await worker->run(work_lane::bulk, std::move(get));
      msg::file_piece out;
      if (bytes)
        out.bytes = std::move(*bytes);
      else
        out.why = {msg::outcome::unavailable, "This content cannot be read from the failed file root"};
      done(std::move(out));
    };
    runtime::spawn(executor_, "readable_copies.read", std::move(work));
  }

private:
  boost::asio::any_io_executor executor_;
  std::shared_ptr<file_worker> worker_;
  readable_copy copy_;
};

} // namespace

/// Thread-safe.
struct readable_copies::verified_files {
  bool verify(const readable_copy& copy, const msg::blob_id& id) {
    const std::pair version(copy.entry.inode, copy.entry.mtime_ns);
    std::unique_lock lock(mutex);
    if (const auto known = versions.find(id); known != versions.end() && known->second == version)
      return true;
    lock.unlock();
    if (!has_digest(copy, id))
      return false;
    lock.lock();
    versions[id] = version;
    return true;
  }

  std::mutex mutex;
  std::map<msg::blob_id, std::pair<std::uint64_t, std::int64_t>> versions;
};

readable_copies::readable_copies() : verified_(std::make_shared<verified_files>()) {}

awaitable<msg::source_result> readable_copies::open(const transfer_config& config, msg::blob_id id) {
  auto find = [root = config.file_root, verified = verified_, id] {
    auto copy = find_readable_copy(root, id);
    if (copy && !verified->verify(*copy, id))
      copy.reset();
    return copy;
  };
  auto copy = co_await config.worker->run(work_lane::bulk, std::move(find));
  msg::source_result out;
  if (copy) {
    out.size = copy->entry.size;
    out.from = std::make_shared<readable_source>(config, std::move(*copy));
  }
  co_return out;
}

} // namespace holdfast::transfer
