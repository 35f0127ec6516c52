#include "rebar/content/pack_versions.hpp"

#include "objects/text/text_trim.hpp"
#include "util/work_meter.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <compare>
#include <cstdint>

namespace holdfast::api {
namespace {

struct version_numbers {
  std::array<std::uint64_t, 3> parts{};
  std::size_t fixed = 3; ///< how many stand before an `x`
};

std::optional<version_numbers> read_version(std::string_view text) {
  if (text.starts_with('v') || text.starts_with('V'))
    text.remove_prefix(1);
  text = text.substr(0, text.find_first_of("-+"));
  version_numbers out;
  for (std::size_t at = 0; at < out.parts.size(); ++at) {
    const auto part = text.substr(0, text.find('.'));
    const auto* end = part.data() + part.size();
    if (part == "x" || part == "X" || part == "*") {
      out.fixed = std::min(out.fixed, at);
    } else if (const auto read = std::from_chars(part.data(), end, out.parts[at]);
               read.ec != std::errc() || read.ptr != end) {
      return std::nullopt;
    }
    if (part.size() == text.size())
      return out;
    text.remove_prefix(part.size() + 1);
  }
  return std::nullopt;
}

std::optional<version_numbers> read_own_version(std::string_view text) {
  const auto out = text.empty() || text == "Unspecified" ? version_numbers() : read_version(text);
  return out && out->fixed == out->parts.size() ? out : std::nullopt;
}

std::optional<bool> meets_condition(const version_numbers& have, std::string_view op, std::string_view text) {
  const auto wanted = read_version(text);
  if (!wanted)
    return std::nullopt;
  const auto* own = have.parts.data();
  const auto* other = wanted->parts.data();
  const auto order =
      std::lexicographical_compare_three_way(own, own + wanted->fixed, other, other + wanted->fixed);
  if (op.empty() || op == "=" || op == "==")
    return std::is_eq(order);
  if (op == "!=" || op == "!")
    return std::is_neq(order);
  if (op == "<" || op == "<=")
    return op == "<" ? std::is_lt(order) : std::is_lteq(order);
  if (op == ">" || op == ">=")
    return op == ">" ? std::is_gt(order) : std::is_gteq(order);
  return std::nullopt;
}

std::optional<bool> meets_conditions(const version_numbers& have, std::string_view conditions) {
  bool all = true;
  while (!conditions.empty()) {
    msg::work_meter::spend(8);
    const auto op = conditions.substr(0, conditions.find_first_not_of("<>=!"));
    conditions = trimmed(conditions.substr(op.size()), " ");
    const auto text = conditions.substr(0, conditions.find(' '));
    conditions = trimmed(conditions.substr(text.size()), " ");
    const auto met = meets_condition(have, op, text);
    if (!met)
      return std::nullopt;
    all = all && *met;
  }
  return all;
}

} // namespace

bool is_pack_version(std::string_view text) {
  return read_own_version(text).has_value();
}

std::optional<bool> version_meets(std::string_view version, std::string_view range) {
  const auto have = read_own_version(version);
  const auto alternatives = parts_of(range, '|');
  bool any = alternatives.empty();
  for (const auto conditions : alternatives) {
    const auto met = meets_conditions(have.value_or(version_numbers()), conditions);
    if (!met)
      return std::nullopt;
    any = any || (have && *met);
  }
  return any;
}

} // namespace holdfast::api
