#include "objects/kinds.hpp"

#include "objects/model/model.hpp"

#include <algorithm>

namespace holdfast::api {

const index_desc* kind::index(std::string_view index_name) const {
  const auto found =
      std::find_if(indexes.begin(), indexes.end(), [&](const index_desc& i) { return i.name == index_name; });
  return found == indexes.end() ? nullptr : &*found;
}

const std::vector<kind>& all_kinds() {
  return installed_model().kinds;
}

const kind* find_kind(std::string_view name) {
  const auto& table = all_kinds();
  const auto found = std::lower_bound(table.begin(), table.end(), name,
                                      [](const kind& d, std::string_view n) { return d.name < n; });
  return found != table.end() && found->name == name ? &*found : nullptr;
}

std::vector<std::string_view> listed_kinds() {
  std::vector<std::string_view> names;
  for (const auto& desc : all_kinds())
    if (desc.listed)
      names.push_back(desc.name);
  return names;
}

} // namespace holdfast::api
