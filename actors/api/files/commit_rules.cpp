#include "actors/api/files/commit_rules.hpp"

#include "actors/serving/download_rules.hpp"
#include "objects/etag.hpp"
#include "objects/file_lists.hpp"
#include "objects/object_records.hpp"
#include "store/file_path.hpp"
#include "util/base64.hpp"
#include "util/json_text.hpp"
#include "util/work_meter.hpp"

#include <algorithm>
#include <set>

namespace holdfast::api {

namespace {

constexpr std::string_view commit_method = "POST";

[[noreturn]] void refuse_name(std::string_view prefix, std::string_view path, std::string text,
                              unsigned status, std::string_view method = commit_method) {
  throw api_error(
      {std::string(prefix), shown_key(prefix, path), std::string(method), {std::move(text)}, status});
}

bool is_directory(std::string_view path) {
  return path.empty() || path.ends_with('/');
}

/// Whether something stands below a directory, beside what is called `but`.
bool holds_more(const msg::object_view& view, std::string_view store, const std::string& directory,
                std::string_view but = {}) {
  bool found = false;
  view.scan(store, directory, [&](std::string_view key, const msg::object_ref&) {
    if (key == directory || (!but.empty() && key == but))
      return true;
    found = key.starts_with(directory);
    return false;
  });
  return found;
}

std::string directory_of(std::string_view path) {
  if (path.ends_with('/'))
    path.remove_suffix(1);
  const auto slash = path.rfind('/');
  return std::string(path.substr(0, slash == std::string_view::npos ? 0 : slash + 1));
}

/// The transaction of one commit in the making.
class naming {
public:
  naming(const msg::view_ptr& view, std::string_view prefix, msg::log_time now)
      : draft_(view), prefix_(prefix), store_(msg::store_prefix(prefix)), now_(now) {}

  void name(const std::string& path, const msg::blob& content, const deleted_file_times* deleted) {
    for (const auto& directory : msg::directories_above(path))
      make_directory(directory, path);
    if (is_directory(path)) {
      make_directory(path, path);
      return;
    }
    const auto same_directory = path + '/';
    if (draft_.exists(store_, same_directory) || holds_more(draft_.base(), store_, same_directory))
      refuse_name(prefix_, path, "A directory has that name", http_status::conflict);
    const auto before = find_file(draft_.base(), prefix_, path);
    if (before && before->content == content) {
      draft_.expect_unchanged(store_, path); // or the name that is moved here would be gone, and this one too
      return;
    }
    draft_.expect_unchanged(store_, same_directory);
    auto previous = before ? before->time : deleted != nullptr ? deleted->of(store_, path) : std::nullopt;
    if (before &&
        before->content.size > msg::largest_separate_copy) // another name may have raised its mtime just now
      previous->ms = std::max(previous->ms, now_.ms);
    draft_.put(
        store_, path,
        msg::to_json(msg::file_record{content, previous ? msg::next_file_time(*previous, now_) : now_}));
  }

  /// Takes the name away. Its directory stays, and is written again with its last entry gone: who adds a file to it or
  /// deletes it meanwhile must look again.
  void remove(const std::string& path) {
    draft_.remove(store_, path);
    const auto directory = directory_of(path);
    if (!directory.empty() && !holds_more(draft_.base(), store_, directory, path))
      draft_.put(store_, directory, "{}");
  }

  [[nodiscard]] transaction_draft& draft() { return draft_; }
  [[nodiscard]] std::string_view store() const { return store_; }

private:
  void make_directory(const std::string& directory, const std::string& for_path) {
    if (!made_.insert(directory).second)
      return;
    const auto as_file = directory.substr(0, directory.size() - 1);
    if (draft_.exists(store_, as_file)) {
      const auto end = for_path.ends_with('/') ? for_path.size() - 1 : for_path.size();
      const auto name = for_path.substr(directory_of(for_path).size(), end - directory_of(for_path).size());
      refuse_name(prefix_, for_path, "Failed to ensure final directory for " + name + " exists",
                  http_status::conflict);
    }
    draft_.expect_unchanged(store_, as_file);
    // An empty directory is written again, so that deleting it meanwhile fails.
    if (!draft_.exists(store_, directory) || !holds_more(draft_.base(), store_, directory))
      draft_.put(store_, directory, "{}");
    else
      draft_.expect_unchanged(store_, directory);
  }

