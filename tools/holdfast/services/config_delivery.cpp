#include "tools/holdfast/services/config_delivery.hpp"

#include "crypto/digest.hpp"
#include "nodefiles/state_file.hpp"
#include "store/key_records.hpp"
#include "util/text_input.hpp"

#include <fmt/format.h>

namespace holdfast::cli {

namespace {

constexpr std::chrono::seconds validation_limit{30};
/// A rejection may have a local cause, such as a full disk.
constexpr std::chrono::seconds validation_retry{30};

std::string digest_of(const config_set& set) {
  net::running_sha256 digest;
  for (const auto& [path, content] : set.files) {
    digest.add(fmt::format("{}\n{}\n", path, content.size()));
    digest.add(content);
  }
  return net::sha256_hex(digest.digest()).substr(0, 32);
}

void sync_config_directory(const std::filesystem::path& path) {
  if (const auto error = cluster::sync_state_directory(cluster::real_files(), path); !error.empty())
    throw failure{error};
}

} // namespace

config_delivery::config_delivery(service_context& service)
    : service_(service), client_(service.client, std::chrono::seconds(3)) {
  const auto& definition = service.definition;
  if (!definition.has_config())
    return;

  // Files belong to the user, because a group such as nogroup is shared. The user may have changed since they were stored.
  for (const auto& entry : std::filesystem::recursive_directory_iterator(service.paths.state(service.name))) {
    if (entry.is_regular_file() && ::lchown(entry.path().c_str(), service.account.uid, ::getegid()) != 0)
      throw std::system_error(errno, std::generic_category(),
                              "cannot change the owner of " + entry.path().string());
  }
  source_ = definition.dnsmasq ? dnsmasq_source(*definition.dnsmasq) : key_source(definition.config_prefix);
  thread_ = periodic_thread([this] { return poll(); });
}

std::string config_delivery::linked(const char* link) const {
  const auto path = service_.paths.state(service_.name) / link;
  std::error_code missing;
  return std::filesystem::exists(path, missing) ? std::filesystem::read_symlink(path, missing) : "";
}

bool config_delivery::usable() const {
  return !service_.definition.has_config() || !linked().empty();
}

void config_delivery::link_to(const char* link, const std::string& directory) const {
  const auto state = service_.paths.state(service_.name);
  std::filesystem::remove(state / "link");
  std::filesystem::create_directory_symlink(directory, state / "link");
  std::filesystem::rename(state / "link", state / link);
  sync_config_directory(state);
}

void config_delivery::remove_unlinked() const {
  // In this order, because roll_back() may rename the first link to the second meanwhile.
  const std::set kept{linked("previous"), linked()};
  std::error_code ignored;
  for (const auto& entry :
       std::filesystem::directory_iterator(service_.paths.state(service_.name), ignored)) {
    if (const std::string name = entry.path().filename(); name.starts_with("config-") && !kept.contains(name))
      std::filesystem::remove_all(entry.path(), ignored);
  }
}

void config_delivery::stage(const config_set& set, const std::string& directory) const {
  // The validator may print this path, so it must not contain the digest of a secret.
  const auto staging = service_.paths.state(service_.name) / "config-new";
  remove_unlinked();
  std::set<std::filesystem::path> directories{staging};
  for (const auto& [path, content] : set.files) {
    if (!msg::key_name_defect(path).empty())
      throw failure{"invalid file name " + path};
    for (auto parent = std::filesystem::path(path).parent_path(); !parent.empty();
         parent = parent.parent_path()) {
      if (set.files.contains(parent))
        throw failure{parent.string() + " is both a file and a directory"};
      directories.insert(staging / parent);
    }
    std::filesystem::create_directories((staging / path).parent_path());
    write_new_file(staging / path, content, service_.account.uid, 0400);
  }
  std::ranges::for_each(directories, sync_config_directory);
  if (const auto& validate = service_.definition.validate; !validate.empty()) {
    if (const auto output = run_helper(service_.command(validate, staging), validation_limit);
        !output.empty())
      throw failure{redact_secrets(output, set.secrets)};
  }
  if (!std::filesystem::exists(staging.parent_path() / directory)) // as the previous version
    std::filesystem::rename(staging, staging.parent_path() / directory);
}

void config_delivery::conclude(const version& which, const std::string& rejection) {
  remove_unlinked();
  service_.report(&msg::service_status::config_error, rejection.empty() ? which.warning : rejection);
  service_.status.update([&](auto& status) {
    status.checked_revision = which.read_at;
    if (rejection.empty())
      status.config_revision = which.revision;
  });
}

std::chrono::nanoseconds config_delivery::poll() {
  constexpr std::chrono::milliseconds pause{50};
  std::optional<config_set> set;
  try {
    if (!offer_.get())
      set = source_(client_, boot_now() >= reread_at_);
  } catch (const cluster_unavailable& error) {
    if (!usable())
      service_.report(&msg::service_status::error, error.what());
    return 4 * pause;
  } catch (const std::exception& error) {
    service_.report(&msg::service_status::config_error, error.what());
    reread_at_ = {};
    return std::chrono::seconds(1);
  }
  if (!set)
    return pause;
  const version next{"config-" + digest_of(*set), set->revision, set->read_at, set->warning};
  reread_at_ = boot_time::max();
  try {
    if (!set->defect.empty() || next.directory == linked()) {
      conclude(next, set->defect);
      return pause;
    }
    stage(*set, next.directory);
    offer_.set(next);
  } catch (const std::exception& error) {
    conclude(next, fmt::format("rejected: {}", error.what()));
    reread_at_ = boot_now() + validation_retry;
  }
  return pause;
}

bool config_delivery::needs_restart() const {
  if (!service_.definition.dnsmasq)
    return service_.definition.reload_signal == 0;
  // On SIGHUP, dnsmasq reads its hosts and options again, but not this file.
  const auto main_file = [this](const std::string& directory) {
    return util::read_file(service_.paths.state(service_.name) / directory / "dnsmasq.conf",
                           std::size_t{64} << 20);
  };
  return main_file(linked()) != main_file(offer_.get().value().directory);
}

bool config_delivery::activate() {

  on_trial_ = true;
  try {
    if (usable())
      link_to("previous", linked());
    link_to("config", offer_.get().value().directory);
  } catch (const std::exception& error) {
    roll_back(error.what());
    return false;
  }
  if (service_.definition
          .dnsmasq) // generated text is not the cause of a crash, and old reservations would be wrong
    confirm();
  return true;
}

void config_delivery::confirm() {
  if (!linked("previous").empty())
    std::filesystem::remove(service_.paths.state(service_.name) / "previous");
  end_trial();
}

void config_delivery::roll_back(const std::string& reason) {
  if (linked("previous").empty())
    return end_trial("failed at its first use: " + reason);
  std::filesystem::rename(service_.paths.state(service_.name) / "previous", service_.config_link());
  if (on_trial_)
    return end_trial("rolled back: " + reason);
  service_.status.update([](auto& status) { status.config_revision = 0; });
  service_.report(&msg::service_status::config_error, "rolled back: " + reason);
}

void config_delivery::end_trial(const std::string& rejection) {
  if (!std::exchange(on_trial_, false))
    return;
  conclude(offer_.get().value(), rejection);
  offer_.set(std::nullopt);
}

} // namespace holdfast::cli
