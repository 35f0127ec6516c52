// Finds what would keep machines from booting, before they try. Pure; any thread; metered.
#pragma once

#include "store/object_view.hpp"

#include <vector>

namespace holdfast::api {

struct boot_problem {
  std::string what;
  std::string remedy;
};

/// At most a screenful of each kind.
[[nodiscard]] std::vector<boot_problem> boot_problems(const msg::view_ptr& view);

} // namespace holdfast::api
