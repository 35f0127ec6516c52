// Keeps each version of a service's configuration in its own directory, behind one symbolic link. A thread fetches and validates
// new versions; the supervisor calls the public functions.
#pragma once

#include "tools/holdfast/services/config_source.hpp"

namespace holdfast::cli {

class config_delivery {
public:
  /// Does nothing for a service without configuration.
  explicit config_delivery(service_context& service);

  /// There is a version that the program can start with.
  [[nodiscard]] bool usable() const;
  /// A validated version waits for activate().
  [[nodiscard]] bool offered() const { return offer_.get() && !on_trial_; }
  [[nodiscard]] bool needs_restart() const;
  /// Moves the link to the offered version, which is then on trial. False if that failed.
  bool activate();
  [[nodiscard]] bool on_trial() const { return on_trial_; }
  /// The program works with the linked version.
  void confirm();
  /// The program has failed. Returns to the previous version, unless the linked one was confirmed.
  void roll_back(const std::string& reason);
  /// Lets newer versions in. Where the program does not run, the previous version stays until it does.
  void end_trial(const std::string& rejection = {});

private:
  struct version {
    std::string directory;
    std::uint64_t revision = 0;
    std::uint64_t read_at = 0;
    std::string warning;
  };

  std::chrono::nanoseconds poll();
  void stage(const config_set& set, const std::string& directory) const;
  void link_to(const char* link, const std::string& directory) const;
  [[nodiscard]] std::string linked(const char* link = "config") const;
  void remove_unlinked() const;
  void conclude(const version& which, const std::string& rejection);

  service_context& service_;
  /// While it is set, the supervisor's thread owns the directories; otherwise `thread_` does.
  synchronized_value<std::optional<version>> offer_;
  bool on_trial_ = false;

  member_client client_;
  config_source source_;
  boot_time reread_at_{0};
  std::jthread thread_;
};

} // namespace holdfast::cli
