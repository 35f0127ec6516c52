// The TFTP root of a service with `loaders`. dnsmasq has only one root, so this is a directory of symbolic links to the iPXE
// loaders and to the replicated files.
#pragma once

#include "tools/runner/fence.hpp"

#include <filesystem>
#include <set>

namespace holdfast::cli {

/// Replaces `root`. The links need no targets yet, so the loaders can be installed while dnsmasq runs.
void create_tftp_root(const std::filesystem::path& root, const std::filesystem::path& loaders,
                      const std::filesystem::path& file_root);

struct loader_problems {
  std::set<std::string> missing;    ///< names, as in ipxe_loaders
  std::set<std::string> unreadable; ///< judged by the file modes
};

[[nodiscard]] loader_problems check_loaders(const std::filesystem::path& loaders,
                                            const service_account& account);

} // namespace holdfast::cli
