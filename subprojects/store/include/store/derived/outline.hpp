// Reads parts of a stored object without touching its other params, which are most of a machine's size.
//
// object_record::offsets() holds the start and the size of `Params`, then the start of each param, sorted by name.
// Offsets exist only in memory. Pure; any thread.
#pragma once

#include "store/object_record.hpp"
#include "util/json_members.hpp"

#include <functional>

namespace holdfast::msg {

/// Smaller objects are searched on each access.
inline constexpr std::size_t min_outlined_bytes = 1024;

/// A record with the offsets of its params. O(size); the functions below take as long for any other record.
/// Params that equal those of `previous` are only compared, which is much faster than reading them.
[[nodiscard]] object_ref outlined_record(std::string_view text, revision rev,
                                         const object_record* previous = nullptr);

/// Visits the top-level fields in stored order while the visitor returns true.
void each_field(const object_record& object, const std::function<bool(const json::raw_member&)>& visit);

/// The JSON text of a top-level field; empty if there is none.
[[nodiscard]] std::string_view field_text(const object_record& object, std::string_view name);

/// The JSON text of `Params`; empty if the object has no such map.
[[nodiscard]] std::string_view params_text(const object_record& object);

/// A cursor at the value of one param, in O(log params). `name` is escaped as in JSON.
[[nodiscard]] std::optional<json::member_cursor> find_param(const object_record& object,
                                                            std::string_view name);

/// Visits the escaped names in no particular order.
void each_param_name(const object_record& object, const std::function<void(std::string_view)>& visit);

} // namespace holdfast::msg
