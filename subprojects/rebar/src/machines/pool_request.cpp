#include "rebar/machines/pool_request.hpp"

#include "objects/error_body.hpp"
#include "util/values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace holdfast::api {
namespace {

struct pool_key {
  std::string_view name; ///< after pool/
  /// Null for a key whose reader checks its type.
  bool (*has_type)(const json::value&) = nullptr;
  std::string_view type{};
  bool selects = false; ///< without it, more machines would move
};

bool is_string_list(const json::value& v) {
  return v.IsArray() &&
         std::all_of(v.Begin(), v.End(), [](const json::value& one) { return one.IsString(); });
}

constexpr std::array pool_keys{
    pool_key{"add-parameters", [](const json::value& v) { return v.IsObject(); }, "a map"},
    pool_key{"add-profiles", is_string_list, "a list of strings"},
    pool_key{"all-machines", [](const json::value& v) { return v.IsBool(); }, "true or false"},
    pool_key{"count"},
    pool_key{"filter", is_string_list, "a list of strings", true},
    pool_key{"machine-list", is_string_list, "a list of strings", true},
    pool_key{"minimum"},
    pool_key{"remove-parameters", is_string_list, "a list of strings"},
    pool_key{"remove-profiles", is_string_list, "a list of strings"},
    pool_key{"wait-timeout"},
    pool_key{"workflow", [](const json::value& v) { return v.IsString(); }, "a string"}};

[[noreturn]] void refuse_unknown_pool_key(std::string_view name) {
  std::string known;
  for (const auto& key : pool_keys)
    known += fmt::format("{}pool/{}", known.empty() ? "" : ", ", key.name);
  throw api_error(
      undecodable("POST", fmt::format("unknown key {:.100}: use {}. Nothing was changed", name, known)));
}

/// Empty if the member takes effect.
std::string check_pool_key(std::string_view name, const json::value& content, bool moves_all) {
  constexpr std::string_view prefix = "pool/";
  const auto key = std::ranges::find_if(pool_keys, [name, prefix](const pool_key& one) {
    return name.starts_with(prefix) && name.substr(prefix.size()) == one.name;
  });
  if (content.IsNull())
    return {};
  if (key == pool_keys.end()) {
    // A client may add keys of its own, but these look like slips, and one that limits all machines must not be lost.
    const auto lower = util::to_lower(name);
    const auto is_in_name = [&lower](const pool_key& one) {
      return lower.find(one.name) != std::string::npos;
    };
    if (moves_all || lower.starts_with("pool") || std::ranges::any_of(pool_keys, is_in_name))
      refuse_unknown_pool_key(name);
    return fmt::format("the key {:.100} is unknown and has no effect", name);
  }
  if (key->has_type == nullptr || key->has_type(content) || (content == "" && !key->selects))
    return {};
  if (key->selects)
    throw api_error(undecodable("POST", fmt::format("{} must be {}", name, key->type)));
  return fmt::format("{} is not {}, so it may have no effect", name, key->type);
}

} // namespace

json::document read_pool_request(std::string_view body, std::vector<std::string>& warnings) {
  constexpr std::size_t most_warnings = 4;
  std::optional<std::string> repeated;
  auto request = json::parse(body.empty() ? "{}" : body, {}, nullptr, &repeated);
  if (!request || !request->IsObject())
    throw api_error(undecodable("POST", request ? "the body must be an object" : request.error()));
  warnings.clear();
  if (repeated)
    warnings.push_back(
        fmt::format("the key {:.100} appears twice, so only its last value is used", *repeated));
  if (!json::array_at(*request, "pool/machine-list").empty() &&
      !json::array_at(*request, "pool/filter").empty())
    warnings.emplace_back("pool/filter has no effect beside pool/machine-list");
  const bool moves_all = json::flag_at(*request, "pool/all-machines");
  for (const auto& [name, content] : request->GetObject())
    if (auto warning = check_pool_key(json::text(name), content, moves_all);
        !warning.empty() && warnings.size() < most_warnings)
      warnings.push_back(std::move(warning));
  return std::move(*request);
}

} // namespace holdfast::api
