// The versions of a service's configuration on this host: one directory each, and a symbolic link to the one in use. Blocking.
#pragma once

#include "tools/runner/config/config_history.hpp"
#include "tools/runner/config_source.hpp"

namespace holdfast::cli {

class config_directories {
public:
  explicit config_directories(const service_context& service)
      : service_(service), root_(service.paths.state(service.name)) {}

  /// Gives the files to the service's user, who may have changed since they were stored.
  void take_over() const;
  [[nodiscard]] static std::string name_of(const config_set& set);
  /// Writes and validates the files. Throws with the reason for a rejection.
  void stage(const config_set& set) const;
  /// Throws if the files were altered, which their owner could do.
  [[nodiscard]] config_set read(const std::string& directory) const;
  void remove_all_but(const std::set<std::string>& kept) const;

  /// Empty if there is none.
  [[nodiscard]] std::string linked(const char* link = "config") const;
  void link_to(const std::string& directory) const;

  /// Also reads the state of release 0.3.0, which had only links.
  [[nodiscard]] stored_history load_history() const;
  void save_history(const stored_history& history) const;

private:
  const service_context& service_;
  std::filesystem::path root_;
};

} // namespace holdfast::cli
