#include "tools/client/documents/name_hint.hpp"

#include <fmt/format.h>

namespace holdfast::cli {

namespace {

/// The server's rules are in its table of kinds. Empty for a field that is no key.
std::string rule_for_key(std::string_view kind, std::string_view field) {
  if (field == "Uuid")
    return "it must be a UUID";
  if (field == "Addr")
    return "it must be an IPv4 address";
  if (field != "Name" && field != "ID" && field != "Id")
    return {};
  const bool digit_first = kind == "machines" || kind == "templates" || kind == "endpoints" ||
                           kind == "zones" || kind == "clusters" || kind == "resource_brokers";
  const auto* extra = kind == "users" ? " @" : kind == "params" ? " /" : kind == "endpoints" ? " :" : "";
  return fmt::format("it must start with a letter{}, have at least two characters, and contain only letters, "
                     "digits, spaces and - _ .{}",
                     digit_first ? " or digit" : "", extra);
}

} // namespace

std::string with_name_hint(std::string_view model, const std::string& message) {
  constexpr std::string_view mark = ": Invalid ";
  const std::string_view text = message;
  const auto at = text.find(mark);
  if (at == std::string_view::npos || !text.ends_with('`'))
    return message;
  const auto rest = text.substr(at + mark.size());
  const auto kind =
      model == "contents" ? text.substr(0, text.find(':')) : model; // a pack's messages begin with KIND:KEY
  const auto rule = rule_for_key(kind, rest.substr(0, rest.find(" `")));
  if (rule.empty())
    return message;
  return message + ": " + (text.ends_with(" ``") ? "it must not be empty" : rule);
}

} // namespace holdfast::cli
