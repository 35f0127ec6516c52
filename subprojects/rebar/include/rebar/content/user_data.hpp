// Tells whether a join would set aside anything that users have stored. Pure; reads only a few objects of each kind.
#pragma once

#include "store/object_view.hpp"

#include <string>

namespace holdfast::api {

/// Such as "files, machines"; empty if the store has only what a fresh node has. A changed password does not count.
[[nodiscard]] std::string kinds_with_user_data(const msg::object_view& view);

} // namespace holdfast::api
