#include "objects/access/claims.hpp"

#include "util/work_meter.hpp"

#include <algorithm>

namespace holdfast::api {

namespace {

std::vector<std::string> split(std::string_view text) {
  std::vector<std::string> out;
  while (!text.empty()) {
    const auto comma = text.find(',');
    auto part = text.substr(0, comma);
    while (part.starts_with(' '))
      part.remove_prefix(1);
    while (part.ends_with(' '))
      part.remove_suffix(1);
    if (!part.empty())
      out.emplace_back(part);
    text.remove_prefix(comma == std::string_view::npos ? text.size() : comma + 1);
  }
  return out;
}

bool action_contains(std::string_view have, std::string_view want) {
  if (have == "*" || have == want)
    return true;
  if (have == "action")
    return want.starts_with("action:");
  if (have == "update")
    return want.starts_with("update:/");
  // update:/a contains update:/a/b, but not update:/ab.
  return have.starts_with("update:/") && want.size() > have.size() && want.starts_with(have) &&
         want[have.size()] == '/';
}

bool part_contains(const std::vector<std::string>& have, std::string_view want) {
  return std::any_of(have.begin(), have.end(),
                     [&](const std::string& one) { return one == "*" || one == want; });
}

/// For keys, `app/*` also covers every name that begins with `app/`, narrower patterns included. For etcd, `app*` does the same.
bool specific_contains(const claim& have, std::string_view scope, std::string_view want) {
  if (part_contains(have.specifics, want))
    return true;
  // An etcd prefix may end anywhere, so the star of a wanted pattern must not match a star in it.
  const std::string_view ending = scope == "etcd" ? "*" : "/*";
  if (want.ends_with('*'))
    want.remove_suffix(1);
  return (scope == "kv" || scope == "etcd") &&
         std::ranges::any_of(have.specifics, [&](std::string_view one) {
           return one.ends_with(ending) && want.starts_with(one.substr(0, one.size() - 1));
         });
}

} // namespace

claim make_claim(std::string_view scope, std::string_view action, std::string_view specific) {
  claim out{split(scope), split(action), split(specific)};
  if (out.specifics.empty())
    out.specifics.emplace_back("*");
  return out;
}

bool contains(const claim& have, std::string_view scope, std::string_view action, std::string_view specific) {
  return part_contains(have.scopes, scope) &&
         specific_contains(have, scope, specific.empty() ? "*" : specific) &&
         std::any_of(have.actions.begin(), have.actions.end(),
                     [&](const std::string& one) { return action_contains(one, action); });
}

bool contains(const std::vector<claim>& have, std::string_view scope, std::string_view action,
              std::string_view specific) {
  return std::any_of(have.begin(), have.end(), [&](const claim& one) {
    msg::work_meter::spend(1 + one.specifics.size() / 4);
    return contains(one, scope, action, specific);
  });
}

bool contains_part(const claim& have, std::string_view scope, std::string_view action,
                   std::string_view specific) {
  const auto some_of = [&](const std::string& one) {
    return action_contains(one, action) ||
           (one.starts_with(action) && one.size() > action.size() && one[action.size()] == ':');
  };
  return part_contains(have.scopes, scope) &&
         (specific.empty() ? !have.specifics.empty() : specific_contains(have, scope, specific)) &&
         std::any_of(have.actions.begin(), have.actions.end(), some_of);
}

bool contains_all(const std::vector<claim>& have, const std::vector<claim>& want) {
  for (const auto& one : want) {
    for (const auto& scope : one.scopes) {
      for (const auto& action : one.actions) {
        for (const auto& specific : one.specifics) {
          if (!contains(have, scope, action, specific))
            return false;
        }
      }
    }
  }
  return true;
}

std::vector<claim> all_claims() {
  return {make_claim("*", "*", "*")};
}

} // namespace holdfast::api
