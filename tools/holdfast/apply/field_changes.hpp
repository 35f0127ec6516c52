// What `holdfast apply` changes in one object. Pure.
#pragma once

#include "tools/client/documents/document.hpp"

#include <optional>
#include <vector>

namespace holdfast::cli {

struct field_change {
  std::string field;
  std::optional<std::string> key;           ///< in Params or Meta
  std::optional<std::string> before, after; ///< JSON; nothing: absent
  bool needs_sealing = false;
  bool secret = false; ///< the values must not be printed

  [[nodiscard]] std::string name() const { return key ? field + '.' + *key : field; }
  [[nodiscard]] bool is_removal() const { return key && before && !after; }
};
using field_changes = std::vector<field_change>;

[[nodiscard]] bool is_sealed_value(const value& v);

/// The maps that lose the keys that are not wanted.
enum class pruned_maps : std::uint8_t { none, params, all };

/// Params and Meta are compared key by key, and other fields as a whole.
[[nodiscard]] field_changes changes_between(const value& stored, const value& wanted, pruned_maps prune);

/// Takes out the changes that would undo the progress of a machine, which could install it again. Returns their fields.
std::vector<std::string> keep_machine_progress(field_changes& changes, const value& stored,
                                               const value& wanted);

/// Whether `now` replaces only values that `planned` does, so that it overwrites nobody's newer change.
[[nodiscard]] bool is_within_plan(const field_changes& now, const field_changes& planned);

/// The changes with the values that the server made of them in `result`, without those that it normalized away.
[[nodiscard]] field_changes effective_changes(field_changes changes, const value& result);

[[nodiscard]] document with_changes(const value& object, const field_changes& changes);

} // namespace holdfast::cli
