#include "store/trust_status.hpp"

#include "util/json_text.hpp"

#include <fmt/chrono.h>

#include <algorithm>

namespace holdfast::msg {

namespace {

std::string rfc3339(std::int64_t seconds) {
  return fmt::format("{:%Y-%m-%dT%H:%M:%SZ}", fmt::gmtime(static_cast<std::time_t>(seconds)));
}

std::string json_names(const std::vector<std::string>& names) {
  std::vector<std::string> quoted;
  for (const auto& name : names)
    quoted.push_back(json_string(name));
  return json_list(quoted);
}

} // namespace

bool trust_status::spreads() const {
  return std::ranges::any_of(roots,
                             [this](const root_row& root) { return root.number > roots.front().number; });
}

std::string to_json(const std::vector<root_row>& roots) {
  std::vector<std::string> rows;
  for (const auto& root : roots)
    rows.push_back(json_object()
                       .number("Number", root.number)
                       .text("Fingerprint", root.fingerprint)
                       .text("Made", rfc3339(root.made_s))
                       .text("Ends", rfc3339(root.ends_s))
                       .flag("Signs", root.signs)
                       .raw("BelievedBy", json_names(root.believed))
                       .take());
  return json_list(rows);
}

std::string to_json(const trust_status& status) {
  return json_object()
      .number("Root", status.roots.empty() ? 0 : status.roots.front().number)
      .text("Phase", status.spreads() ? "spreads" : "steady")
      .flag("Done", status.done)
      .raw("Behind", json_names(status.behind))
      .take();
}

} // namespace holdfast::msg
