#include "actors/api/system/open_routes.hpp"

#include <algorithm>
#include <span>
#include <stdexcept>

namespace holdfast::api {

void refuse_unlisted(const router& routes) {
  const auto listed = [](std::span<const route_name> list, const route& one) {
    return std::any_of(list.begin(), list.end(), [&](const route_name& known) {
      return known.method == one.method && known.pattern == one.pattern;
    });
  };
  for (const auto* one : routes.table()) {
    const auto rule = one->who.what();
    if ((rule == admit::rule::anybody && !listed(open_routes, *one)) ||
        (rule == admit::rule::every_account && !listed(account_routes, *one)))
      throw std::logic_error("the route " + one->pattern +
                             " requires no permission and is not in open_routes.hpp");
  }
}

} // namespace holdfast::api
