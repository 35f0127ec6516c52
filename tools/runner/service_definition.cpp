#include "tools/runner/service_definition.hpp"

#include "nodefiles/service_files.hpp"
#include "store/key_records.hpp"
#include "tools/client/documents/yaml_reader.hpp"
#include "tools/runner/locks/cluster_lock.hpp"
#include "util/text_input.hpp"
#include "util/values.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <linux/capability.h>

#include <csignal>
#include <map>

namespace holdfast::cli {

namespace {

template <class T>
T choose_word(const std::string& word, const std::map<std::string, T>& known,
              std::string_view optional_prefix = {}) {
  const auto lower = util::to_lower(word);
  const auto found =
      known.find(lower.substr(lower.starts_with(optional_prefix) ? optional_prefix.size() : 0));
  if (found != known.end())
    return found->second;
  std::string names;
  for (const auto& one : known)
    names.append(names.empty() ? "" : ", ").append(one.first);
  throw failure{fmt::format("'{}' is not one of {}", word, names)};
}

void read_fields(const value& object,
                 const std::map<std::string, std::function<void(const value&)>>& readers) {
  if (!object.IsObject())
    throw failure{"expected a map of settings"};
  std::set<std::string> seen;
  for (const auto& [name, field] : object.GetObject()) {
    const auto read = choose_word(string_of(name), readers);
    try {
      if (!seen.insert(util::to_lower(json::text(name))).second)
        throw failure{"is given twice"};
      read(field);
    } catch (const failure& error) {
      throw failure{fmt::format("{}: {}", json::text(name), error.what())};
    }
  }
}

std::string scalar_of(const value& field) {
  if (!field.IsString() || json::text(field).find('\0') != std::string_view::npos)
    throw failure{"expected a single value; put text with {braces} in quotes"};
  return string_of(field);
}

std::vector<std::string> scalars_of(const value& field) {
  if (!field.IsArray())
    throw failure{"expected a list such as [a, b]"};
  std::vector<std::string> out;
  for (const auto& item : field.GetArray())
    out.push_back(scalar_of(item));
  return out;
}

std::vector<std::string> command_of(const value& field) {
  if (!field.IsArray() || field.Empty() || !scalar_of(field[0]).starts_with('/'))
    throw failure{
        "expected a list that begins with a full path, such as [/usr/bin/app, --flag]; no shell is used"};
  return scalars_of(field);
}

socket_check socket_check_of(const std::string& url) {
  const bool http = url.starts_with("http://");
  const auto rest = http || url.starts_with("tcp://") ? url.substr(url.find("//") + 2) : "";
  const auto slash = std::min(rest.find('/'), rest.size());
  auto address = http ? net::parse_host_port(rest.substr(0, slash), 80) : net::parse_host_port(rest);
  if (address && address->address == "localhost")
    address->address = "127.0.0.1";
  if (!address || !net::is_ip(address->address) ||
      std::ranges::any_of(url, [](unsigned char c) { return c <= ' '; }))
    throw failure{"expected http://IP[:PORT]/PATH, tcp://IP:PORT, or a command as a list"};
  return {*address, http && slash == rest.size() ? "/" : rest.substr(slash)};
}

std::string key_prefix_of(std::string word) {
  if (word.ends_with('/'))
    word.pop_back();
  if (const auto defect = msg::key_name_defect(word); !defect.empty())
    throw failure{"expected a key prefix such as lb/: " + defect};
  return word + '/';
}

/// None of these leads to root.
std::uint64_t capabilities_of(const std::vector<std::string>& words) {
  std::uint64_t out = 0;
  for (const auto& word : words)
    out |= 1ULL << choose_word<unsigned>(word,
                                         {{"net_bind_service", CAP_NET_BIND_SERVICE},
                                          {"net_raw", CAP_NET_RAW},
                                          {"net_admin", CAP_NET_ADMIN},
                                          {"ipc_lock", CAP_IPC_LOCK},
                                          {"sys_nice", CAP_SYS_NICE}},
                                         "cap_");
  return out;
}

int stop_signal_of(const std::string& word) {
  return choose_word<int>(word,
                          {{"term", SIGTERM},
                           {"int", SIGINT},
                           {"quit", SIGQUIT},
                           {"hup", SIGHUP},
                           {"usr1", SIGUSR1},
                           {"usr2", SIGUSR2},
                           {"winch", SIGWINCH}},
                          "sig");
}

std::vector<std::string> service_names_of(const value& field) {
  auto out = field.IsString() ? std::vector{scalar_of(field)} : scalars_of(field);
  for (const auto& name : out) {
    if (!cluster::is_service_name(name))
      throw failure{"'" + name + "' is not the name of a service: give its file name without .yaml"};
  }
  return out;
}

std::vector<std::string> writable_paths_of(const value& field) {
  auto out = field.IsString() ? std::vector{scalar_of(field)} : scalars_of(field);
  for (const auto& path : out) {
    if (!path.starts_with('/') || path.find_first_not_of("/.") == std::string::npos)
      throw failure{"expected a full path below /, not '" + path + "'"};
  }
  return out;
}

/// Errors never quote a value, which may be a secret.
std::map<std::string, std::string> environment_of(const value& field) {
  if (!field.IsObject())
    throw failure{"expected a map such as {NAME: value}"};
  std::map<std::string, std::string> out;
  for (const auto& [key, one] : field.GetObject()) {
    const auto name = string_of(key);
    const auto is_word = [](unsigned char c) { return (c < 0x80 && std::isalnum(c) != 0) || c == '_'; };
    if (name.empty() || !std::ranges::all_of(name, is_word) || std::isdigit(name.front()) != 0)
      throw failure{"a name consists of letters, digits and '_'; write NAME: value"};
    if (name == "HOLDFAST_FENCE" || name == "HOLDFAST_SERVICE")
      throw failure{name + " is set by the runner"};
    if (!one.IsString() || json::text(one).find('\0') != std::string_view::npos)
      throw failure{name + " needs a single value; put it in quotes"};
    if (!out.emplace(name, string_of(one)).second)
      throw failure{name + " is given twice"};
  }
  return out;
}

void require_consistent(const service_definition& service) {
  if (service.run.empty())
    throw failure{"add `run`, the command of the service"};
  auto words = fmt::format("{} {}", fmt::join(service.run, " "), fmt::join(service.check_command, " "));
  for (const auto& variable : service.environment)
    words += ' ' + variable.second;
  const bool names_config = words.find("{config}") != std::string::npos;
  if (!service.has_config() && (names_config || !service.validate.empty() || service.reload_signal != 0))
    throw failure{"validate, reload and {config} need `config`, a key prefix"};
}

std::string loader_directory_of(const value& field) {
  auto out = scalar_of(field);
  if (!out.starts_with('/'))
    throw failure{"expected the full path of a directory, such as /usr/lib/ipxe"};
  return out;
}

void apply_dnsmasq(const value& field, service_definition& out) {
  if (!out.active_only || !out.run.empty() || !out.validate.empty() || !out.config_prefix.empty() ||
      out.reload_signal != 0)
    throw failure{"dnsmasq needs `where: active`, and replaces run, validate, config and reload"};
  auto& wanted = out.dnsmasq.emplace();
  out.run = {"/usr/sbin/dnsmasq",
             "--keep-in-foreground",
             "--conf-file={config}/dnsmasq.conf",
             "--dhcp-hostsfile={config}/hosts",
             "--dhcp-optsfile={config}/options",
             "--dhcp-leasefile={runtime}/../leases",
             "--pid-file",
             "--log-facility={runtime}/dnsmasq.log"};
  std::optional<bool> authoritative;
  const auto boolean = [](auto& into) {
    return [&into](const value& one) { into = read_bool("the value", scalar_of(one)); };
  };
  const auto boot_file = [&wanted](const char* client) {
    return [&wanted, client](const value& one) {
      const auto& file = wanted.boot[client] = scalar_of(one);
      if (file.empty() || std::ranges::any_of(file, [](char c) { return c < ' ' || c > '~'; }))
        throw failure{"expected a file name such as files/ipxe.efi"};
    };
  };
  const auto boot = [&boot_file](const value& one) {
    read_fields(one, {{"bios", boot_file("bios")},
                      {"uefi", boot_file("uefi")},
                      {"arm64", boot_file("arm64")},
                      {"ipxe", boot_file("ipxe")}});
  };
  const auto arguments = [&](const value& one) {
    for (const auto& word : scalars_of(one)) {
      out.run.push_back(word);
      for (const auto* part : {"boot", "pxe", "--conf-", "-M", "67,"})
        wanted.boot_in_arguments = wanted.boot_in_arguments || word.find(part) != std::string::npos;
      for (const auto* part : {"dhcp-range", "shared-network", "bridge-interface", "--conf-", "-F"})
        wanted.ranges_in_arguments = wanted.ranges_in_arguments || word.find(part) != std::string::npos;
    }
  };
  if (!field.IsNull())
    read_fields(field, {
                           {"tftp", boolean(wanted.tftp)},
                           {"authoritative", boolean(authoritative)},
                           {"client_ids", boolean(wanted.client_ids)},
                           {"boot", boot},
                           {"loaders", [&](const value& one) { wanted.loaders = loader_directory_of(one); }},
                           {"listen", [&](const value& one) { wanted.listen = scalars_of(one); }},
                           {"arguments", arguments},
                       });
  wanted.authoritative = authoritative.value_or(false);
  if (!authoritative)
    out.warnings.emplace_back("dnsmasq is not authoritative by default. Add `authoritative: "
                              "true` if it is the only DHCP server, or else `authoritative: false`");
  if (!std::ranges::all_of(wanted.listen, [](const std::string& ip) {
        return net::is_ip(ip) && net::same_family(ip, "0.0.0.0");
      }))
    throw failure{"listen: expected IPv4 addresses"};
  if (!wanted.loaders.empty() && !wanted.tftp)
    throw failure{"loaders: they are served over TFTP, so add `tftp: true` or remove `loaders`"};
  if (wanted.tftp)
    out.run.insert(out.run.end(),
                   {"--enable-tftp", wanted.loaders.empty() ? "--tftp-root={files}" : "--tftp-root={tftp}"});
  out.validate = out.run;
  out.validate.emplace_back("--test");
  out.reload_signal = SIGHUP;
  out.user = out.user.empty() ? "dnsmasq" : out.user;
  out.capabilities |= capabilities_of({"net_bind_service", "net_raw", "net_admin"});
}

service_definition definition_of(const value& doc) {
  service_definition out;
  std::optional<bool> active_only;
  const value* dnsmasq = nullptr;
  const auto duration = [](std::chrono::milliseconds& into) {
    return [&into](const value& one) { into = parse_lock_ttl(scalar_of(one)); };
  };
  const auto check = [&out](const value& one) {
    if (one.IsArray())
      out.check_command = command_of(one);
    else
      out.check_socket = socket_check_of(scalar_of(one));
  };
  const std::map<std::string, bool> places{{"active", true}, {"all", false}};
  const std::map<std::string, int> signals{
      {"hup", SIGHUP}, {"usr1", SIGUSR1}, {"usr2", SIGUSR2}, {"restart", 0}};
  read_fields(
      doc,
      {
          {"where", [&](const value& one) { active_only = choose_word(scalar_of(one), places); }},
          {"run", [&](const value& one) { out.run = command_of(one); }},
          {"validate", [&](const value& one) { out.validate = command_of(one); }},
          {"config", [&](const value& one) { out.config_prefix = key_prefix_of(scalar_of(one)); }},
          {"reload",
           [&](const value& one) { out.reload_signal = choose_word(scalar_of(one), signals, "sig"); }},
          {"check", check},
          {"user",
           [&](const value& one) {
             out.user = scalar_of(one);
             if (out.user.empty())
               throw failure{"is empty"};
           }},
          {"capabilities", [&](const value& one) { out.capabilities = capabilities_of(scalars_of(one)); }},
          {"ttl", duration(out.ttl)},
          {"start_timeout", duration(out.start_timeout)},
          {"stop_timeout", duration(out.stop_timeout)},
          {"stop_signal",
           [&](const value& one) {
             out.stop_signal = stop_signal_of(scalar_of(one));
             out.stopping =
                 out.stopping.value_or(stop_mode::all); // the field's meaning in 0.4.0, which added it
           }},
          {"stop_mode", [&](const value& one) { out.stopping = parse_stop_mode(scalar_of(one)); }},
          {"after", [&](const value& one) { out.after = service_names_of(one); }},
          {"environment", [&](const value& one) { out.environment = environment_of(one); }},
          {"writable_paths", [&](const value& one) { out.writable_paths = writable_paths_of(one); }},
          {"dnsmasq", [&](const value& one) { dnsmasq = &one; }},
      });
  if (!active_only)
    throw failure{"add `where: active` or `where: all`"};
  out.active_only = *active_only;
  if (dnsmasq != nullptr)
    apply_dnsmasq(*dnsmasq, out);
  require_consistent(out);
  return out;
}

} // namespace

stop_mode parse_stop_mode(const std::string& word) {
  return choose_word<stop_mode>(
      word, {{"staged", stop_mode::staged}, {"first", stop_mode::first}, {"all", stop_mode::all}});
}

service_definition parse_service_definition(const std::string& bytes, const std::string& source) {
  const auto doc = read_yaml(util::decode_text(bytes, source), source, yaml_scalars::as_written, {});
  try {
    return definition_of(doc);
  } catch (const failure& error) {
    throw failure{source + ": " + error.what()};
  }
}

} // namespace holdfast::cli
