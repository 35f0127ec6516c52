#include "tools/runner/config/config_directories.hpp"

#include "crypto/digest.hpp"
#include "nodefiles/state_file.hpp"
#include "store/key_records.hpp"
#include "util/json_fields.hpp"
#include "util/text_input.hpp"

#include <fmt/format.h>

namespace holdfast::cli {

namespace {

constexpr std::chrono::seconds validation_limit{30};
constexpr const char* history_file = "versions.json";

void sync_config_directory(const std::filesystem::path& path) {
  if (const auto error = cluster::sync_state_directory(cluster::real_files(), path); !error.empty())
    throw failure{error};
}

} // namespace

void config_directories::take_over() const {
  // Files belong to the user, because a group such as nogroup is shared.
  for (const auto& entry : std::filesystem::recursive_directory_iterator(root_)) {
    if (entry.is_regular_file() && entry.path().parent_path() != root_ &&
        ::lchown(entry.path().c_str(), service_.account.uid, ::getegid()) != 0)
      throw std::system_error(errno, std::generic_category(),
                              "cannot change the owner of " + entry.path().string());
  }
}

std::string config_directories::name_of(const config_set& set) {
  net::running_sha256 digest;
  for (const auto& [path, content] : set.files) {
    digest.add(fmt::format("{}\n{}\n", path, content.size()));
    digest.add(content);
  }
  return "config-" + net::sha256_hex(digest.digest()).substr(0, 32);
}

void config_directories::stage(const config_set& set) const {
  // The validator may print this path, so it must not contain the digest of a secret.
  const auto staging = root_ / "config-new";
  std::filesystem::remove_all(staging);
  std::set<std::filesystem::path> directories{staging};
  for (const auto& [path, content] : set.files) {
    if (!msg::key_name_defect(path).empty())
      throw failure{"invalid file name " + path};
    for (auto parent = std::filesystem::path(path).parent_path(); !parent.empty();
         parent = parent.parent_path()) {
      if (set.files.contains(parent))
        throw failure{parent.string() + " is both a file and a directory"};
      directories.insert(staging / parent);
    }
    std::filesystem::create_directories((staging / path).parent_path());
    write_new_file(staging / path, content, service_.account.uid, 0400);
  }
  std::ranges::for_each(directories, sync_config_directory);
  if (const auto& validate = service_.definition.validate; !validate.empty()) {
    if (const auto output = run_helper(service_.command(validate, staging), validation_limit);
        !output.empty())
      throw failure{redact_secrets(output, set.secrets)};
  }
  if (const auto target = root_ / name_of(set); !std::filesystem::exists(target))
    std::filesystem::rename(staging, target);
  sync_config_directory(root_);
}

config_set config_directories::read(const std::string& directory) const {
  config_set out;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(root_ / directory)) {
    if (entry.is_regular_file())
      out.files[entry.path().lexically_relative(root_ / directory)] =
          util::read_file(entry.path(), std::size_t{8} << 20);
  }
  if (name_of(out) != directory)
    throw failure{"the delivered files were altered on this host"};
  return out;
}

void config_directories::remove_all_but(const std::set<std::string>& kept) const {
  const auto in_use = linked();
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(root_, ignored)) {
    if (const std::string name = entry.path().filename();
        name.starts_with("config-") && !kept.contains(name) && name != in_use)
      std::filesystem::remove_all(entry.path(), ignored);
  }
}

std::string config_directories::linked(const char* link) const {
  std::error_code missing;
  return std::filesystem::exists(root_ / link, missing) ? std::filesystem::read_symlink(root_ / link, missing)
                                                        : "";
}

void config_directories::link_to(const std::string& directory) const {
  std::filesystem::remove(root_ / "link");
  std::filesystem::create_directory_symlink(directory, root_ / "link");
  std::filesystem::rename(root_ / "link", root_ / "config");
  sync_config_directory(root_);
}

stored_history config_directories::load_history() const {
  cluster::io_error ignored;
  const auto saved =
      cluster::read_state_file(cluster::real_files(), root_ / history_file, std::size_t{1} << 20, ignored);
  auto out = json::decode<stored_history>(saved.value_or("")).value_or(stored_history());
  const auto is_missing = [this](const config_version& one) {
    return !one.directory.starts_with("config-") || !std::filesystem::is_directory(root_ / one.directory);
  };
  std::erase_if(out.good, is_missing);
  if (out.newest && is_missing(*out.newest))
    out.newest.reset();
  if (const auto current = linked(); !saved && !current.empty()) {
    const auto previous = linked("previous");
    out.newest = version_of_unknown_origin(current);
    out.good = {version_of_unknown_origin(previous.empty() ? current : previous)};
  }
  return out;
}

void config_directories::save_history(const stored_history& history) const {
  if (const auto error =
          cluster::write_atomically(cluster::real_files(), root_, history_file, json::encode(history));
      !error.empty())
    throw failure{error};
  std::filesystem::remove(root_ / "previous");
}

} // namespace holdfast::cli
