#include "tools/client/folder_sync.hpp"

#include "store/file_path.hpp"
#include "tools/client/documents/printable.hpp"
#include "tools/client/documents/running_digest.hpp"
#include "tools/client/documents/source_file.hpp"
#include "tools/client/file_upload.hpp"
#include "tools/client/progress_bar.hpp"
#include "util/http_status.hpp"
#include "util/json_text.hpp"
#include "util/paths.hpp"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>

namespace holdfast::cli {

namespace {

namespace fs = std::filesystem;

/// Sizes by path below the source. Directories end in a slash, as in the server's lists.
using local_entries = std::map<std::string, std::uint64_t>;

/// "a/b/" for "/a/b", and "" for the top.
std::string as_remote_directory(std::string path) {
  path.erase(0, path.find_first_not_of('/'));
  path.erase(path.find_last_not_of('/') + 1);
  return path.empty() || path == "." ? "" : path + '/';
}

[[noreturn]] void refuse_source(const fs::path& path, const std::string& why) {
  throw failure{printable(path.string()) + " " + why + "; nothing was uploaded"};
}

void scan_folder(const fs::path& source, const std::string& below, std::set<fs::path> above,
                 local_entries& out) {
  if (!above.insert(fs::canonical(source / below)).second)
    refuse_source(source / below, "is a symbolic link to a folder that contains it");
  for (const auto& entry : fs::directory_iterator(source / below)) {
    const auto name = below + entry.path().filename().string();
    if (entry.is_directory()) {
      out[name + '/'] = 0;
      scan_folder(source, name + '/', above, out);
    } else if (entry.is_regular_file() && ::access(entry.path().c_str(), R_OK) == 0) {
      out[name] = entry.file_size();
    } else {
      refuse_source(entry.path(), "is not a readable file or folder");
    }
  }
}

local_entries read_source(const fs::path& source, const std::string& destination) {
  local_entries out;
  try {
    scan_folder(source, "", {}, out);
  } catch (const fs::filesystem_error& error) {
    refuse_source(error.path1(), "cannot be read: " + error.code().message());
  }
  for (const auto& [name, size] : out) {
    const auto defect = name.ends_with('/') ? msg::directory_defect(destination + name)
                                            : msg::path_defect(destination + name);
    if (!defect.empty())
      refuse_source(source / name, "cannot be stored under its name: " + defect);
  }
  return out;
}

std::set<std::string> list_remote(session& server, const std::string& prefix, const std::string& directory,
                                  bool recurse) {
  const document names = server.get(prefix, {{"path", '/' + directory}, {"all", recurse ? "true" : "false"}});
  if (!names.IsArray())
    throw failure{"the server did not list " + prefix + '/' + directory};
  std::set<std::string> out;
  for (const auto& name : names.GetArray()) {
    if (name.IsString())
      out.emplace(name.GetString());
  }
  return out;
}

bool has_same_content(session& server, const upload_order& file) {
  request what;
  what.method = "HEAD";
  what.path = file.path;
  const auto stored = digest_in(server.call_any(std::move(what)));
  if (stored.empty())
    return false;
  source_file in(file.file, {});
  running_digest digest;
  for (std::uint64_t done = 0; done < in.size().value_or(0); file.progress(done)) {
    const auto piece = in.read(done, std::size_t{256} << 10);
    digest.add(piece);
    done += piece.size();
  }
  in.confirm(digest.hex());
  return digest.hex() == stored;
}

class folder_uploader {
public:
  folder_uploader(session& server, const folder_upload& what)
      : server_(server), what_(what), destination_(as_remote_directory(what.destination.value_or(
                                          util::directory_path(what.source).filename().string()))),
        local_(read_source(what.source, destination_)),
        remote_(list_remote(server, what.prefix, destination_, true)),
        bar_(server.config().person.show, printable(what.source), std::nullopt) {}

  document run() {
    std::uint64_t total = 0;
    for (const auto& [name, size] : local_) {
      total += size;
      files_ += name.ends_with('/') ? 0 : 1;
      if (!what_.delete_extra && remote_.contains(other_kind(name)))
        refuse_source(fs::path(what_.source) / name,
                      "is a file on one side and a folder on the other: add --delete to replace it");
    }
    bar_.expect(total);
    try {
      send_all();
    } catch (const failure& error) {
      throw failure{std::string(error.what()) + "\n" + std::to_string(uploaded_ + unchanged_) + " of " +
                    std::to_string(files_) + " files are up to date; repeat the command to continue"};
    }
    return parse_json(msg::json_object()
                          .text("Path", '/' + destination_)
                          .number("Uploaded", uploaded_)
                          .number("Unchanged", unchanged_)
                          .number("Deleted", deleted_)
                          .take(),
                      "the summary");
  }

private:
  static std::string other_kind(const std::string& name) {
    return name.ends_with('/') ? name.substr(0, name.size() - 1) : name + '/';
  }

