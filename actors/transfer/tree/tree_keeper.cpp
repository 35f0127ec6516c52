#include "actors/transfer/tree/tree_keeper.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/transfer/member_events.hpp"
#include "actors/transfer/tree/aside_folder.hpp"
#include "actors/transfer/tree/plugin_folder.hpp"
#include "actors/transfer/tree/tree_copies.hpp"
#include "actors/transfer/tree/tree_drawer.hpp"
#include "actors/transfer/tree/tree_reader.hpp"
#include "crypto/digest.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <algorithm>
#include <exception>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <utility>

namespace holdfast::transfer {

using boost::asio::awaitable;

namespace {

constexpr std::size_t names_drawn_together = 200;
constexpr std::size_t steps_taken_together = 500;
constexpr auto owner_mark_interval = std::chrono::minutes(1);
constexpr auto longest_draw_retry = std::chrono::seconds(60);
constexpr auto count_interval = std::chrono::seconds(10); ///< the whole tree is read for it
constexpr auto aside_interval = std::chrono::minutes(10);
constexpr std::size_t hashed_together = std::size_t{1} << 20;

/// What begins at `at`, no more than `most`.
template <class T>
std::vector<T> part_of(const std::vector<T>& all, std::size_t at, std::size_t most) {
  const auto from = all.begin() + static_cast<std::ptrdiff_t>(at);
  return {from, from + static_cast<std::ptrdiff_t>(std::min(most, all.size() - at))};
}

/// Leaves the first of each. A new name is told twice: when it is written, and when its content comes.
void drop_repeated_names(std::vector<file_table::name>& names) {
  std::set<std::pair<std::string, std::string>> seen;
  std::erase_if(names,
                [&seen](const file_table::name& one) { return !seen.emplace(one.prefix, one.key).second; });
}

shared_times shared_times_of(const std::vector<file_table::name>& names, const file_table& table,
                             const msg::object_view& view) {
  const auto record_of = [&view](const file_table::name& name) {
    const auto stored = name.prefix == msg::files_prefix || name.prefix == msg::isos_prefix
                            ? view.get(name.prefix, name.key)
                            : nullptr;
    return stored ? msg::parse_file_record(stored->json) : std::nullopt;
  };
  shared_times out;
  for (const auto& name : names) {
    const auto record = record_of(name);
    if (!record || record->content.size <= largest_separate_copy || out.contains(record->content.id))
      continue;
    auto& newest = out[record->content.id];
    for (const auto& twin : table.names_of(record->content.id)) {
      if (const auto other = record_of(twin); other && other->content == record->content)
        newest = std::max(newest, tree_time(other->time, other->content.id));
    }
  }
  return out;
}

/// Paths of names whose content is not here, where an ordinary file stands that is none of ours.
std::vector<std::pair<std::string, msg::blob_id>> find_lost_content(const tree_reading& both) {
  std::vector<std::pair<std::string, msg::blob_id>> out;
  auto here = both.present.begin();
  for (const auto& name : both.wanted) {
    while (here != both.present.end() && here->path < name.path)
      ++here;
    if (here != both.present.end() && here->path == name.path && name.content && name.inode == 0 &&
        (!here->ours || here->copy_of) && here->entry.what == disk_entry::kind::file)
      out.emplace_back(name.path, *name.content);
  }
  return out;
}

struct compared_tree {
  tree_picture picture;
  std::set<std::string> edited;
  std::set<std::string> wrong; ///< paths with a step, or whose mode was corrected
  std::string trouble;
};

/// The operator owns the modes of files/ and isos/ themselves. Blocking.
void correct_modes(file_disk& disk, const tree_reading& both, bool folders, compared_tree& out) {
  for (const auto& here : both.present) {
    const bool folder = here.entry.what == disk_entry::kind::directory;
    if (here.entry.readable || !here.ours ||
        (folder && (!folders || here.path.find('/') == std::string::npos)) ||
        !std::ranges::binary_search(both.wanted, here.path, {}, &wanted_path::path))
      continue;
    out.wrong.insert(here.path);
    if (const auto done = disk.set_mode(here.path, folder ? 0755 : 0444); !done)
      out.trouble = done.failure().what;
  }
}

/// Empty, or why the tree must not be written: a folder's disk is unmounted, and copies would fill the one below. Blocking.
std::string unmounted_folder(file_worker& worker, const std::string& root) {
  for (const auto& [name, mounts] :
       {std::pair("/files", &worker.files_mounts), std::pair("/isos", &worker.isos_mounts)}) {
    if (const auto mount = mounts->missing_mount(root + name); !mount.empty())
      return mount + " is not mounted";
  }
  return {};
}

/// Empty, or what was wrong with the first plugin that could not be copied. Blocking.
std::string copy_plugins_to(const std::string& root, mount_record& mounts, blob_store& blobs,
                            const msg::object_view& view) {
  if (const auto mount = mounts.missing_mount(root); !mount.empty())
    return "the plugin root cannot be used: " + mount + " is not mounted";
  mounts.record(root);
  std::map<std::string, msg::blob> wanted;
  view.scan(msg::providers_prefix, "", [&](std::string_view key, const msg::object_ref& object) {
    if (const auto record = msg::parse_file_record(object->json))
      wanted.emplace(key, record->content);
    return true;
  });
  try {
    const auto folder = open_file_disk(root);
    const auto done = show_plugins(*folder, blobs, wanted);
    return done ? std::string() : done.failure().what;
  } catch (const std::exception& failed) {
    return failed.what();
  }
}

} // namespace

awaitable<void> tree_keeper::draw(std::vector<file_table::name> changed) {
  const auto view = facts_.view;
  if (!view || facts_.closed)
    co_return;
  drop_repeated_names(changed);

  const bool here = draws_here();
  left_to_others_ = left_to_others_ || !here;
  if (here)
    tell(co_await adopter_.forget_named(view));
  for (std::size_t at = 0; here && at < changed.size() && !facts_.closed; at += names_drawn_together) {
    const auto names = part_of(changed, at, names_drawn_together);
    auto work = [&disk = disk_, &blobs = blobs_, view, self = facts_.setup->self, names,
                 newest = shared_times_of(names, table_, *view), &worker = worker_,
                 root = config_.file_root] {
      const auto unmounted = unmounted_folder(worker, root);
      const auto [wanted, present] =
          unmounted.empty() ? tree_reader(disk, blobs, *view).read(names, newest) : tree_reading{};
      auto picture = plan_tree(wanted, present);
      auto edited = spare_edited(*view, present, picture);
      tree_drawer drawer(disk, blobs, self, msg::wall_ms());
      drawer.postpone_long_copies(); // downloads wait for this lane
      auto trouble = unmounted.empty() ? drawer.carry_out(picture.steps) : unmounted;
      return std::tuple(std::move(trouble),
                        std::ranges::count(picture.steps, tree_step::kind::set_aside, &tree_step::what) > 0,
                        std::move(edited), drawer.take_completed(), drawer.take_postponed());
    };
    const auto done = co_await worker_.run(work_lane::urgent, std::move(work));
    const auto& [trouble, quarantined, edited, completed, postponed] = done;
    tell(trouble);
    announce(completed);
    adopter_.note_edited(edited);
    co_await carry_out(postponed);
    count_anew_ = count_anew_ || (quarantined && facts_.status.strangers > 0); // a name took the place of one
  }
  if (std::ranges::find(changed, msg::providers_prefix, &file_table::name::prefix) != changed.end())
    co_await copy_plugins(view);
  if (!facts_.closed)
    drawn_.set(view->applied_index());
}

awaitable<void> tree_keeper::draw_all() {
  const auto view = facts_.view;
  if (!view || facts_.closed)
    co_return;
  if (!names_tried_) {
    names_tried_ = true;
    auto test = [&disk = disk_, self = facts_.setup->self] { return find_names_clash(disk, self); };
    facts_.status.names_clash = co_await worker_.run(work_lane::urgent, std::move(test));
  }
  undrawn_ = false;
  left_to_others_ = !draws_here();
  if (!left_to_others_) {
    tell(co_await adopter_.forget_named(view));
    if (facts_.setup->alone && !table_.missing(1).empty())
      co_await take_back_content(view);
    co_await draw_tree(view, false);
  }
  co_await copy_plugins(view);
  note_complete();
  if (!facts_.closed)
    drawn_.set(view->applied_index());
}

/// Somebody may have copied files/ and isos/ here without .holdfast. Then the tree has the only copy of what is named, and
/// it would be set aside as something that is in the way.
awaitable<void> tree_keeper::take_back_content(msg::view_ptr view) {
  auto look = [&disk = disk_, &blobs = blobs_, view = std::move(view)] {
    return find_lost_content(tree_reader(disk, blobs, *view).read_all());
  };
  const auto found = co_await worker_.run(work_lane::bulk, std::move(look));
  for (const auto& [path, content] : found) {
    const bool right = co_await shows(path, content);
    if (facts_.closed)
      co_return;
    if (!right)
      continue;
    auto take = [&blobs = blobs_, path, content] {
      const auto taken = blobs.adopt(path);
      return taken && taken->id == content;
    };
    const bool taken = co_await worker_.run(work_lane::bulk, std::move(take));
    if (taken)
      note(content, true);
  }
}

/// Hashes a file of the tree, in pieces.
awaitable<bool> tree_keeper::shows(std::string path, msg::blob_id content) {
  const auto digest = std::make_shared<net::running_sha256>();
  std::uint64_t at = 0;
  for (bool more = true; more && !facts_.closed;) {
    auto step = [&disk = disk_, path, digest, at] {
      std::string piece(hashed_together, '\0');
      const auto file = disk.open(path, wal::open_mode::read);
      const auto got =
          file ? (*file)->read_at(at, std::as_writable_bytes(std::span(piece.data(), piece.size())))
               : wal::result<std::size_t>(file.failure());
      digest->add(std::string_view(piece).substr(0, got ? *got : 0));
      return got ? *got : std::size_t{0};
    };
    const auto bytes = co_await worker_.run(work_lane::bulk, std::move(step));
    at += bytes;
    more = bytes == hashed_together;
    co_await take_turn(bytes);
  }
  co_return !facts_.closed && digest->digest() == content.sha256;
}

awaitable<void> tree_keeper::carry_out(const std::vector<tree_step>& steps) {
  const auto now = msg::wall_ms(); // one directory for all that is set aside
  for (std::size_t at = 0; at < steps.size() && !facts_.closed; at += steps_taken_together) {
    auto work = [&disk = disk_, &blobs = blobs_, self = facts_.setup->self,
                 some = part_of(steps, at, steps_taken_together), now] {
      tree_drawer drawer(disk, blobs, self, now);
      auto trouble = drawer.carry_out(some);
      return std::pair(std::move(trouble), drawer.take_completed());
    };
    const auto done = co_await worker_.run(work_lane::bulk, std::move(work));
    tell(done.first);
    announce(done.second);
  }
}

void tree_keeper::announce(const std::vector<tree_step>& completed) const {
  const auto member = own_name(*facts_.setup);
  for (const auto& step : completed)
    tell_tree_change(config_.watchers, member, step.path,
                     step.what == tree_step::kind::link ? std::optional(msg::blob{step.content, step.size})
                                                        : std::nullopt);
}

/// Hashing the blobs does not cover the copies. A corrupt one loses its marker, so that it is replaced.
awaitable<void> tree_keeper::verify_copies(msg::view_ptr view, std::string path) {
  auto find = [&disk = disk_, &blobs = blobs_, view = std::move(view), path = std::move(path)] {
    auto present = tree_reader(disk, blobs, *view).read_all().present;
    std::erase_if(present,
                  [&path](const present_path& one) { return !one.copy_of || !one.path.starts_with(path); });
    return present;
  };
  const auto copies = co_await worker_.run(work_lane::bulk, std::move(find));
  for (const auto& copy : copies) {
    const bool right = co_await shows(copy.path, *copy.copy_of);
    auto unmark = [&disk = disk_, copy] {
      unmark_copy(disk, copy.path, copy.entry);
      return true;
    };
    if (!right && !facts_.closed)
      co_await worker_.run(work_lane::bulk, std::move(unmark));
  }
}

awaitable<std::set<std::string>> tree_keeper::draw_tree(msg::view_ptr view, bool verifying) {
  auto compare = [&disk = disk_, &blobs = blobs_, view = std::move(view), verifying, &worker = worker_,
                  root = config_.file_root] {
    auto out = std::make_shared<compared_tree>();
    out->trouble = unmounted_folder(worker, root);
    if (!out->trouble.empty())
      return out;
    worker.files_mounts.record(root + "/files");
    worker.isos_mounts.record(root + "/isos");
    const auto both = tree_reader(disk, blobs, *view).read_all();
    out->picture = plan_tree(both.wanted, both.present);
    out->edited = spare_edited(*view, both.present, out->picture);
    correct_modes(disk, both, verifying, *out);
    for (const auto& step : out->picture.steps) {
      if (verifying && step.what != tree_step::kind::remove_directory)
        out->wrong.insert(step.path);
    }
    for (const auto& here : both.present) {
      if (here.wrong_time && here.entry.readable)
        out->wrong.erase(here.path);
    }
    return out;
  };
  const auto compared = co_await worker_.run(work_lane::bulk, std::move(compare));
  const std::shared_ptr<const tree_picture> picture(compared, &compared->picture);
  adopter_.note_edited(compared->edited);
  facts_.status.strangers = picture->strangers.size();
  co_await carry_out(picture->steps);
  aside_again_ = {};
  if (!compared->trouble.empty())
    tell(compared->trouble);
  co_return compared->wrong;
}

awaitable<std::string> tree_keeper::verify(std::string path) {
  const auto view = facts_.view;
  if (!view || !draws_here())
    co_return std::string();
  undrawn_ = false;
  co_await verify_copies(view, path);
  auto wrong = co_await draw_tree(view, true);
  co_await copy_plugins(view);
  note_complete();
  while (path.ends_with('/'))
    path.pop_back();
  std::erase_if(wrong, [&path](const std::string& one) {
    return !path.empty() && one != path && !one.starts_with(path + '/');
  });
  if (wrong.empty())
    co_return std::string();
  co_return std::to_string(wrong.size()) + " path(s) in " + config_.file_root +
      " had the wrong content or mode, such as " + *wrong.begin() +
      (undrawn_ ? "; the repair failed, see files_not_shown in this member's log" : "; they are repaired");
}

awaitable<void> tree_keeper::copy_plugins(msg::view_ptr view) {
  if (config_.plugin_root.empty() || facts_.closed)
    co_return;
  auto work = [&blobs = blobs_, &mounts = worker_.plugin_mounts, root = config_.plugin_root,
               view = std::move(view)] { return copy_plugins_to(root, mounts, blobs, *view); };
  tell(co_await worker_.run(work_lane::bulk, std::move(work)));
}

awaitable<bool> tree_keeper::look() {
  co_await adopter_.check_originals();
  const auto now = runtime::clock::now();
  const auto setup = facts_.setup;
  if ((now >= touch_again_ || setup->self != marked_as_) && !setup->self.empty()) {
    touch_again_ = now + owner_mark_interval;
    auto touch = [&disk = disk_, self = setup->self, former = std::exchange(marked_as_, setup->self)] {
      if (!former.empty() && former != self)
        remove_mark(disk, former);
      return touch_mark(disk, self, msg::wall_ms() * 1'000'000);
    };
    const auto marks = co_await worker_.run(work_lane::urgent, std::move(touch));
    if (!marks) {
      tell(marks.failure().what);
      co_return false;
    }
    const auto others = owners_.at_work(*marks);
    auto& shared_with = facts_.status.shares_tree_with;
    shared_with = others.empty() ? std::string() : others.front();
    const auto member = std::ranges::find(setup->members, shared_with, &msg::file_member::raft_id);
    if (member != setup->members.end())
      shared_with = member->consensus_id;
  }
  const bool due = now >= aside_again_;
  if (due && aside_again_ != std::chrono::steady_clock::time_point{} && facts_.status.strangers > 0 &&
      draws_here())
    count_anew_ = true; // somebody may have deleted them
  // A count reads the whole folder. That somebody has deleted the folder is cheap to see, and is seen at once.
  bool deleted = false;
  if (!due && facts_.status.aside > 0) {
    auto is_gone = [&disk = disk_] { return !disk.look(std::string(aside_directory)); };
    deleted = co_await worker_.run(work_lane::urgent, std::move(is_gone));
  }
  if ((due || deleted) && draws_here()) {
    aside_again_ = now + aside_interval;
    auto count = [&disk = disk_] { return look_at_aside(disk, msg::wall_ms()); };
    facts_.status.aside = co_await worker_.run(work_lane::urgent, std::move(count));
    facts_.status.aside_directory = config_.file_root + "/" + std::string(aside_directory);
  }
  const bool counts = count_anew_ && now - counted_anew_ >= count_interval;
  if (counts) {
    count_anew_ = false;
    counted_anew_ = now;
  }
  co_return counts || (left_to_others_ && draws_here()) || (undrawn_ && now >= draw_again_);
}

awaitable<bool> tree_keeper::drawn(std::uint64_t index, std::chrono::steady_clock::time_point until) {
  while (drawn_.get() < index) {
    if (facts_.closed || runtime::clock::now() >= until)
      co_return false;
    co_await drawn_.changed(drawn_.version(), until);
  }
  co_return true;
}

awaitable<std::string> tree_keeper::adopt(std::string path) {
  const auto before = adopter_.taken();
  auto trouble = co_await adopter_.adopt(std::move(path));
  count_anew_ = count_anew_ || (adopter_.taken() != before && facts_.status.strangers > 0);
  co_return trouble;
}

bool tree_keeper::draws_here() const {
  return facts_.status.shares_tree_with.empty() || facts_.setup->alone || facts_.setup->active;
}

/// To the log, once as long as it stays the same. What failed is tried again by drawing everything.
void tree_keeper::tell(const std::string& trouble) {
  if (trouble.empty() || facts_.closed || std::exchange(undrawn_, true))
    return;
  draw_retry_ = std::clamp(2 * draw_retry_, std::chrono::seconds(1), longest_draw_retry);
  draw_again_ = runtime::clock::now() + draw_retry_;
  msg::log_line("files_not_shown").with("reason", trouble).raise();
}

/// After the whole tree was compared.
void tree_keeper::note_complete() {
  if (undrawn_)
    return;
  draw_retry_ = {};
  msg::resolve_error("files_not_shown");
}

} // namespace holdfast::transfer
