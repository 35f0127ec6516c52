#include "store/standby_records.hpp"

#include "util/json_fields.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

namespace holdfast::msg {

namespace {

constexpr std::array<std::string_view, 4> purpose_words{"", "standby", "observer", "backup"};
constexpr std::array<std::string_view, 6> role_words{"waiting", "passive", "promoting",
                                                     "active",  "yielded", "diverged"};

void begun_fields(auto& map, auto& begun) {
  map("Epoch", begun.which.number, "Node", begun.which.node, "Index", begun.index);
}

auto fence_json(auto& r) {
  return json::object([&r](auto& map) {
    const auto each = [](auto& inner, auto& begun) { begun_fields(inner, begun); };
    begun_fields(map, r.now);
    map("Time", r.time_ms, "Forced", r.forced, "Before", json::required(json::objects(r.before, each)));
  });
}

auto standby_json(auto& r) {
  return json::object([&r](auto& map) {
    map("Name", r.name, "ApiUrl", r.api_url, "PublicKey", r.public_key);
    map("Purpose", json::required(json::enum_name(r.purpose, purpose_words)));
  });
}

auto role_json(auto& r) {
  return json::object([&r](auto& map) {
    map("Role", json::required(json::enum_name(r.role, role_words)));
    map("Epoch", r.own.number, "Node", r.own.node, "Complete", r.complete);
    map("SeenEpoch", r.seen.number, "SeenNode", r.seen.node, "Forced", r.forced, "Index", r.begun);
  });
}

bool names_epoch(const begun_epoch& begun) {
  return begun.which.number != 0 && !begun.which.node.empty();
}

/// Every epoch with the index of its last entry; the present one has no end.
std::vector<begun_epoch> ends_of(const fence_record& record) {
  std::vector<begun_epoch> out = record.before;
  out.push_back(record.now);
  for (std::size_t i = 0; i + 1 < out.size(); ++i)
    out[i].index = out[i + 1].index == 0 ? 0 : out[i + 1].index - 1;
  out.back().index = std::numeric_limits<std::uint64_t>::max();
  return out;
}

} // namespace

std::string_view to_string(stream_purpose purpose) {
  return json::enum_name(purpose, purpose_words).name();
}

std::string_view to_string(standby_role role) {
  return json::enum_name(role, role_words).name();
}

std::string to_json(const fence_record& record) {
  return json::encode(fence_json(record));
}

std::optional<fence_record> parse_fence(std::string_view json) {
  fence_record out;
  if (!json::decode_into(json, fence_json(out)) || !names_epoch(out.now) ||
      out.before.size() > fence_record::most_before || !std::ranges::all_of(out.before, names_epoch))
    return std::nullopt;
  return out;
}

fence_record next_fence(const fence_record& last, begun_epoch now, std::uint64_t time_ms, bool forced) {
  fence_record out{std::move(now), time_ms, forced, last.before};
  if (last.now.which.number != 0)
    out.before.push_back(last.now);
  if (out.before.size() > fence_record::most_before)
    out.before.erase(out.before.begin(), out.before.end() - fence_record::most_before);
  return out;
}

std::optional<std::uint64_t> last_common_index(const fence_record& one, const fence_record& other) {
  const auto here = ends_of(one);
  const auto there = ends_of(other);
  for (auto mine = here.rbegin(); mine != here.rend(); ++mine) {
    const auto same = std::find_if(there.rbegin(), there.rend(),
                                   [&](const begun_epoch& theirs) { return theirs.which == mine->which; });
    if (same != there.rend())
      return std::min(mine->index, same->index);
  }
  return std::nullopt;
}

bool of_one_pair(const epoch& own, const fence_record& history, const fence_record& theirs) {
  if (own.number == 0)
    return true;
  if (theirs.now.which.number == 0)
    return false;
  const bool forgotten =
      theirs.before.size() == fence_record::most_before && own.number < theirs.before.front().which.number;
  return forgotten || last_common_index(next_fence(history, {own, 0}, 0, false), theirs).has_value();
}

std::string to_json(const standby_record& record) {
  return json::encode(standby_json(record));
}

std::optional<standby_record> parse_standby(std::string_view json) {
  standby_record out;
  return json::decode_into(json, standby_json(out)) ? std::optional(std::move(out)) : std::nullopt;
}

std::string to_json(const role_record& record) {
  return json::encode(role_json(record));
}

std::optional<role_record> parse_role(std::string_view json) {
  role_record out;
  return json::decode_into(json, role_json(out)) ? std::optional(std::move(out)) : std::nullopt;
}

} // namespace holdfast::msg
