#include "actors/transfer/tree/adoption.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/transfer/blobs/blob_files.hpp"
#include "actors/transfer/tree/tree_drawer.hpp"
#include "store/file_path.hpp"
#include "util/wall_clock.hpp"

#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <span>

namespace holdfast::transfer {

namespace {

using boost::asio::awaitable;

constexpr auto adopted_unchanged = std::chrono::seconds(2);
constexpr auto adoption_view_limit = std::chrono::seconds(2);
constexpr auto adoption_write_limit = std::chrono::seconds(30);
/// Files and bytes that get their names together: of many small ones soon all, of large ones one by one.
constexpr std::size_t files_adopted_together = 500;
constexpr std::uint64_t bytes_adopted_together = std::uint64_t{64} << 20U;

/// By this machine's clock alone. A time that lies ahead counts as a change.
bool changed_lately(const disk_entry& file, std::int64_t now_ms) {
  const auto age = now_ms - file.mtime_ns / 1'000'000;
  return age < std::chrono::milliseconds(adopted_unchanged).count();
}

bool is_same_file(const disk_entry& a, const disk_entry& b) {
  return a.inode == b.inode && a.size == b.size && a.mtime_ns == b.mtime_ns;
}

msg::precondition absent(const std::string& prefix, std::string key) {
  return {prefix, std::move(key), msg::expectation::absent, {}};
}

wal::status write_adopting(file_disk& disk, const std::set<std::string>& paths) {
  const std::string name(adopting_file);
  if (paths.empty()) {
    auto gone = disk.unlink(name);
    return !gone && gone.failure().kind == wal::error_kind::not_found ? wal::status() : gone;
  }
  std::string text;
  for (const auto& path : paths)
    text.append(path).append("\n");
  {
    const auto file = disk.open(name + ".new", wal::open_mode::create);
    if (!file)
      return file.failure();
    if (auto written = (*file)->write_at(0, std::as_bytes(std::span(text))); !written)
      return written;
    if (auto synced = (*file)->sync(); !synced)
      return synced;
  }
  if (auto named = disk.rename(name + ".new", name); !named)
    return named;
  return disk.sync_directory(std::string(msg::private_directory));
}

} // namespace

msg::transaction plan_adoption(const msg::object_view& view, const std::vector<adopted_file>& files,
                               msg::log_time now) {
  msg::transaction out;
  out.principal = "system";
  out.time = now;
  std::set<std::pair<std::string, std::string>> above;
  for (const auto& file : files) {
    const auto name = name_of_path(file.path);
    if (const auto stored = file.edited ? view.get(name.prefix, name.key) : nullptr)
      out.preconditions.push_back({name.prefix, name.key, msg::expectation::revision, stored->rev});
    else
      out.preconditions.push_back(absent(name.prefix, name.key));
    out.preconditions.push_back(absent(name.prefix, name.key + '/'));
    for (const auto& directory : msg::directories_above(name.key))
      above.emplace(name.prefix, directory);
    const auto replaced = view.get(name.prefix, name.key);
    const auto before = replaced ? msg::parse_file_record(replaced->json) : std::nullopt;
    out.mutations.push_back(
        {name.prefix, name.key,
         adopted_json({file.content, before ? msg::next_file_time(before->time, now) : now})});
  }
  for (const auto& [prefix, directory] : above) {
    out.preconditions.push_back(absent(prefix, directory.substr(0, directory.size() - 1)));
    // One that is there must not be deleted meanwhile.
    if (view.get(prefix, directory))
      out.preconditions.push_back({prefix, directory, msg::expectation::exists, {}});
    else
      out.mutations.push_back({prefix, directory, "{}"});
  }
  return out;
}

awaitable<std::string> tree_adopter::adopt(std::string path) {
  while (path.ends_with('/'))
    path.pop_back();
  const auto directory = msg::store_prefix(path.substr(0, path.find('/')));
  if (!path.empty() && tree_path(directory, "").empty())
    co_return "only files below files/ and isos/ can be adopted";
  // Clients ask for any path. Each spelling of a directory would be remembered as one of its own.
  const auto slash = path.find('/');
  if (slash != std::string::npos && !msg::path_defect(path.substr(slash + 1)).empty())
    co_return "invalid file path";
  const auto view = co_await newest_view();
  if (!view)
    co_return "the store does not respond";
  auto trouble = co_await forget_named(view);
  auto found = co_await find(view, path);
  if (found.empty() && slash != std::string::npos) {
    auto refusal = co_await why_not_adopted(view, path);
    if (!refusal.empty())
      co_return refusal;
  }
  if (!found.empty())
    found = co_await leave_out_changing(view, path, std::move(found), trouble);
  for (std::size_t at = 0; at < found.size() && !facts_.closed;) {
    std::vector<std::string> together;
    for (std::uint64_t bytes = 0; at < found.size() && together.size() < files_adopted_together; ++at) {
      bytes += found[at].entry.size;
      if (!together.empty() && bytes > bytes_adopted_together)
        break;
      together.push_back(found[at].path);
    }
    auto failed = co_await take_in(view, std::move(together));
    if (trouble.empty())
      trouble = std::move(failed);
  }
  if (!found.empty())
    poke_();
  co_return trouble;
}

/// For a path at which nothing was found to adopt. Empty if what lies there is replicated already, or is a directory.
awaitable<std::string> tree_adopter::why_not_adopted(msg::view_ptr view, std::string path) {
  const auto name = name_of_path(path);
  if (view->get(name.prefix, name.key + '/'))
    co_return std::string();
  const auto stored = view->get(name.prefix, name.key);
  auto look = [&disk = disk_, record = stored ? msg::parse_file_record(stored->json) : std::nullopt,
               path = std::move(path)]() -> std::string {
    const auto entry = disk.look(path);
    if (record && entry && (entry->size != record->content.size || was_written_to(*entry, record->content.id)))
      return path + " is tracked already, and was changed on disk: copy it out of the file root, and upload it";
    if (record || (entry && entry->what == disk_entry::kind::directory))
      return {};
    return "there is no regular file or directory " + path + " in the file root of the active member";
  };
  co_return co_await worker_.run(work_lane::urgent, std::move(look));
}

/// As new as the log: the client that asks may just have deleted one of these names.
awaitable<msg::view_ptr> tree_adopter::newest_view() {
  const auto got = co_await config_.ask->ask(config_.replay, adoption_view_limit, msg::read_atom::value,
                                             msg::consistency::local);
  co_return got ? got.value->view : nullptr;
}

awaitable<tree_adopter::stranger_list> tree_adopter::find(msg::view_ptr view, std::string path) {
  auto edited = edited_;
  std::erase_if(edited, [&path](const std::string& one) {
    return !path.empty() && one != path && !one.starts_with(path + '/');
  });
  auto look = [&disk = disk_, &blobs = blobs_, finder = finder_, view = std::move(view),
               path = std::move(path), edited] {
    auto out = finder->find(disk, blobs, *view, path, runtime::clock::now());
    for (const auto& one : edited) {
      if (const auto entry = disk.look(one); entry && is_edited(*view, {one, *entry, false}))
        out.push_back({one, *entry, false});
    }
    std::ranges::sort(out, {}, &present_path::path);
    return out;
  };
  auto found = co_await worker_.run(work_lane::urgent, std::move(look));
  for (const auto& one : edited) {
    if (!std::ranges::binary_search(found, one, {}, &present_path::path))
      edited_.erase(one);
  }
  co_return found;
}

awaitable<void> tree_adopter::check_originals() {
  if (originals_->empty() || !facts_.view)
    co_return;
  auto check = [&disk = disk_, originals = originals_, view = facts_.view] {
    return originals->put_back_grown(disk, *view);
  };
  const auto grown = co_await worker_.run(work_lane::bulk, std::move(check));
  note_edited(grown);
}

/// Waits once for those that changed within the last 2 s.
awaitable<tree_adopter::stranger_list> tree_adopter::leave_out_changing(msg::view_ptr view, std::string path,
                                                                        stranger_list found,
                                                                        std::string& trouble) {
  const auto now = msg::wall_ms();
  const auto young = [now](const present_path& one) { return changed_lately(one.entry, now); };
  if (std::ranges::none_of(found, young))
    co_return found;
  runtime::timer timer(config_.executor, adopted_unchanged);
  co_await timer.async_wait(boost::asio::use_awaitable);
  const auto before = std::move(found);
  found = co_await find(std::move(view), std::move(path));
  std::erase_if(found, [&](const present_path& one) {
    const auto at = std::ranges::lower_bound(before, one.path, {}, &present_path::path);
    const bool same = at != before.end() && at->path == one.path && is_same_file(at->entry, one.entry);
    if (!same && trouble.empty())
      trouble = one.path + " is still being written";
    return !same;
  });
  co_return found;
}

awaitable<std::string> tree_adopter::forget_named(msg::view_ptr view) {
  if (!read_begun_) {
    auto read = [&disk = disk_] { return read_adopting(disk); };
    const auto before = co_await worker_.run(work_lane::urgent, std::move(read));
    begun_.insert(before.begin(), before.end());
    read_begun_ = true;
  }
  const auto forgotten = std::erase_if(begun_, [&view](const std::string& path) {
    const auto name = name_of_path(path);
    return name.prefix.empty() || view->get(name.prefix, name.key);
  });
  if (forgotten == 0)
    co_return std::string();
  co_return co_await note_begun();
}

awaitable<std::string> tree_adopter::take_in(msg::view_ptr view, std::vector<std::string> paths) {
  begun_.insert(paths.begin(), paths.end());
  auto failed = co_await note_begun();
  if (!failed.empty())
    co_return failed;
  auto made = co_await make_content(std::move(paths));
  if (made.files.empty())
    co_return made.trouble;
  std::vector<msg::blob> contents;
  for (auto& file : made.files) {
    file.edited = edited_.contains(file.path);
    note(file.content.id, true); // whatever becomes of the name
    contents.push_back(file.content);
  }
  if (spread_)
    failed = co_await spread_(std::move(contents));
  if (!failed.empty())
    co_return failed;
  auto tx = plan_adoption(*view, made.files, {msg::wall_ms()});
  failed = co_await write_names(std::move(tx));
  if (!failed.empty())
    co_return failed;
  taken_ += made.files.size();
  for (const auto& file : made.files)
    begun_.erase(file.path);
  failed = co_await note_begun();
  co_return made.trouble.empty() ? failed : made.trouble;
}

awaitable<tree_adopter::adopted_batch> tree_adopter::make_content(std::vector<std::string> paths) {
  auto work = [&disk = disk_, &blobs = blobs_, originals = originals_, paths = std::move(paths),
               self = facts_.setup->self] {
    adopted_batch out;
    tree_drawer drawer(disk, blobs, self + "-adopted", msg::wall_ms());
    for (const auto& path : paths) {
      const auto content = blobs.adopt(path);
      if (!content) {
        if (out.trouble.empty())
          out.trouble = path + ": " + content.failure().what;
        continue;
      }
      // Where the blob is a copy, the path shows that copy from now on.
      const auto blob = disk.look(blobs.path_of(content->id));
      const auto here = disk.look(path);
      if (blob && here && blob->inode != here->inode) {
        originals->watch(disk, path, *content);
        const tree_step show{tree_step::kind::link, path, content->id, 0, content->size};
        if (auto failed = drawer.carry_out({&show, 1}); !failed.empty() && out.trouble.empty())
          out.trouble = std::move(failed);
      }
      out.files.push_back({path, *content});
    }
    return out;
  };
  co_return co_await worker_.run(work_lane::bulk, std::move(work));
}

awaitable<std::string> tree_adopter::write_names(msg::transaction tx) {
  const msg::transaction_ptr sent = std::make_shared<const msg::transaction>(std::move(tx));
  const auto written =
      co_await config_.ask->ask(config_.replay, adoption_write_limit, msg::write_atom::value, sent);
  if (!written)
    co_return "the store does not respond: " + written.error;
  if (written.value->status == msg::write_status::applied)
    co_return std::string();
  if (written.value->status == msg::write_status::conflict)
    co_return "these files were changed concurrently: try again";
  co_return "not written: " + written.value->reason;
}

awaitable<std::string> tree_adopter::note_begun() {
  auto write = [&disk = disk_, begun = begun_] { return write_adopting(disk, begun); };
  const auto done = co_await worker_.run(work_lane::urgent, std::move(write));
  co_return done ? std::string() : done.failure().what;
}

} // namespace holdfast::transfer
