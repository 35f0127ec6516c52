// The links between members, from their own lines and from what other members pass on. Pure.
#pragma once

#include "store/link_quality.hpp"
#include "tools/console/model.hpp"

namespace holdfast::cli::console {

/// The current report on the link, by `from` or else by a member that has its summary. Null: there is none.
[[nodiscard]] const line* link_between(const model& seen, const member& from, const member& to);
/// Releases before 0.6.0 report only whether a link is connected.
[[nodiscard]] msg::link_condition condition_of(const line* link);
/// A member that receives the messages of `one`, and that responds or is heard in turn. Null: there is none.
[[nodiscard]] const member* heard_by(const model& seen, const member& one);

} // namespace holdfast::cli::console
