// Checks a service file against this host.
#include "tools/holdfast/client/document.hpp"
#include "tools/holdfast/services/service_definition.hpp"
#include "util/text_input.hpp"

#include <fmt/format.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>

#include <cstring>

namespace holdfast::cli {

namespace {

/// `owner` is trusted beside root and the caller. The daemon's files fail this test, so no upload becomes a command.
void require_trusted(const std::filesystem::path& file, uid_t owner) {
  std::error_code error;
  const auto resolved = std::filesystem::canonical(file, error);
  if (error || !std::filesystem::is_regular_file(resolved))
    throw failure{fmt::format("{}: {}", file.string(), error ? error.message() : "not a regular file")};
  for (auto at : {std::filesystem::absolute(file), resolved}) {
    for (; at.has_relative_path(); at = at.parent_path()) {
      struct stat info {};
      const bool owned = ::stat(at.c_str(), &info) == 0 &&
                         (info.st_uid == 0 || info.st_uid == ::geteuid() || info.st_uid == owner);
      const bool sticky = S_ISDIR(info.st_mode) && (info.st_mode & S_ISVTX) != 0;
      if (!owned || (!sticky && (info.st_mode & (S_IWGRP | S_IWOTH)) != 0))
        throw failure{fmt::format("another user could replace {0}: run `chown root {1}` and `chmod go-w {1}`",
                                  file.string(), at.string())};
      if (std::filesystem::exists(at / ".holdfast/blobs", error) ||
          std::filesystem::exists(at / "ha-state.json", error))
        throw failure{file.string() +
                      " is among the node's data, which API clients can change: install it elsewhere"};
    }
  }
}

service_account account_of(const service_definition& definition) {
  service_account out{::geteuid(), ::getegid(), {}, definition.capabilities};
  if (!definition.user.empty()) {
    passwd entry{};
    passwd* found = nullptr;
    std::string buffer(16384, '\0');
    if (::getpwnam_r(definition.user.c_str(), &entry, buffer.data(), buffer.size(), &found) != 0 ||
        found == nullptr)
      throw failure{"user " + definition.user + " does not exist on this host"};
    out.uid = entry.pw_uid;
    out.gid = entry.pw_gid;
    for (int count = 0; ::getgrouplist(entry.pw_name, out.gid, out.groups.data(), &count) < 0;)
      out.groups.resize(static_cast<std::size_t>(count));
  }
  if (out.uid == 0 && (definition.has_config() || definition.capabilities != 0))
    throw failure{
        "config and capabilities need a `user` other than root, because a configuration can run programs"};
  return out;
}

} // namespace

loaded_service load_service(const std::filesystem::path& file) {
  require_trusted(file, 0);
  loaded_service out{parse_service_definition(util::read_file(file), file), {}};
  try {
    out.account = account_of(out.definition);
    for (const auto& command : {out.definition.run, out.definition.validate, out.definition.check_command}) {
      if (command.empty())
        continue;
      require_trusted(command[0], out.account.uid);
      if (::access(command[0].c_str(), X_OK) != 0)
        throw failure{command[0] + " is not executable"};
    }
  } catch (const failure& error) {
    throw failure{file.string() + ": " + error.what()};
  }
  return out;
}

} // namespace holdfast::cli
