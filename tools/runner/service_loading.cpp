// Checks a service file against this host.
#include "tools/client/documents/document.hpp"
#include "tools/runner/service_definition.hpp"
#include "tools/runner/service_order.hpp"
#include "tools/runner/trusted_path.hpp"
#include "util/text_input.hpp"

#include <fmt/format.h>
#include <grp.h>
#include <pwd.h>
#include <unistd.h>

namespace holdfast::cli {

namespace {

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
      if (!command.empty())
        require_trusted_program(command[0], out.account.uid);
    }
    for (const auto& path : out.definition.writable_paths) {
      if (std::error_code ignored; !std::filesystem::exists(path, ignored))
        throw failure{"writable_paths: " + path + " does not exist: create it for the service's user"};
    }
    auto all = read_service_files(file.parent_path());
    all[file.stem()] = out.definition;
    require_valid_order(all, file.stem());
  } catch (const failure& error) {
    throw failure{file.string() + ": " + error.what()};
  }
  return out;
}

} // namespace holdfast::cli
