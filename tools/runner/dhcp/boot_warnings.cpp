#include "tools/runner/dhcp/boot_warnings.hpp"

#include "tools/runner/dhcp/boot_files.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace holdfast::cli {

void boot_warnings::check_tftp_file(const std::string& file, const std::string& template_name) {
  if (state_.missing_files.contains(file))
    missing_files_.insert(file);
  if (state_.loaders.missing.contains(file))
    loaders_.missing.insert(file);
  if (state_.loaders.unreadable.contains(file))
    loaders_.unreadable.insert(file);
  // Digital Rebar puts its boot loaders at the top of the TFTP directory, where no upload can.
  const bool is_linked = !wanted_.loaders.empty() && std::ranges::count(ipxe_loaders, file) > 0;
  if (!template_name.empty() && file.find('/') == std::string::npos && !is_linked)
    outside_files_[template_name].insert(file);
}

void boot_warnings::check_script(const std::string& script) {
  if (state_.boot_port == 0)
    scripts_without_port_.insert(script);
}

std::vector<std::string> boot_warnings::messages() const {
  constexpr const char* or_unmanaged = "or set Unmanaged in subnets that do not boot";
  std::vector<std::string> out;
  out.reserve(outside_files_.size());
  for (const auto& [name, files] : outside_files_)
    out.push_back(fmt::format(
        "{} names {}, but uploaded files are below files/: upload them and write files/NAME in the option{}",
        name, fmt::join(files, ", "),
        wanted_.loaders.empty() ? ", or set `loaders` in the service file, as the shipped dhcp.yaml does"
                                : ""));
  if (!missing_files_.empty())
    out.push_back(fmt::format("missing boot files {}: run `holdfast files upload FILE as NAME` for each (the "
                              "package ipxe has loaders in /usr/lib/ipxe), {}",
                              fmt::join(missing_files_, ", "), or_unmanaged));
  if (!loaders_.missing.empty())
    out.push_back(fmt::format("{} lacks {}: run `apt-get install ipxe` on this host and check `loaders` in "
                              "the service file, {}",
                              wanted_.loaders, fmt::join(loaders_.missing, ", "), or_unmanaged));
  if (!loaders_.unreadable.empty())
    out.push_back(fmt::format("the service's user cannot read {} in {}: copy the loaders with `cp -L` to a "
                              "directory that all users can read, and name it in `loaders`",
                              fmt::join(loaders_.unreadable, ", "), wanted_.loaders));
  if (!scripts_without_port_.empty())
    out.push_back(
        fmt::format("iPXE cannot load {}, because the boot port is off: add RS_BOOT_PORT=8091 to "
                    "/etc/default/holdfast (another port if nginx uses that one) and run `systemctl restart "
                    "holdfastd`, on one member at a time, {}",
                    fmt::join(scripts_without_port_, ", "), or_unmanaged));
  return out;
}

} // namespace holdfast::cli
