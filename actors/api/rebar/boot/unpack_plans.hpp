// Decides which ISOs to unpack and which unpacked files to remove, and plans those writes. Pure; any thread.
#pragma once

#include "actors/api/files/commit_rules.hpp"
#include "messages/files.hpp"

#include <map>
#include <set>

namespace holdfast::api {

struct wanted_iso {
  msg::blob content;
  std::set<std::string> names{};
  bool failed = false; ///< an earlier attempt has stored its error
};

struct unpack_survey {
  std::map<std::string, wanted_iso> incomplete; ///< by digest
  std::set<std::string> unneeded;               ///< digests
};
/// `damaged`: the digests of ISOs of which an unpacked file is lost.
[[nodiscard]] unpack_survey survey_isos(const msg::view_ptr& view, const std::set<std::string>& damaged = {});

/// The next transaction that removes what was unpacked from that digest. It has no mutations once all is gone.
[[nodiscard]] msg::transaction plan_unpacked_removal(const msg::view_ptr& view, const std::string& digest);

/// Leaves out the files whose paths would be too long.
[[nodiscard]] std::vector<file_commit> commits_of_iso(const msg::blob& iso, const msg::unpacked& content);

/// Stores the outcome, with the new availability of the bootenvs. `error` is empty once `commits` are applied.
/// Throws std::runtime_error if a name of theirs is missing.
[[nodiscard]] msg::transaction plan_unpack_outcome(const msg::view_ptr& view, const msg::blob& iso,
                                                   const msg::unpacked& content,
                                                   const std::vector<file_commit>& commits,
                                                   std::string_view error);

} // namespace holdfast::api