  void send_all() {
    if (local_.empty() && !destination_.empty())
      create_directory("");
    for (auto at = local_.begin(); at != local_.end();) {
      const auto& [name, size] = *at++;
      if (remote_.contains(other_kind(name)))
        remove(other_kind(name));
      if (!name.ends_with('/'))
        send_file(name, size);
      else if (!remote_.contains(name) && (at == local_.end() || !at->first.starts_with(name)))
        create_directory(name);
      remote_.erase(name);
    }
    require_same_entries();
    while (what_.delete_extra && !remote_.empty())
      remove(std::string(*remote_.begin()));
  }

  /// A folder that is still being filled must neither count as uploaded nor cause deletions.
  void require_same_entries() const {
    local_entries now;
    std::string changed;
    try {
      scan_folder(what_.source, "", {}, now);
    } catch (const std::runtime_error&) { // the first scan succeeded, so something has changed
      changed = what_.source;
    }
    const auto [before, after] = std::ranges::mismatch(local_, now);
    if (changed.empty() && (before != local_.end() || after != now.end())) {
      const bool is_new = before == local_.end() || (after != now.end() && after->first < before->first);
      changed = (fs::path(what_.source) / (is_new ? after : before)->first).string();
    }
    if (!changed.empty())
      throw failure{printable(changed) + " changed during the upload of its folder"};
  }

  void create_directory(const std::string& name) {
    static_cast<void>(
        server_.send("POST", what_.prefix + '/' + destination_ + name, "", {{"directory", "true"}}));
  }

  void send_file(const std::string& name, std::uint64_t size) {
    upload_order order;
    order.file = (fs::path(what_.source) / name).string();
    order.path = what_.prefix + '/' + destination_ + name;
    order.progress = [this](std::uint64_t bytes) {
      bar_.at(shown_bytes_ = std::max(shown_bytes_, done_bytes_ + bytes));
    };
    bar_.remark("file " + std::to_string(uploaded_ + unchanged_ + 1) + " of " + std::to_string(files_));
    const bool same = remote_.contains(name) && has_same_content(server_, order);
    if (!same)
      static_cast<void>(upload_file(server_, order));
    ++(same ? unchanged_ : uploaded_);
    done_bytes_ += size;
  }

  void remove(const std::string& name) {
    delete_recursively(server_, what_.prefix, destination_ + name);
    for (auto at = remote_.find(name);
         at != remote_.end() && (name.ends_with('/') ? at->starts_with(name) : *at == name);
         at = remote_.erase(at))
      deleted_ += at->ends_with('/') ? 0 : 1;
  }

  session& server_;
  const folder_upload& what_;
  std::string destination_;
  local_entries local_;
  std::set<std::string> remote_; ///< not handled yet
  progress_bar bar_;
  std::uint64_t files_ = 0;
  std::uint64_t uploaded_ = 0;
  std::uint64_t unchanged_ = 0;
  std::uint64_t deleted_ = 0;
  std::uint64_t done_bytes_ = 0;
  std::uint64_t shown_bytes_ = 0;
};

} // namespace

document upload_folder(session& server, const folder_upload& what) {
  return folder_uploader(server, what).run();
}

void delete_recursively(session& server, const std::string& prefix, const std::string& path) {
  const auto directory = as_remote_directory(path);
  if (directory.empty())
    throw failure{"name a folder below " + prefix + "; nothing was deleted"};
  request what;
  what.method = "DELETE";
  what.path = prefix + '/' + directory.substr(0, directory.size() - 1);
  what.parameters = {{"recursive", "true"}};
  const reply response = server.call_any(what);
  if (!http_status::is_error(response.status))
    return;
  // Too large for one transaction, or an earlier release that deletes only empty folders.
  if (response.status != http_status::content_too_large && response.status != http_status::not_found)
    throw error_answer{response};
  for (const auto& name : list_remote(server, prefix, directory, false))
    delete_recursively(server, prefix, directory + name);
  server.call(std::move(what));
}

} // namespace holdfast::cli
