#include "tools/runner/config_source.hpp"

#include "tools/client/documents/json_access.hpp"
#include "tools/runner/dhcp/dhcp_state.hpp"
#include "util/base64.hpp"
#include "util/shell_word.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace holdfast::cli {

namespace {

config_set config_of_keys(const value& page, const std::string& prefix) {
  config_set out;
  out.read_at = number(page, "Revision");
  const auto cursor = text(page, "Cursor");
  out.timeline = cursor.substr(cursor.find('-') + 1);
  for (const auto& one : json::array_at(page, "Keys")) {
    const auto key = text(one, "Key");
    const auto content = net::from_base64(json::text_at(one, "Value"));
    if (!key.starts_with(prefix) || json::member(one, "Value") == nullptr || !content)
      throw failure{"the runner has no permission to read " + key};
    out.files[key.substr(prefix.size())] = *content;
    if (flag(one, "Sealed"))
      out.secrets.push_back(*content);
    out.revision = std::max(out.revision, number(one, "Revision"));
  }
  if (out.files.empty())
    out.defect = fmt::format("there are no keys below {}: run `holdfast kv push DIRECTORY {}`", prefix,
                             util::shell_operand(prefix));
  if (!text(page, "Next").empty())
    out.defect = "the keys below " + prefix + " exceed 2000 files or 6 MiB";
  return out;
}

std::vector<std::string> virtual_ipv4_addresses(const value& state) {
  std::vector<std::string> out;
  if (flag(state, "LoadBalanced"))
    return out;
  out.emplace_back(net::without_prefix(json::text_at(state, "VirtAddr")));
  for (const auto& one : json::array_at(state, "ExtraVirtAddrs"))
    out.emplace_back(net::without_prefix(json::text(one)));
  std::erase_if(out, [](const std::string& ip) { return !parse_ipv4(ip); });
  return out;
}

} // namespace

config_source key_source(std::string prefix) {
  return [prefix = std::move(prefix),
          cursor = std::string()](member_client& client, bool always) mutable -> std::optional<config_set> {
    const auto changes = client.poll_keys({{"prefix", prefix}, {"values", "false"}}, always ? "" : cursor,
                                          std::chrono::milliseconds(400));
    if (!flag(changes, "Reset") && json::array_at(changes, "Keys").empty() &&
        json::array_at(changes, "Deleted").empty()) {
      cursor = text(changes, "Cursor");
      return std::nullopt;
    }
    auto list = make_request("GET", "kv", {{"prefix", prefix}, {"decode", "true"}});
    list.limit = std::chrono::seconds(30);
    const auto page = parse_json(client.call(list).body, "the response");
    auto out = config_of_keys(page, prefix);
    cursor = text(page, "Cursor");
    return out;
  };
}

config_source dnsmasq_source(dnsmasq_settings wanted, const service_account& account) {
  return [wanted = std::move(wanted), poller = dhcp_state_poller(account),
          known = std::string()](member_client& client, bool always) mutable -> std::optional<config_set> {
    if (!always)
      std::this_thread::sleep_for(std::chrono::milliseconds(500));
    const auto revision_of = [&client](const char* kind) -> std::uint64_t {
      return std::strtoull(client.call(make_request("HEAD", kind)).header("x-holdfast-revision").c_str(),
                           nullptr, 10);
    };
    const std::array revisions{revision_of("subnets"), revision_of("reservations")};
    auto used = wanted;
    if (used.listen.empty())
      used.listen = virtual_ipv4_addresses(client.get("system/consensus/state"));
    const auto& state = poller.poll(client, wanted, revisions[0]);
    auto version = fmt::format("{} {} {}", fmt::join(revisions, " "), fmt::join(used.listen, " "),
                               fmt::join(state.missing_files, " "));
    version += fmt::format(" {} {};{}", state.boot_port, fmt::join(state.loaders.missing, " "),
                           fmt::join(state.loaders.unreadable, " "));
    for (const auto& [address, lease] : state.held)
      version += fmt::format(" {}={}", address, lease.mac);
    for (const auto& [name, addresses] : state.links)
      version += fmt::format(" {}:{}", name, fmt::join(addresses, ","));
    if (version == known && !always)
      return std::nullopt;
    auto out = render_dnsmasq(client.get("subnets"), client.get("reservations"), used, state);
    out.revision = out.read_at = std::ranges::max(revisions);
    known = version;
    return out;
  };
}

std::string redact_secrets(std::string_view message, const std::vector<std::string>& secrets) {
  constexpr std::size_t shortest = 4; // shorter words occur in any base64 by chance
  std::string out;
  while (!message.empty()) {
    const auto word =
        message.substr(0, std::max<std::size_t>(message.find_first_of(" \t\r\n'\"`<>[](){},;:=.\\"), 1));
    const bool secret = std::ranges::any_of(secrets, [word](const std::string& one) {
      return word.size() >= shortest ? one.find(word) != std::string::npos : one == word;
    });
    out += secret ? "***" : word;
    message.remove_prefix(word.size());
  }
  return out;
}

} // namespace holdfast::cli
