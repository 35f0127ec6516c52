#include "rebar/boot/locator.hpp"

#include "objects/error_body.hpp"
#include "objects/file_lists.hpp"
#include "objects/name_rules.hpp"
#include "objects/query/projection.hpp"
#include "rebar/grants/grant_record.hpp"
#include "rebar/install/installation.hpp"
#include "rebar/network/address_owners.hpp"
#include "rebar/render/text_forms.hpp"
#include "store/comparable_view.hpp"
#include "store/file_path.hpp"
#include "util/ip_text.hpp"
#include "util/json_texts.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace holdfast::api {
namespace {

json::document machine_fields(const msg::object_view& view, std::string_view key) {
  const auto stored = view.get("machines", key);
  return stored ? projection({"Name", "Arch", "Address", "HardwareAddrs", "Meta"}).parse(*stored)
                : json::document(rapidjson::kObjectType);
}

constexpr std::int64_t report_lifetime_ms = 120'000;

/// The only machines for which a computed path may be this one, because a machine can choose its name and params.
/// Nothing if it may be any.
std::optional<std::set<std::string>> owners_of_path(const msg::object_view& view, std::string_view path) {
  constexpr std::string_view folder = "/machines/";
  constexpr std::string_view ending = ".ipxe";
  std::set<std::string> owners;
  if (path == "/default.ipxe" || path == "/pxelinux.cfg/default" || path == "/grub/grub.cfg" ||
      path == "/holdfast-agent")
    return owners;
  if (path.starts_with(folder)) {
    if (const auto key = path.substr(folder.size(), path.find('/', folder.size()) - folder.size());
        view.get("machines", key))
      owners.emplace(key);
  } else if (path.ends_with(ending)) {
    const auto name = path.substr(1, path.size() - 1 - ending.size());
    if (net::is_ip(name))
      owners = machines_at(view, name);
    else if (const auto mac = parse_hardware_address(name))
      owners = machines_with(view, {*mac});
  }
  return owners.empty() ? std::nullopt : std::optional(std::move(owners));
}

std::optional<msg::file_record> find_needed(const msg::object_view& view, const needed_file& file) {
  return find_file(view, msg::public_name(file.prefix), file.path);
}

/// `inner` begins with a slash.
std::optional<msg::file_record> find_uploaded(const msg::object_view& view, const boot_image& image,
                                              std::string_view inner) {
  for (const auto& file : image.files) {
    if (file.size() > msg::longest_file_path || rendering::clean_path("/" + file) != inner)
      continue;
    const auto own = find_needed(view, own_uploaded_file(image, file));
    return own ? own : find_needed(view, uploaded_file(file));
  }
  return std::nullopt;
}

} // namespace

void refuse_boot_request(unsigned status, std::string message) {
  throw api_error({"", "", "GET", {std::move(message)}, status});
}

std::optional<msg::file_record> find_replicated(const msg::object_view& view, std::string_view path) {
  for (const std::string_view folder : {"/files/", "/isos/"}) {
    const auto prefix = folder.substr(1, folder.size() - 2);
    if (path.starts_with(folder) &&
        !msg::is_unpacked_name(msg::store_prefix(prefix), path.substr(folder.size())))
      return find_file(view, prefix, path.substr(folder.size()));
  }
  return std::nullopt;
}

void boot_locator::advance(const msg::view_ptr& view) {
  bool changed = false;
  dynamic_cast<const msg::comparable_view&>(*view).scan_changes(
      view_.get(), "bootenvs", [&changed](std::string_view, const auto*, const auto*) { changed = true; });
  if (changed) {
    images_.clear();
    outside_roots_.clear();
    view->scan("bootenvs", "", [this](std::string_view, const msg::object_ref& stored) {
      for (const auto& image : images_of(projection({"Name", "OS", "Kernel", "Initrds"}).parse(*stored))) {
        images_.emplace(image.root, image);
        for (const auto& file : image.files)
          if (file.starts_with("../") && image.root.size() + file.size() < msg::longest_file_path)
            outside_roots_.try_emplace(rendering::clean_path(image.root + "/" + file), uploaded_file(file));
      }
      return true;
    });
  }
  paths_.advance(view);
  view_ = view;
}

