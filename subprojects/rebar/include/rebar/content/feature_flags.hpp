// Feature flags: words in the Meta of an object by which the agent on a machine chooses how to behave.
// Without them it falls back to the ways of its first releases: exit code 1 of a task reboots the machine,
// and a paused machine runs again as soon as its agent starts. Pure; any thread.
#pragma once

#include "store/object_view.hpp"
#include "store/transaction.hpp"
#include "util/json_value.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace holdfast::api {

/// Gives a task `sane-exit-codes` and a machine `change-stage-v2` unless its Meta names the older way
/// (`original-exit-codes`, `original-change-stage`). kind_rules::complete of both kinds.
void add_feature_flags(std::string_view prefix, json::value& object, json::allocator& memory);

/// How far a look at all stored objects has come.
struct flag_sweep {
  std::size_t kind = 0; ///< row of the table of flags
  std::string from;     ///< the key to go on at
  [[nodiscard]] bool done() const;
};

/// Looks at the next objects, a bounded number at a time, and moves the sweep on. Nothing when none of them
/// lacks its flag: releases up to 0.1.0 stored objects without. The objects are not judged again.
[[nodiscard]] std::optional<msg::transaction> plan_missing_flags(const msg::object_view& view,
                                                                 flag_sweep& sweep);

} // namespace holdfast::api
