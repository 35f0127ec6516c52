#include "tools/runner/config/config_delivery.hpp"

#include "util/text_input.hpp"

#include <fmt/format.h>

namespace holdfast::cli {

namespace {

/// A rejection may have a local cause, such as a full disk.
constexpr std::chrono::seconds validation_retry{30};
constexpr std::chrono::seconds archive_interval{1};

} // namespace

config_delivery::config_delivery(service_context& service)
    : service_(service), directories_(service), client_(service.client, std::chrono::seconds(3)),
      archive_(service, directories_, client_) {
  const auto& definition = service.definition;
  if (!definition.has_config())
    return;
  directories_.take_over();
  auto stored = directories_.load_history();
  if (definition.dnsmasq) // generated text is not the cause of a crash, and old reservations would be wrong
    stored.good.clear();
  state_.set(
      {{std::move(stored), directories_.linked(), !definition.active_only, definition.start_timeout}, {}});
  source_ = definition.dnsmasq ? dnsmasq_source(*definition.dnsmasq, service.account)
                               : key_source(definition.config_prefix);
  thread_ = periodic_thread([this] { return poll(); });
}

bool config_delivery::usable() const {
  return !service_.definition.has_config() || !directories_.linked().empty();
}

bool config_delivery::up_to_date() const {
  return up_to_date_ || !service_.definition.has_config();
}

bool config_delivery::change_pending() const {
  const auto wanted = history().wanted();
  return wanted && wanted->directory != directories_.linked();
}

void config_delivery::conclude(shared_state& state, const std::string& rejection) {
  service_.report(&msg::service_status::config_error, rejection.empty() ? state.last.warning : rejection);
  service_.status.update([&state](auto& status) { status.checked_revision = state.last.read_at; });
}

void config_delivery::conclude_if_in_use(shared_state& state) {
  const auto& current = state.history.current();
  if (!current || !state.current_ran)
    return;
  service_.status.update([revision = current->revision](auto& status) { status.config_revision = revision; });
  if (current->directory == state.last.directory)
    conclude(state, "");
}

void config_delivery::deliver(const config_set& set) {
  const config_version version{config_directories::name_of(set),
                               fmt::format("{}-{}", set.revision, set.files.size()), set.revision,
                               set.read_at, !set.secrets.empty()};
  auto rejection = set.defect;
  reread_at_ = boot_time::max();
  try {
    if (rejection.empty() && version.directory != directories_.linked())
      directories_.stage(set);
  } catch (const std::exception& error) {
    rejection = fmt::format("rejected: {}", error.what());
    reread_at_ = boot_now() + validation_retry;
  }
  state_.update([&](shared_state& state) {
    state.last = {rejection.empty() ? version.directory : std::string(), set.read_at, set.warning};
    if (!rejection.empty())
      return conclude(state, rejection);
    state.history.offer(version);
    conclude_if_in_use(state);
    if (const auto wanted = state.history.wanted(); wanted && wanted->directory != version.directory)
      conclude(state, "rolled back: these files have failed here; restart the runner to try them again");
  });
}

void config_delivery::follow_timeline(const std::string& timeline) {
  if (timeline == history().stored().timeline)
    return;
  state_.update([&timeline](shared_state& state) { state.history.follow_timeline(timeline); });
  archive_.forget();
  fetch_archive_at_ = {};
}

void config_delivery::exchange_with_cluster() {
  const auto before = history();
  const auto& news = before.news();
  if (service_.definition.dnsmasq || (boot_now() < fetch_archive_at_ && (!news || archive_failed_)))
    return;
  fetch_archive_at_ = boot_now() + archive_interval;
  try {
    if (archive_.fetch(before.directories()))
      state_.update(
          [this](shared_state& state) { state.history.learn(archive_.versions(), archive_.rejected_id()); });
    if (news && archive_.publish(*news))
      state_.update([&news](shared_state& state) { state.history.published(*news); });
    archive_failed_ = false;
    service_.report(&msg::service_status::storage_error, "");
  } catch (const cluster_unavailable&) {
    return;
  } catch (const std::exception& error) {
    fetch_archive_at_ = boot_now() + validation_retry;
    archive_failed_ = true;
    service_.report(&msg::service_status::storage_error,
                    fmt::format("only this host keeps the last good configuration: {}", error.what()));
  }
}

void config_delivery::save_and_prune() {
  const auto now = history();
  if (now.stored() != saved_)
    directories_.save_history(now.stored());
  saved_ = now.stored();
  directories_.remove_all_but(now.directories()); // the supervisor links only to these
}

std::chrono::nanoseconds config_delivery::poll() {
  constexpr std::chrono::milliseconds pause{50};
  try {
    save_and_prune();
    const auto set = source_(client_, boot_now() >= reread_at_);
    if (set)
      follow_timeline(set->timeline);
    exchange_with_cluster(); // first, so that a rejected set finds a fallback
    if (set)
      deliver(*set);
    up_to_date_ = true;
    return pause;
  } catch (const cluster_unavailable& error) {
    if (!usable())
      service_.report(&msg::service_status::error, error.what());
    return 4 * pause;
  } catch (const std::exception& error) {
    service_.report(&msg::service_status::config_error, error.what());
    reread_at_ = {};
    return std::chrono::seconds(1);
  }
}

bool config_delivery::needs_restart() const {
  const auto wanted = history().wanted();
  if (!service_.definition.dnsmasq || !wanted)
    return service_.definition.reload_signal == 0;
  // On SIGHUP, dnsmasq reads its hosts and options again, but not this file.
  const auto main_file = [this](const std::string& directory) {
    return util::read_file(service_.paths.state(service_.name) / directory / "dnsmasq.conf",
                           std::size_t{64} << 20);
  };
  try {
    return main_file(directories_.linked()) != main_file(wanted->directory);
  } catch (const util::input_error&) { // a newer version has replaced it
    return true;
  }
}

bool config_delivery::activate(bool live) {
  bool linked = false;
  state_.update([&](shared_state& state) {
    const auto wanted = state.history.wanted();
    if (!wanted)
      return;
    try {
      directories_.link_to(wanted->directory);
    } catch (const std::exception& error) {
      state.history.reject(*wanted); // otherwise the program would be restarted for it forever
      return conclude(state, fmt::format("cannot be activated: {}", error.what()));
    }
    linked = true;
    // A newer version is reported once it has run. An older one replaces files that have not worked.
    service_.status.update([revision = wanted->revision](auto& status) {
      status.config_revision = std::min(status.config_revision, revision);
    });
    state.history.use(*wanted, live);
    state.current_ran = service_.definition.dnsmasq.has_value();
    conclude_if_in_use(state);
  });
  return linked;
}

void config_delivery::started() {
  state_.update([this](shared_state& state) {
    state.history.started(boot_now());
    state.current_ran = service_.definition.dnsmasq.has_value();
  });
}

void config_delivery::ran() {
  state_.update([this](shared_state& state) {
    if (!service_.definition.dnsmasq)
      state.history.ran();
    state.current_ran = true;
    conclude_if_in_use(state);
  });
}

void config_delivery::stable(bool reloaded) {
  if (!service_.definition.dnsmasq)
    state_.update([reloaded](shared_state& state) { state.history.stable(reloaded); });
}

void config_delivery::failed(const std::string& reason) {
  if (service_.definition.dnsmasq)
    return;
  state_.update([&](shared_state& state) {
    state.current_ran = false;
    const auto directory = state.history.current().value_or(config_version()).directory;
    const auto verdict = state.history.failed(boot_now());
    if (verdict == config_history::verdict::retry || directory != state.last.directory)
      return;
    if (verdict == config_history::verdict::fall_back)
      conclude(state, "rolled back: " + reason);
    else
      conclude(state, state.history.is_good(directory) ? "" : "failed at its first use: " + reason);
  });
}

void config_delivery::idle() {
  state_.update([this](shared_state& state) {
    state.history.idle();
    state.current_ran = true;
    conclude_if_in_use(state);
  });
}

} // namespace holdfast::cli
