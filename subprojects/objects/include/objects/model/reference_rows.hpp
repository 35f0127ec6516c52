// The stored index of references, which finds the objects that name another one without a scan. Every write of an object
// maintains its rows in the same transaction (objects/object_records.hpp). Pure; any thread.
#pragma once

#include "store/object_view.hpp"
#include "util/work_meter.hpp"

namespace holdfast::api {

/// Its keys are "target kind\ntarget key\nreferring kind\nreferring key".
inline constexpr std::string_view refs_prefix = "_refs";

/// The start of the rows of all objects that refer to this one.
[[nodiscard]] inline std::string ref_head(std::string_view target, std::string_view key) {
  return std::string(target) + '\n' + std::string(key) + '\n';
}

/// The sorted keys of the objects of `kind` that refer to this one. An object that refers to a name with a line break can
/// add a false entry, so callers check what they read.
[[nodiscard]] inline std::vector<std::string> referring_keys(const msg::object_view& view,
                                                             std::string_view target, std::string_view key,
                                                             std::string_view kind) {
  const auto head = ref_head(target, key) + std::string(kind) + '\n';
  std::vector<std::string> keys;
  view.scan(refs_prefix, head, [&](std::string_view row, const msg::object_ref&) {
    msg::work_meter::spend(8);
    if (row.starts_with(head))
      keys.emplace_back(row.substr(head.size()));
    return row.starts_with(head);
  });
  return keys;
}

} // namespace holdfast::api
