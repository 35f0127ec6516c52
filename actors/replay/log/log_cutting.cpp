#include "actors/replay/log/log_cutting.hpp"

#include <filesystem>

namespace holdfast::replay {

namespace {

constexpr std::size_t copy_bytes = std::size_t{1} << 20;

wal::status copy_file(wal::file_system& fs, const std::string& from, const std::string& to) {
  auto source = fs.open(from, wal::open_mode::read);
  if (!source)
    return source.failure();
  auto target = fs.open(to, wal::open_mode::create);
  if (!target)
    return target.failure();
  wal::bytes piece(copy_bytes);
  for (std::uint64_t done = 0;;) {
    const auto got = (*source)->read_at(done, piece);
    if (!got)
      return got.failure();
    if (*got == 0)
      return (*target)->sync();
    if (auto written = (*target)->write_at(done, wal::byte_view(piece).first(*got)); !written)
      return written;
    done += *got;
  }
}

/// A copy bears its name once it is whole and synced. The folder is copied and not moved: it may be a mount point.
wal::status copy_log(wal::file_system& fs, const std::string& wal, const std::string& aside) {
  if (fs.list(aside))
    return {};
  const auto names = fs.list(wal);
  if (!names)
    return names.failure();
  const auto unfinished = aside + ".part";
  if (auto made = fs.make_directory(unfinished); !made)
    return made;
  const auto leftovers = fs.list(unfinished);
  if (!leftovers)
    return leftovers.failure();
  for (const auto& name : *leftovers) {
    if (auto gone = fs.unlink(unfinished + "/" + name); !gone)
      return gone;
  }
  for (const auto& name : *names) {
    if (auto copied = copy_file(fs, wal + "/" + name, unfinished + "/" + name); !copied)
      return copied;
  }
  if (auto synced = fs.sync_directory(unfinished); !synced)
    return synced;
  if (auto named = fs.rename(unfinished, aside); !named)
    return named;
  return fs.sync_directory(std::filesystem::path(aside).parent_path().string());
}

/// Puts a base without any object in the place of everything: one step, which each start finishes after a crash.
wal::status empty_log(node_meta& meta, wal::log& log) {
  if (auto forgotten = meta.forget_log(); !forgotten)
    return forgotten;
  const auto nothing = wal::encode_base_header({});
  auto base = log.begin_install({0}, nothing.size());
  if (!base)
    return base.failure();
  if ((*base)->offset() == 0) {
    if (auto written = (*base)->write(0, nothing); !written)
      return written;
  }
  return log.commit_install(std::move(*base));
}

/// The hint goes first: one above the end of the log would be taken for rot.
wal::status shorten_log(node_meta& meta, wal::log& log, wal::log_index last) {
  if (meta.hint().index > last) {
    const auto term = log.term_at(last);
    if (!term)
      return term.failure();
    if (auto lowered = meta.note(std::nullopt, wal::synced_hint{last, *term}); !lowered)
      return lowered;
  }
  return log.truncate_from({last.value + 1});
}

} // namespace

std::string cut_log(wal::file_system& fs, const disk_layout& where, const wal::log_options& options,
                    std::uint64_t index, const std::string& aside) {
  const auto known = read_identity(fs, where.raft);
  const auto self = raft::parse_node_id(known.node_id);
  if (!self)
    return known.error.empty() ? where.raft + ": the metadata names no node" : known.error;
  node_meta meta(fs, where.raft);
  first_identity identity;
  identity.self = *self;
  if (const auto refused = meta.load(identity))
    return refused->what;
  auto opened = wal::log::open(fs, where.wal, options, meta.hint());
  if (!opened)
    return opened.failure().what;
  auto& log = *opened->instance;
  const bool rotten = log.refuses_appends();
  if (!rotten && log.last_index().value <= index)
    return {};
  if (const auto copied = copy_log(fs, where.wal, aside); !copied)
    return "the log could not be copied to " + aside + ": " + copied.failure().what;
  const bool whole = rotten || log.base().index.value > index;
  const auto cut = whole ? empty_log(meta, log) : shorten_log(meta, log, {index});
  return cut ? std::string() : "the log could not be truncated: " + cut.failure().what;
}

} // namespace holdfast::replay
