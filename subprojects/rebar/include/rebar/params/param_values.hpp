// The params and meta of one object as documents of their own (contract §3.8). Pure: any thread.
#pragma once

#include "objects/kinds.hpp"
#include "objects/write_plans.hpp"
#include "rebar/params/param_sources.hpp"
#include "util/json_value.hpp"

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::api {

/// How a params request reads.
struct param_query {
  bool aggregate = false; ///< merge profiles, stage, global and defaults beneath
  bool compose = false;   ///< merge maps and append lists on the way
  bool decode = false;    ///< open sealed values; the caller has checked `getSecure` for the object itself
  bool only = false;      ///< keep just `names`
  std::vector<std::string> names;
};

/// Withheld params by name, each with the object that holds the value and that the asker may not get.
using withheld_params = std::map<std::string, object_name, std::less<>>;

struct merged_params {
  json::document values{rapidjson::kObjectType};
  withheld_params withheld;
  withheld_params left_sealed; ///< for want of `getSecure` for the object that holds them
};

/// The params of a stored object that the asker may get. Aggregation order, first one wins: the object, its
/// profiles in order (each with its own profiles), its stage's params and profiles, the profile global, the
/// params' defaults. What the asker may not get of these is withheld.
[[nodiscard]] merged_params params_of(const msg::object_view& view, const kind& desc,
                                      const json::value& object, const param_query& query,
                                      const identity* asker);

/// Appends lists and merges maps; otherwise `upper` wins. Both live in `memory`, and `lower` is consumed.
void compose_param(json::value& upper, json::value& lower, json::allocator& memory);

enum class param_change { replace_all, patch_all, set_one, remove_one };

/// A change of the params as a write of the object; the answer is what the contract wants for it.
/// `request.key` names the object, `param` the key for set_one and remove_one.
[[nodiscard]] write_plan plan_params(const msg::view_ptr& view, const write_request& request,
                                     param_change what, std::string_view param);

/// PATCH meta/<prefix>/<id>: a JSON patch on the Meta map; the answer is the map.
[[nodiscard]] write_plan plan_meta(const msg::view_ptr& view, const write_request& request);

} // namespace holdfast::api