  transaction_draft draft_;
  std::string_view prefix_;
  std::string_view store_;
  msg::log_time now_;
  std::set<std::string> made_; ///< directories that were looked after
};

void check_conditions(const file_commit& commit, const msg::object_view& view) {
  if (commit.if_match.empty() && commit.if_none_match.empty())
    return;
  const auto& path = commit.names.front().path;
  const auto there = find_file(view, commit.prefix, path);
  const auto tag = there ? file_etag(there->content.id) : std::string();
  const bool fits = commit.if_match.empty() || (there && etag_matches_strongly(commit.if_match, tag));
  const bool free = commit.if_none_match.empty() || !there || !etag_matches(commit.if_none_match, tag);
  if (!fits)
    refuse_name(commit.prefix, path, "If-Match failed: the file has changed",
                http_status::precondition_failed);
  if (!free)
    refuse_name(commit.prefix, path, "If-None-Match failed: the file exists",
                http_status::precondition_failed);
}

msg::blob content_of(const file_commit& commit, const named_content& one, naming& made) {
  if (commit.from.empty())
    return one.content;
  const auto source = find_file(made.draft().base(), commit.prefix, commit.from);
  if (!source)
    refuse_name(commit.prefix, commit.from, "Not a regular file", http_status::not_found);
  made.draft().expect_unchanged(made.store(), commit.from);
  return source->content;
}

std::string answer_text(std::string_view prefix, std::string_view path, std::uint64_t size) {
  if (msg::store_prefix(prefix) == msg::providers_prefix)
    return msg::json_object().text("path", path).number("size", size).take();
  // The existing client is told the path of a file with a slash in front, and that of an ISO without one.
  const auto shown = (prefix == "files" ? "/" : "") + std::string(path);
  return msg::json_object().text("Path", shown).number("Size", size).take();
}

} // namespace

write_plan plan_commit(const msg::view_ptr& view, const file_commit& commit, const msg::routing_view& members,
                       msg::log_time now, const deleted_file_times* deleted) {
  require_majority(commit, members);
  check_conditions(commit, *view);
  naming made(view, commit.prefix, now);
  std::uint64_t size = 0;
  for (const auto& one : commit.names) {
    constexpr std::uint64_t cost_of_a_name = 100;
    msg::work_meter::spend(cost_of_a_name);
    const auto content = content_of(commit, one, made);
    if (&one == &commit.names.front())
      size = content.size;
    made.name(one.path, content, deleted);
  }
  if (commit.move && commit.from != commit.names.front().path)
    made.remove(commit.from);
  settle_references(made.draft()); // bootenvs need files
  write_plan out;
  out.tx = made.draft().take();
  // Written without a look at what is there: every member then has the content again, also one that lost its file.
  if (commit.body)
    out.tx.mutations.push_back({std::string(msg::bodies_prefix), to_string(commit.names.front().content.id),
                                '"' + net::to_base64(*commit.body) + '"'});
  out.status = http_status::created;
  out.body = answer_text(commit.prefix, commit.names.front().path, size);
  return out;
}

void require_writable_name(std::string_view prefix, std::string_view path, std::string_view method) {
  if (msg::is_unpacked_name(msg::store_prefix(prefix), path))
    refuse_name(prefix, path, "The server keeps unpacked ISOs in this folder; change or delete the ISO instead",
                http_status::unprocessable_content, method);
}

write_plan plan_file_delete(const msg::view_ptr& view, std::string_view prefix, std::string_view path) {
  constexpr std::string_view method = "DELETE";
  naming made(view, prefix, {});
  const auto store = msg::store_prefix(prefix);
  const auto directory = std::string(path) + '/';
  if (find_file(*view, prefix, path))
    made.remove(std::string(path));
  else if (view->get(store, directory) && !holds_more(*view, store, directory))
    made.remove(directory);
  else
    refuse_name(prefix, path, "Unable to delete", http_status::not_found, method);
  settle_references(made.draft());
  write_plan out;
  out.tx = made.draft().take();
  out.status = http_status::no_content;
  return out;
}

write_plan plan_recursive_delete(const msg::view_ptr& view, std::string_view prefix, std::string_view path,
                                 const std::function<void(std::string_view)>& require) {
  constexpr std::size_t most_key_bytes = std::size_t{2} << 20;
  const auto store = msg::store_prefix(prefix);
  const auto directory = std::string(path) + '/';
  if (!holds_more(*view, store, directory))
    return plan_file_delete(view, prefix, path);
  transaction_draft draft(view);
  std::size_t names = 0;
  std::size_t key_bytes = 0;
  view->scan(store, directory, [&](std::string_view key, const msg::object_ref&) {
    if (!key.starts_with(directory))
      return false;
    msg::work_meter::spend(100);
    require(key.substr(0, key.size() - (key.ends_with('/') ? 1 : 0)));
    key_bytes += key.size();
    if (++names > most_committed_names || key_bytes > most_key_bytes)
      refuse_name(prefix, path,
                  "The directory has too many entries for one request, so nothing was deleted: use holdfast "
                  "files destroy --recursive",
                  http_status::content_too_large, "DELETE");
    draft.remove(store, std::string(key));
    return true;
  });
  settle_references(draft);
  write_plan out;
  out.tx = draft.take();
  out.status = http_status::no_content;
  return out;
}

} // namespace holdfast::api
