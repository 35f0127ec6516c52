#include "actors/transfer/unpack/archive_names.hpp"

#include "actors/transfer/unpack/archive_rules.hpp"
#include "store/file_path.hpp"

#include <utility>

#include <algorithm>
#include <stdexcept>

namespace holdfast::transfer {

void archive_names::add_file(std::string key, const msg::blob& content) {
  links_.erase(key);
  skipped_.erase(key);
  files_.insert_or_assign(std::move(key), content);
}

void archive_names::add_directory(std::string key) {
  links_.erase(key.substr(0, key.size() - 1));
  directories_.insert(std::move(key));
}

void archive_names::add_link(std::string key, std::string target) {
  files_.erase(key);
  skipped_.erase(key);
  links_.insert_or_assign(std::move(key), std::move(target));
}

void archive_names::add_hard_link(std::string key, std::string target) {
  if (const auto file = files_.find(target); file != files_.end())
    add_file(std::move(key), file->second);
  else if (key != target)
    add_link(std::move(key), std::move(target));
}

void archive_names::add_skipped(const std::string& key, std::string cause) {
  files_.erase(key);
  links_.erase(key);
  skipped_.insert_or_assign(key, std::move(cause));
}

/// The tree as `find -L` walks it. Throws std::length_error beyond the limits of an archive.
class archive_names::expansion {
public:
  explicit expansion(const archive_names& names) : names_(names) {}

  /// Copies everything below `from` to `to`. Both are directory keys.
  void copy_directory(const std::string& from, const std::string& to) {
    const auto renamed = [&](const std::string& key) { return counted(to + key.substr(from.size())); };
    const auto each_below = [&from](const auto& map, auto visit) {
      for (auto at = map.lower_bound(from); at != map.end() && at->first.starts_with(from); ++at)
        visit(at->first, at->second);
    };
    each_below(names_.files_,
               [&](const auto& key, const auto& content) { files.emplace(renamed(key), content); });
    for (auto at = names_.directories_.upper_bound(from);
         at != names_.directories_.end() && at->starts_with(from); ++at)
      directories.insert(renamed(*at));
    each_below(names_.links_, [&](const auto& key, const auto&) { copy_link(key, renamed(key)); });
  }

  std::map<std::string, msg::blob> files;
  std::set<std::string> directories;
  std::map<std::string, std::string> skipped;
  std::vector<std::pair<std::string, std::string>> parent_links;

private:
  static constexpr int most_hops = 40; // as in Linux
  static constexpr std::size_t most_parent_links = 256;
  static constexpr std::size_t most_lookups = 50 * most_archive_entries;

  std::string counted(std::string key) {
    name_bytes_ += key.size();
    if (++entries_ > most_archive_entries || name_bytes_ > most_archive_names)
      throw std::length_error("it has more than " + std::to_string(most_archive_entries) + " entries or " +
                              std::to_string(most_archive_names) + " bytes of names");
    if (!entry_key(key))
      throw std::length_error("a path is too long or too deep: " + key);
    return key;
  }

  /// An archive need not list its directories.
  [[nodiscard]] bool is_directory(const std::string& key) const {
    const auto has_entry = [&key](const auto& map) {
      const auto at = map.lower_bound(key);
      return at != map.end() && at->first.starts_with(key);
    };
    const auto listed = names_.directories_.lower_bound(key);
    return (listed != names_.directories_.end() && listed->starts_with(key)) || has_entry(names_.files_) ||
           has_entry(names_.links_);
  }

  /// The key of the file or directory at `path`, with no link left in it.
  std::optional<std::string> resolve(std::string_view path, int& hops) {
    std::string key;
    while (!path.empty()) {
      if (++lookups_ > most_lookups)
        throw std::length_error("too many links lead through other links");
      const auto name = path.substr(0, path.find('/'));
      path.remove_prefix(std::min(name.size() + 1, path.size()));
      if (key.empty() ? name == ".." : !key.ends_with('/'))
        return std::nullopt;
      if (name == "..")
        key.resize(key.rfind('/', key.size() - 2) + 1);
      if (name.empty() || name == "." || name == "..")
        continue;
      key += name;
      if (const auto link = names_.links_.find(key); link != names_.links_.end()) {
        const auto target = ++hops > most_hops ? std::nullopt : resolve(link->second, hops);
        if (!target)
          return std::nullopt;
        key = *target;
      } else if (!names_.files_.contains(key) && !is_directory(key += '/')) {
        return std::nullopt;
      }
    }
    return key;
  }

  void copy_link(const std::string& link, const std::string& to) {
    if (is_directory(link + '/'))
      throw std::length_error(link + " is both a link and a directory");
    int hops = 0;
    const auto target = resolve(link, hops);
    open_links_.push_back(link);
    if (!target) {
      skipped.emplace(to,
                      hops > most_hops ? "the link is a loop" : "the link's target is not in the archive");
    } else if (const auto file = names_.files_.find(*target); file != names_.files_.end()) {
      files.emplace(to, file->second);
    } else if (std::ranges::any_of(open_links_,
                                   [&](const auto& open) { return open.starts_with(*target); })) {
      skipped.emplace(to, "the link is a loop");
      if (parent_links.size() < most_parent_links)
        parent_links.emplace_back(to + '/', *target);
    } else {
      directories.insert(to + '/');
      copy_directory(*target, to + '/'); // the depth limit of a path bounds this recursion
    }
    open_links_.pop_back();
  }

  const archive_names& names_;
  std::vector<std::string> open_links_; ///< being expanded, outermost first
  std::size_t entries_ = 0;
  std::size_t name_bytes_ = 0;
  std::size_t lookups_ = 0;
};

msg::file_refusal archive_names::finish(std::vector<msg::unpacked_file>& out,
                                        std::vector<std::string>* warnings,
                                        std::vector<std::pair<std::string, std::string>>* parent_links) const {
  constexpr std::size_t most_warnings = 100;
  expansion tree(*this);
  tree.skipped = skipped_;
  try {
    tree.copy_directory("", "");
  } catch (const std::length_error& error) {
    return {msg::outcome::invalid,
            std::string("The links of the archive cannot be expanded: ") + error.what()};
  }
  if (parent_links)
    *parent_links = std::move(tree.parent_links);
  if (warnings) {
    for (auto at = tree.skipped.begin(); at != tree.skipped.end() && warnings->size() < most_warnings; ++at)
      warnings->push_back(at->first + " was left out: " + at->second);
    if (tree.skipped.size() > most_warnings)
      warnings->push_back(std::to_string(tree.skipped.size() - most_warnings) +
                          " more entries were left out");
  }
  const auto& files = tree.files;
  /// The directory that this key needs and that is a file.
  const auto blocked = [&files](const std::string& key) {
    for (auto above : msg::directories_above(key)) {
      above.pop_back();
      if (files.contains(above))
        return above;
    }
    return std::string();
  };
  for (const auto& [key, content] : files)
    out.push_back({key, content});
  for (const auto& key : tree.directories)
    out.push_back({key, {}});
  for (const auto& one : out) {
    // A directory must not be a file itself either, so it is asked for something inside.
    const auto file = blocked(one.path.ends_with('/') ? one.path + "x" : one.path);
    if (!file.empty())
      return {msg::outcome::invalid, "The archive has " + file + " as a file and as a directory"};
  }
  return {};
}

} // namespace holdfast::transfer