bool boot_locator::prepare(const msg::view_ptr& view, std::chrono::milliseconds span) {
  const auto end = msg::thread_cpu_time() + span;
  advance(view);
  return paths_.refresh([this, end] { return !*stopped_ && msg::thread_cpu_time() < end; });
}

std::string boot_locator::host_at(std::string_view ip, const boot_client& client) const {
  const auto report = reported_.find({client.peer, std::string(ip)});
  const auto lease = view_->get("leases", address_key(ip).value_or(""));
  if (report != reported_.end() && client.now.ms - report->second.at.ms < report_lifetime_ms &&
      (!lease || lease->rev <= msg::revision{report->second.index}))
    return report->second.mac;
  return holder_of_address(*view_, ip, client.now);
}

std::optional<boot_template> boot_locator::machine_template(const std::string& path,
                                                            const boot_client& client) {
  constexpr std::size_t most_named = 5;
  if (!paths_.refresh([this] { return !*stopped_; }))
    refuse_boot_request(http_status::service_unavailable, "The boot actor is restarting; try again");
  const auto owners = owners_of_path(*view_, path);
  const auto found =
      paths_.of_machines(path, most_named, [&](std::string_view machine, rendering::boot_entry entry) {
        if (entry.computed && owners && !owners->contains(std::string(machine)))
          return false;
        // DHCP may have given the address to another host, which must not be installed in that machine's place.
        const auto fields = machine_fields(*view_, machine);
        const auto name = std::string_view(path).substr(1, path.rfind('.') - 1);
        const auto ip = net::is_ip(name) ? name : entry.by_address ? ip_address(fields) : "";
        return ip.empty() || !is_foreign_host(*view_, fields, host_at(ip, client));
      });
  if (found.size() == 1 && is_installer(found.front().boot_env))
    if (const auto machine = machine_fields(*view_, found.front().machine); is_held(installation_of(machine)))
      refuse_boot_request(http_status::not_found, hold_text(machine) + ". See holdfast doctor");
  if (found.size() <= 1)
    return found.empty() ? std::nullopt : std::optional(found.front());
  std::vector<std::string> names;
  names.reserve(found.size());
  for (const auto& one : found)
    names.push_back(
        fmt::format("{} ({})", json::text_at(machine_fields(*view_, one.machine), "Name"), one.machine));
  refuse_boot_request(
      http_status::conflict,
      fmt::format("{} is claimed by the machines {}{}. Give them different addresses, or correct the "
                  "Path of the template",
                  path, fmt::join(names, " and "), found.size() == most_named ? " and perhaps others" : ""));
}

/// The contents of the ISO decide which install repository the template sees.
boot_location boot_locator::when_unpacked(boot_template file) const {
  const transaction_draft store(view_);
  for (const auto& [root, image] : images_)
    if (image.boot_env == file.boot_env && status_of_iso(store, image).state == iso_state::pending &&
        image.arch == rendering::canonical_arch(json::text_at(machine_fields(*view_, file.machine), "Arch")))
      return pending_iso{image.iso};
  return file;
}

