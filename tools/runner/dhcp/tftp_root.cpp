#include "tools/runner/dhcp/tftp_root.hpp"

#include "tools/runner/dhcp/boot_files.hpp"

#include <sys/stat.h>

#include <algorithm>

namespace holdfast::cli {

namespace {

/// `permission` is S_IROTH or S_IXOTH.
bool mode_allows(const std::filesystem::path& path, const service_account& account, mode_t permission) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0)
    return false;
  if (status.st_uid == account.uid)
    permission <<= 6U;
  else if (status.st_gid == account.gid || std::ranges::count(account.groups, status.st_gid) > 0)
    permission <<= 3U;
  return (status.st_mode & permission) != 0;
}

bool is_readable_by(const std::filesystem::path& file, const service_account& account) {
  for (auto path = file; path.has_relative_path(); path = path.parent_path()) {
    if (!mode_allows(path, account, path == file ? S_IROTH : S_IXOTH))
      return false;
  }
  return true;
}

} // namespace

void create_tftp_root(const std::filesystem::path& root, const std::filesystem::path& loaders,
                      const std::filesystem::path& file_root) {
  std::filesystem::remove_all(root);
  std::filesystem::create_directory(root);
  for (const auto name : ipxe_loaders)
    std::filesystem::create_symlink(loaders / name, root / name);
  for (const auto* name : {"files", "isos"})
    std::filesystem::create_directory_symlink(file_root / name, root / name);
}

loader_problems check_loaders(const std::filesystem::path& loaders, const service_account& account) {
  loader_problems out;
  for (const auto name : ipxe_loaders) {
    std::error_code error;
    const auto target = std::filesystem::canonical(loaders / name, error); // Debian's ipxe.efi is in /boot
    if (error || !std::filesystem::is_regular_file(target, error))
      out.missing.emplace(name);
    else if (!is_readable_by(loaders / name, account) || !is_readable_by(target, account))
      out.unreadable.emplace(name);
  }
  return out;
}

} // namespace holdfast::cli
