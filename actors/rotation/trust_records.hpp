// What the replicated store says of the cluster's trust, as the plan needs it, and the next list of roots as
// it is stored. Pure but for the new root's key, which comes from the system's random source; any thread.
#pragma once

#include "actors/rotation/rotation_plan.hpp"
#include "messages/rotation.hpp"
#include "store/cluster_records.hpp"

#include <functional>
#include <vector>

namespace holdfast::rotation {

/// Throws net::identity_error when a stored root cannot be read. Members are absent until marked.
[[nodiscard]] trust_picture read_picture(const msg::cluster_facts& facts);
/// The standbys that follow this log take new roots over from it, and never tell: each is waited for like a member that
/// does not.
void add_standbys(const msg::object_view& view, trust_picture& to);

/// `roots` after the step. Throws net::identity_error.
[[nodiscard]] std::vector<msg::trust_root> apply_step(const msg::cluster_facts& facts,
                                                      const planned_step& step,
                                                      const rotation_options& options, wall_time now);

/// For people. `picture` is that of `facts`.
[[nodiscard]] msg::trust_status describe(const msg::cluster_facts& facts, const trust_picture& picture);

} // namespace holdfast::rotation
