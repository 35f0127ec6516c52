// A machine's token may reach only the jobs of that machine. Its claims name jobs of any key, because the
// keys are not known beforehand. This check adds the rest. Pure: any thread.
#pragma once

#include "actors/api/access/identity.hpp"
#include "store/object_view.hpp"

#include <string_view>

namespace holdfast::api {

/// True when the token of one machine meets the job of another. `asker` may be null: nobody.
[[nodiscard]] bool is_foreign_object(const identity* asker, std::string_view agent);
/// Throws the AUTH error when the job is foreign.
void refuse_foreign_object(const identity* asker, std::string_view agent);
/// The same for a job as it is stored.
void refuse_foreign_object(const identity* asker, const msg::object_record& owned);

} // namespace holdfast::api
