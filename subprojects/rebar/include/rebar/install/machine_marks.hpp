// The keys of a machine's Meta that only the server writes. They travel with an exported machine. Log format 6. Pure.
#pragma once

#include "rebar/log_format.hpp"
#include "util/json_texts.hpp"

#include <array>

namespace holdfast::api {

/// Separated by spaces.
inline constexpr std::string_view ports_key = "holdfast/ports";
inline constexpr std::string_view system_uuid_key = "holdfast/system-uuid";
inline constexpr std::string_view serial_key = "holdfast/serial";
/// "SIZE data|empty NAME" for each disk, separated by "; ".
inline constexpr std::string_view disks_key = "holdfast/disks";
/// "NAME ID": the disk for which an order was last used, and that order's ID.
inline constexpr std::string_view system_disk_key = "holdfast/system-disk";
/// "true" from the use of an order until the machine's tasks have led it out of the installer.
inline constexpr std::string_view erased_key = "holdfast/erased";
/// The installations that the machine has been through, separated by commas: see installation_name().
inline constexpr std::string_view installed_key = "holdfast/installed";
/// One of installation_states, while the machine is in an installer or has one ahead.
inline constexpr std::string_view installation_key = "holdfast/installation";

/// The rows of installation.hpp.
inline constexpr std::string_view installations_prefix = "_installations";

inline constexpr std::array hardware_keys{ports_key, system_uuid_key, serial_key, disks_key};
inline constexpr std::array installation_keys{system_disk_key, erased_key, installed_key, installation_key};

/// An active member of an earlier release would neither withdraw an order nor protect these keys.
[[nodiscard]] inline bool tracks_installations(const msg::object_view& view) {
  constexpr std::uint64_t installations_format = 6;
  return has_log_format(view, installations_format);
}

[[nodiscard]] inline std::string_view meta_value(const json::value& object, std::string_view key) {
  const auto* meta = json::object_at(object, "Meta");
  return meta != nullptr ? json::text_at(*meta, key) : std::string_view();
}

/// An empty text removes the key.
inline void set_meta_value(json::value& object, std::string_view key, std::string_view text,
                           json::allocator& memory) {
  auto& meta = *json::member(object, "Meta");
  if (!text.empty())
    json::set_text(meta, key, text, memory);
  else if (json::member(meta, key) != nullptr)
    meta.EraseMember(json::make_text(key, memory));
}

/// Without the empty ones.
[[nodiscard]] inline std::vector<std::string> meta_list(std::string_view text, char separator) {
  std::vector<std::string> out;
  while (!text.empty()) {
    const auto item = text.substr(0, text.find(separator));
    text.remove_prefix(std::min(item.size() + 1, text.size()));
    if (!item.empty())
      out.emplace_back(item);
  }
  return out;
}

} // namespace holdfast::api
