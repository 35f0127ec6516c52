// Finds the programs, packs and images that loaded content needs and the cluster lacks. Pure; any thread; metered.
#pragma once

#include "rebar/machines/boot_progress.hpp"

namespace holdfast::api {

/// Each is named once, with the first object that needs it. The text of templates is searched, not rendered.
[[nodiscard]] std::vector<provisioning_finding> missing_content(const msg::object_view& view,
                                                                bool serves_boot_files);

} // namespace holdfast::api