// The longest root goes first, because those of other architectures and of installers lie within that of their OS.
boot_location boot_locator::in_images(const std::string& path, std::string& defect) const {
  const transaction_draft store(view_);
  // Tasks request the root to learn whether the installation media are there.
  for (auto [at, last] = images_.equal_range(path); at != last && path.ends_with("/install"); ++at) {
    const auto state = status_of_iso(store, at->second).state;
    if (state == iso_state::pending)
      return pending_iso{at->second.iso};
    if (state == iso_state::unpacked)
      return msg::file_record();
  }
  for (auto end = path.size(); end != 0 && (end = path.rfind('/', end - 1)) != std::string::npos;) {
    const auto inner = std::string_view(path).substr(end);
    std::optional<std::pair<msg::file_record, const boot_image*>> found;
    for (auto [at, last] = images_.equal_range(std::string_view(path).substr(0, end)); at != last; ++at) {
      const auto& image = at->second;
      const auto iso = status_of_iso(store, image);
      if (iso.state == iso_state::pending)
        return pending_iso{image.iso};
      auto file = iso.state == iso_state::unpacked ? find_unpacked(store, iso, inner) : std::nullopt;
      if (!file && iso.state != iso_state::wrong_checksum)
        file = find_uploaded(*view_, image, inner);
      if (file && found && file->content != found->first.content)
        refuse_boot_request(
            http_status::conflict,
            fmt::format("{} differs between the bootenvs {} and {}. Give them different OS names", path,
                        found->second->boot_env, image.boot_env));
      if (file)
        found.emplace(*file, &image);
      else if (defect.empty() && !image.iso.empty() && iso.state != iso_state::unpacked)
        defect = fmt::format("isos/{} of the bootenv {} {}", image.iso, image.boot_env,
                             iso.defect.empty() ? "does not exist: upload it with holdfast isos upload"
                                                : iso.defect);
    }
    if (found)
      return found->first;
  }
  if (const auto outside = outside_roots_.find(path); outside != outside_roots_.end())
    if (const auto file = find_needed(*view_, outside->second))
      return *file;
  return {};
}

boot_location boot_locator::locate(const msg::view_ptr& view, const std::string& path,
                                   const boot_client& client) {
  advance(view);
  if (auto file = paths_.of_unknown_machines(path))
    return std::move(*file);
  std::string defect;
  auto stored = in_images(path, defect);
  if (std::holds_alternative<msg::file_record>(stored))
    return stored;
  if (auto file = machine_template(path, client))
    return when_unpacked(std::move(*file));
  if (!defect.empty() && std::holds_alternative<std::monostate>(stored))
    refuse_boot_request(http_status::not_found, defect);
  return stored;
}

boot_location boot_locator::locate_directory(const msg::view_ptr& view, const std::string& path) {
  advance(view);
  const transaction_draft store(view_);
  const auto directory = path + '/';
  for (auto end = directory.size(); end != 0 && (end = directory.rfind('/', end - 1)) != std::string::npos;)
    for (auto [at, last] = images_.equal_range(std::string_view(directory).substr(0, end)); at != last; ++at)
      if (const auto iso = status_of_iso(store, at->second);
          iso.state == iso_state::unpacked && has_unpacked_directory(store, iso, directory.substr(end)))
        return msg::file_record();
  return {};
}

boot_location boot_locator::script_for(const msg::view_ptr& view, const std::string& mac,
                                       const std::string& ip, const boot_client& client) {
  constexpr std::size_t most_reports = 16'384;
  advance(view);
  if (reported_.size() >= most_reports)
    reported_.erase(
        std::ranges::min_element(reported_, {}, [](const auto& one) { return one.second.at.ms; }));
  reported_[{client.peer, ip}] = {mac, client.now, view->applied_index()};
  if (auto file = machine_template("/" + mac + ".ipxe", client)) {
    for (const auto& other : machines_at(*view, ip))
      if (other != file->machine && hardware_addresses(*view, other).empty() &&
          read_grants(*view, assignment("machines", file->machine)).self_reported)
        refuse_boot_request(http_status::conflict,
                            fmt::format("The machine {} has the address {}, but the machine {} reports the "
                                        "hardware address {}. Set the HardwareAddrs of both",
                                        other, ip, file->machine, mac));
    return when_unpacked(std::move(*file));
  }
  if (auto file = machine_template("/" + ip + ".ipxe", client))
    return when_unpacked(std::move(*file));
  if (!machines_with(*view, {mac}).empty())
    return {};
  // Another port of a known server. Anyone can report one, so it gets only a bootenv that verifies the hardware.
  if (const auto known = machines_reporting(*view, mac); !known.empty()) {
    const auto own = hardware_addresses(*view, *known.begin());
    auto file = known.size() == 1 && !own.empty() ? machine_template("/" + *own.begin() + ".ipxe", client)
                                                  : std::nullopt;
    if (!file || !checks_orders(*view, file->boot_env))
      return {};
    return when_unpacked(std::move(*file));
  }
  if (auto file = paths_.of_unknown_machines("/default.ipxe"))
    return std::move(*file);
  return {};
}

} // namespace holdfast::api
