// The log's writer as a source of streams: what it hands out is on its own disk, so no consumer can hold what a restart here
// has lost. Requirements: PRE-03.
#include "actors/replay/log/log_writer_actor.hpp"
#include "util/log_line.hpp"

#include <algorithm>

namespace holdfast::replay {

msg::log_piece_ptr log_writer_impl::stream_entries(std::uint64_t from, std::uint64_t most_bytes) {
  auto out = std::make_shared<msg::log_piece>();
  out->first = from;
  if (!disk_ || dead_)
    return out;
  auto& log = disk_->log();
  auto synced = log.synced().index.value;
  // Entries that wait to be replaced are not handed out: those in their place may be applied already.
  for (const auto& request : waiting_) {
    if (request->truncate_from)
      synced = std::min(synced, request->truncate_from->value - 1);
  }
  out->gone = from < log.first_index().value;
  if (out->gone || from > synced)
    return out;
  auto read = log.read({from}, most_bytes);
  if (!read) {
    out->gone = true;
    msg::log_line("stream_unreadable").with("index", from).with("reason", read.failure().what).error();
    return out;
  }
  for (auto& one : *read) {
    if (one.index.value > synced)
      break;
    raft::entry entry;
    entry.term = {one.term.value};
    entry.index = {one.index.value};
    entry.kind = static_cast<decltype(entry.kind)>(one.kind);
    entry.payload = std::make_shared<const std::string>(reinterpret_cast<const char*>(one.payload.data()),
                                                        one.payload.size());
    out->entries.push_back(std::move(entry));
    out->chain = one.chain.value;
  }
  return out;
}

msg::base_piece_ptr log_writer_impl::base_file_piece(std::uint64_t generation, std::uint64_t offset,
                                                     std::uint64_t most_bytes) {
  auto out = std::make_shared<msg::base_piece>();
  if (!disk_ || dead_)
    return out;
  auto& log = disk_->log();
  auto reader = log.open_base({generation == 0 ? log.oldest_generation().value : generation});
  if (!reader)
    return out; // dropped meanwhile: the consumer asks for the next one
  const auto& info = reader->info();
  out->generation = info.gen.value;
  out->index = info.index.value;
  out->term = info.term.value;
  out->file_bytes = info.file_bytes;
  out->offset = offset;
  const auto bytes = reader->read_raw(offset, most_bytes);
  if (bytes)
    out->bytes.assign(reinterpret_cast<const char*>(bytes->data()), bytes->size());
  else
    msg::log_line("base_unreadable").with("reason", bytes.failure().what).error();
  config_.pace->moved(clock().now(), out->bytes.size());
  return out;
}

void log_writer_impl::tell_synced(std::vector<raft::entry> written) {
  if (!disk_)
    return;
  const auto& log = disk_->log();
  const auto index = log.synced().index.value;
  msg::log_piece_ptr added;
  if (!written.empty() && written.back().index.value == index && log.last_index().value == index) {
    const auto first = written.front().index.value;
    added = std::make_shared<const msg::log_piece>(
        msg::log_piece{first, std::move(written), log.last_chain().value, false});
  }
  std::erase_if(synced_watchers_, [index, &added](const caf::actor_addr& address) {
    const auto watcher = caf::actor_cast<caf::actor>(address);
    if (watcher)
      caf::anon_send(watcher, msg::synced_atom::value, index, added);
    return !watcher;
  });
}

} // namespace holdfast::replay
