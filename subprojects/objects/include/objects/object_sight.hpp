// Decides which parts of a stored object a user may see. The `Secret` of users and machines needs the right
// `getSecure`. The answer to a change shows nothing that `get` would refuse. Pure: any thread.
#pragma once

#include "objects/kinds.hpp"

#include <string>
#include <string_view>

namespace holdfast::api {

class identity;

/// Whether the objects of this prefix have a `Secret`, which tokens depend on.
[[nodiscard]] bool has_secret(std::string_view prefix);
/// True when `who` (null: nobody) must not see the `Secret` of that object.
[[nodiscard]] bool hides_secret(const identity* who, std::string_view prefix, std::string_view key);
/// The same object with an empty `Secret`; text that is no object comes back as it is.
[[nodiscard]] std::string without_secret(std::string_view json);

/// The object as `who` may see it, once the right to get it is proven.
[[nodiscard]] std::string shown_to(const identity* who, std::string_view prefix, std::string_view key,
                                   std::string json);
/// The object as the answer to a change of it. A user without the right to get it sees its key alone.
[[nodiscard]] std::string shown_after_change(const identity* who, const kind& desc, std::string_view key,
                                             std::string json);
/// A part of an object as the answer to a change of that part: `null` without the right to get the object.
[[nodiscard]] std::string part_after_change(const identity* who, const kind& desc, std::string_view key,
                                            std::string json);

} // namespace holdfast::api
