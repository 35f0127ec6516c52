// The kernel, initrds and ISO of a bootenv for each architecture, and whether they can be served. Pure; any thread.
//
//   prefix      key                              object
//   _isos       .holdfast-unpacked/SHA256/PATH   the files of the ISO with that digest
//   _unpacked   SHA256                           {"Names":n} once all n names are there, or {"Error":"why not"}
//   _layouts    SHA256                           {"UpperCase":bool, "Links":{LINK/: TARGET/}}: other names of these files
//
// All can be made again from the ISO. Releases before 0.4.0 replicate them, and take the first for ordinary files.
#pragma once

#include "objects/kind_rules.hpp"
#include "objects/transaction_draft.hpp"
#include "store/file_path.hpp"
#include "store/file_records.hpp"

namespace holdfast::api {

using msg::layouts_prefix;
using msg::unpacked_prefix;

struct boot_image {
  std::string boot_env;
  std::string os;
  std::string arch;
  std::string root; ///< the path below which it is served, without a final slash
  std::string iso;  ///< may be empty, as may the next two
  std::string sha256;
  std::vector<std::string> files; ///< the kernel and initrds
};

/// Architectures with neither a kernel nor an ISO are left out. The bootenv's own fields stand for amd64.
[[nodiscard]] std::vector<boot_image> images_of(const json::value& env);
/// Where a file of the bootenv is served. Throws gotemplate::error if the path is too long.
[[nodiscard]] std::string image_path(const json::value& env, std::string_view arch, std::string_view file);
/// The uploaded file that can stand in for a kernel or initrd: one of `files`, unless the path begins with isos/.
[[nodiscard]] needed_file uploaded_file(std::string_view file);

/// The one for this image alone, which goes first: files/OS[/ARCH]/FILE.
[[nodiscard]] needed_file own_uploaded_file(const boot_image& image, std::string_view file);

inline constexpr std::string_view repositories_param = "package-repositories";
/// The `bootloc` of an installer's source among `repositories`: the URL of a directory with its kernel and initrds.
[[nodiscard]] std::string boot_location_in(const json::value& repositories, const boot_image& image);
/// Whether neither the image's ISO nor an upload has this file.
[[nodiscard]] bool lacks_boot_file(const transaction_draft& store, const boot_image& image,
                                   std::string_view file);
/// Judges the installers again if the draft changes the repositories that all machines inherit.
void follow_repositories(transaction_draft& draft);

enum class iso_state : std::uint8_t { absent, wrong_checksum, pending, failed, unpacked };

struct iso_status {
  iso_state state = iso_state::absent;
  msg::blob content{};
  std::string defect{}; ///< with wrong_checksum and failed; it follows the name of the ISO
};
[[nodiscard]] iso_status status_of_iso(const transaction_draft& store, const boot_image& image);

/// The key of the directory, with its final slash.
[[nodiscard]] std::string unpacked_directory_of(std::string_view sha256);
[[nodiscard]] std::optional<msg::file_record> find_unpacked(const transaction_draft& store,
                                                            const iso_status& iso, std::string_view path);
/// `path` begins and ends with a slash. A directory without files does not count, because it is not stored.
[[nodiscard]] bool has_unpacked_directory(const transaction_draft& store, const iso_status& iso,
                                          std::string_view path);

/// kind_rules::files. An ISO that is not unpacked yet counts as usable, because requests for it wait.
/// Requirement: API-22.
[[nodiscard]] std::vector<std::vector<needed_file>> boot_env_files(const json::value& env);
/// What is wrong with those of the bootenv's ISOs that exist.
[[nodiscard]] std::vector<std::string> defects_of_isos(const json::value& env,
                                                       const transaction_draft& store);

/// Whether a bootenv, stage or workflow that is not available lacks only what should have come out of an ISO.
[[nodiscard]] bool lacks_only_iso_contents(const transaction_draft& store, std::string_view kind,
                                           std::string_view name);

} // namespace holdfast::api
