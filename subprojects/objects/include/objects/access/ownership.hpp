// An agent's token may reach only the objects that the agent owns. Its claims name any key, because the
// keys are not known beforehand. This check adds the rest. Pure: any thread.
#pragma once

#include "objects/access/identity.hpp"
#include "store/object_view.hpp"

#include <string_view>

namespace holdfast::api {

/// True when the token of one agent meets an object of another. `asker` may be null: nobody.
[[nodiscard]] bool is_foreign_object(const identity* asker, std::string_view agent);
/// Throws the AUTH error when the object is foreign.
void refuse_foreign_object(const identity* asker, std::string_view agent);
/// The same for a stored object.
void refuse_foreign_object(const identity* asker, const msg::object_record& owned);

/// Whether `asker` is the agent that this object describes.
[[nodiscard]] bool is_own_object(const identity* asker, std::string_view prefix, std::string_view key);

} // namespace holdfast::api
