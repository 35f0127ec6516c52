// Chooses option 67, the boot file, by the client's architecture (option 93) and by whether it is iPXE (option 77). Pure.
#pragma once

#include <array>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::cli {

/// The only files of dnsmasq_settings::loaders that are served.
inline constexpr std::array<std::string_view, 5> ipxe_loaders{"undionly.kpxe", "undionly.kkpxe", "ipxe.pxe",
                                                              "ipxe.efi", "snponly.efi"};
/// The boot port's entry script, and Digital Rebar's name for it.
inline constexpr std::string_view entry_script = "holdfast.ipxe";
inline constexpr std::string_view rebar_entry_script = "default.ipxe";

struct boot_rule {
  std::string tags; ///< dnsmasq conditions, each followed by a comma; empty: every client
  std::string file;
};

/// If several rules match a client, the last one applies, as among dnsmasq's options.
struct boot_choice {
  std::vector<boot_rule> rules;
  std::set<std::string> directives; ///< lines of dnsmasq.conf that set the rules' tags
};

/// `stored` is the value of option 67, or empty; `defaults` is dnsmasq_settings::boot. Throws failure for a template that
/// tests anything else.
[[nodiscard]] boot_choice choose_boot_files(const std::string& stored,
                                            const std::map<std::string, std::string>& defaults);

} // namespace holdfast::cli
