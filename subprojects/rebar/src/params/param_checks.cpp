#include "rebar/params/param_checks.hpp"

#include "objects/text/stored_json.hpp"
#include "rebar/params/param_schema.hpp"
#include "util/work_meter.hpp"

namespace holdfast::api {

std::vector<std::string> changed_param_violations(const json::value* before, const json::value* after,
                                                  const transaction_draft& draft, bool allow_null) {
  std::vector<std::string> out;
  if (!after || !after->IsObject())
    return out;
  for (const auto& [key, v] : after->GetObject()) {
    const auto name = json::text(key);
    msg::work_meter::spend(8);
    if ((allow_null && v.IsNull()) || !draft.exists("params", name))
      continue;
    if (const auto* was = before ? json::member(*before, name) : nullptr; was && json::equal(*was, v))
      continue;
    if (auto text = param_violation(name, v, draft); !text.empty())
      out.push_back(std::move(text));
  }
  return out;
}

std::string param_violation(std::string_view name, const json::value& v, const transaction_draft& draft) {
  const auto param = json::parse_stored(draft.get("params", name));
  // A secure value is sealed, and no error may show it: check_secure_values() judges it.
  const auto* schema = param && !json::flag_at(*param, "Secure") ? json::member(*param, "Schema") : nullptr;
  const auto why = schema ? schema_violation(*schema, v) : std::nullopt;
  if (!why)
    return {};
  auto shown = json::compact(v);
  if (shown.find("PRIVATE KEY") != std::string::npos) // easily given in place of the public one
    shown = "(a private key, not shown)";
  return "Key '" + std::string(name) + "': invalid val '" + shown + "': : " + *why;
}

} // namespace holdfast::api
