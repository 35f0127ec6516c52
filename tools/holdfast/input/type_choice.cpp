#include "tools/holdfast/input/type_choice.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <span>

namespace holdfast::cli {

document reread_yaml(const input_text& input, yaml_scalars scalars) {
  return read_yaml(input.text, input.source, scalars, [](const std::string&) {});
}

void type_choice::apply(value& typed, const value& as_json, const std::string& place) {
  if (!typed.IsObject()) {
    if (choose(typed, as_json))
      places_.push_back(place.empty() ? "the list" : place);
    return;
  }
  auto other = as_json.MemberBegin();
  for (auto& member : typed.GetObject())
    if (choose(member.value, (other++)->value))
      places_.push_back((place.empty() ? "" : place + ".") + string_of(member.name));
}

bool type_choice::choose(value& typed, const value& as_json) {
  bool differs = false;
  if (typed.IsObject()) {
    auto other = as_json.MemberBegin();
    for (auto& member : typed.GetObject())
      differs = choose(member.value, (other++)->value) || differs;
  } else if (typed.IsArray()) {
    for (rapidjson::SizeType at = 0; at < typed.Size(); ++at)
      differs = choose(typed[at], as_json[at]) || differs;
  } else if (!typed.IsNull() && typed != as_json) {
    differs = true;
    if (input_.types == value_types::json)
      typed.CopyFrom(as_json, alloc_);
  }
  return differs;
}

void type_choice::report(const warning_sink& warn) const {
  constexpr std::size_t most_named = 8;
  if (places_.empty() || input_.types != value_types::unset || !warn)
    return;
  const auto named = std::span(places_).first(std::min(places_.size(), most_named));
  warn(fmt::format("{}: unquoted values in {}{} get the types of YAML, which differ from those of release "
                   "0.2.0. Quote strings, or give --as-yaml to confirm or --as-json for the types of 0.2.0",
                   input_.source, fmt::join(named, ", "),
                   named.size() < places_.size() ? fmt::format(" and {} more", places_.size() - most_named)
                                                 : ""));
}

} // namespace holdfast::cli
