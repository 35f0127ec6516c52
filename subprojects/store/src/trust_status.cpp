#include "store/trust_status.hpp"

#include "util/json_fields.hpp"

#include <fmt/chrono.h>

#include <algorithm>

namespace holdfast::msg {

namespace {

std::string rfc3339(std::int64_t seconds) {
  return fmt::format("{:%Y-%m-%dT%H:%M:%SZ}", fmt::gmtime(static_cast<std::time_t>(seconds)));
}

} // namespace

bool trust_status::spreads() const {
  return std::ranges::any_of(roots,
                             [this](const root_row& root) { return root.number > roots.front().number; });
}

std::string to_json(const std::vector<root_row>& roots) {
  return json::encode(json::objects(roots, [](auto& map, const root_row& root) {
    map("Number", root.number, "Fingerprint", root.fingerprint, "Made", rfc3339(root.made_s));
    map("Ends", rfc3339(root.ends_s), "Signs", root.signs, "BelievedBy", root.believed);
  }));
}

std::string to_json(const trust_status& status) {
  return json::encode_object("Root", status.roots.empty() ? 0 : status.roots.front().number, "Phase",
                             status.spreads() ? "spreads" : "steady", "Done", status.done, "Behind",
                             status.behind);
}

} // namespace holdfast::msg
