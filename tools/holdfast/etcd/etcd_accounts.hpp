// Turns the users and roles of an etcd into shell commands that create them in Holdfast. Blocking; changes nothing.
#pragma once

#include "tools/client/session.hpp"
#include "tools/holdfast/etcd/etcd_source.hpp"

namespace holdfast::cli {

struct etcd_accounts {
  std::vector<std::string> users, roles; ///< as the source names them
  std::vector<std::string> commands;
  std::vector<std::string> password_commands; ///< apart, because a prompt would read the next pasted line
  std::vector<std::string> warnings;
  static void fields(auto& self, auto&& map) {
    map("Users", self.users, "Roles", self.roles, "Commands", self.commands, "PasswordCommands",
        self.password_commands, "Warnings", self.warnings);
  }
};

/// Also prints them on standard error. The commands grant no key that the source did not, and change no existing account.
[[nodiscard]] etcd_accounts report_etcd_accounts(session& server, etcd_source& source);

} // namespace holdfast::cli
