#include "tools/runner/dhcp/boot_files.hpp"

#include "tools/client/settings.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>

namespace holdfast::cli {

namespace {

/// IANA's processor architecture types. x86-64 firmware reports 7 or 9, because RFC 4578 listed them in the other order.
constexpr std::array<std::pair<const char*, unsigned>, 4> firmware_types{
    {{"bios", 0}, {"uefi", 7}, {"uefi", 9}, {"arm64", 11}}};

/// Each branch repeats the earlier conditions, and dnsmasq's lines are limited to 1024 bytes.
constexpr std::size_t most_template_branches = 16;

// The prefix keeps these tags apart from those in a service's `arguments`.
std::string ipxe_tag(boot_choice& choice) {
  choice.directives.emplace("dhcp-userclass=set:holdfast-ipxe,iPXE");
  return "holdfast-ipxe";
}

std::string architecture_tag(boot_choice& choice, unsigned type) {
  auto tag = fmt::format("holdfast-arch{}", type);
  choice.directives.insert(fmt::format("dhcp-match=set:{},93,{:02x}:{:02x}", tag, type >> 8U, type & 255U));
  return tag;
}

[[noreturn]] void refuse_boot_template() {
  throw failure{
      "a template can only compare option 77 with \"iPXE\" and option 93 with a number; remove it and "
      "set `boot` below `dnsmasq` in the service file"};
}

/// `condition` is a comparison without parentheses, such as `eq index . 93 "0"`.
std::string condition_tag(boot_choice& choice, const std::string& condition) {
  if (condition == R"(eq index . 77 "iPXE")")
    return ipxe_tag(choice);
  for (unsigned type = 0; type <= UINT8_MAX; ++type) {
    if (condition == fmt::format(R"(eq index . 93 "{}")", type))
      return architecture_tag(choice, type);
  }
  refuse_boot_template();
}

/// Reads one chain of `if`, `else if` and `else` in the syntax of Go templates.
boot_choice choice_of_template(std::string_view rest) {
  boot_choice out;
  std::string earlier_failed;
  bool after_else = false;
  for (std::size_t branch = 0; branch <= most_template_branches; ++branch) {
    const auto close = rest.find("}}");
    if (!rest.starts_with("{{") || close == std::string_view::npos)
      break;
    const auto words = split_words(std::string(rest.substr(2, close - 2)), " ()");
    const auto action = fmt::format("{}", fmt::join(words, " "));
    rest.remove_prefix(close + 2);
    if (action == "end" && branch > 0 && rest.empty())
      return out;
    const std::string_view keyword = branch == 0 ? "if " : "else if ";
    auto tags = earlier_failed;
    if (after_else)
      break;
    if (action == "else" && branch > 0) {
      after_else = true;
    } else if (action.starts_with(keyword)) {
      const auto tag = condition_tag(out, action.substr(keyword.size()));
      tags += fmt::format("tag:{},", tag);
      earlier_failed += fmt::format("tag:!{},", tag);
    } else {
      break;
    }
    const auto file = rest.substr(0, rest.find("{{"));
    rest.remove_prefix(file.size());
    if (!file.empty())
      out.rules.push_back({tags, std::string(file)});
  }
  refuse_boot_template();
}

} // namespace

boot_choice choose_boot_files(const std::string& stored, const std::map<std::string, std::string>& defaults) {
  if (stored.find("{{") != std::string::npos)
    return choice_of_template(stored);
  boot_choice out;
  const bool is_script = stored.substr(0, stored.find('?')).ends_with(".ipxe");
  const bool is_url =
      stored.find("://") != std::string::npos || stored == entry_script || stored == rebar_entry_script;
  // Debian's installer would load the URL of a script as its preseed file.
  if (is_script && is_url && defaults.size() > defaults.count("ipxe"))
    out.rules.push_back({fmt::format("tag:{},", ipxe_tag(out)), stored});
  else if (!stored.empty())
    out.rules.push_back({"", stored});
  else if (const auto script = defaults.find("ipxe"); script != defaults.end())
    out.rules.push_back({fmt::format("tag:{},", ipxe_tag(out)), script->second});
  // Firmware cannot run an iPXE script, so it loads iPXE first. iPXE then asks again, and must not be given itself.
  if (stored.empty() || is_script) {
    for (const auto& [firmware, type] : firmware_types) {
      if (const auto loader = defaults.find(firmware); loader != defaults.end())
        out.rules.push_back(
            {fmt::format("tag:!{},tag:{},", ipxe_tag(out), architecture_tag(out, type)), loader->second});
    }
  }
  return out;
}

} // namespace holdfast::cli
