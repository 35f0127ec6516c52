// Where holdfastd-unsafe plants its bug in the permission to stop a member, which the chaos tool must detect.
#pragma once

namespace holdfast::cluster {

/// Always true in holdfastd.
[[nodiscard]] bool heeds_obstacles();

} // namespace holdfast::cluster
