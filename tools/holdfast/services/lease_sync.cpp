#include "tools/holdfast/services/lease_sync.hpp"

#include "net/http/http_status.hpp"
#include "tools/holdfast/client/json_access.hpp"
#include "tools/holdfast/services/dnsmasq_config.hpp"
#include "util/json_text.hpp"
#include "util/text_input.hpp"
#include "util/timestamp.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <sstream>

namespace holdfast::cli {

namespace {

constexpr std::string_view lease_error = "cannot store leases: ";

std::string lease_path(std::uint32_t address) {
  return fmt::format("leases/{:08X}", address);
}

} // namespace

lease_sync::lease_sync(service_context& service)
    : service_(service), client_(service.client, std::chrono::seconds(1)),
      file_(service.paths.runtime(service.name) / "leases") {
  auto list = make_request("GET", "leases");
  list.limit = std::chrono::seconds(10);
  const auto leases = parse_json(client_.call(list).body, "the response");
  for (const auto& one : leases.GetArray()) {
    const auto address = parse_ipv4(text(one, "Addr"));
    const auto mac = canonical_mac(text(one, "Token"));
    const auto expires = util::parse_timestamp(text(one, "ExpireTime"));
    if (!address || mac.empty() || !expires)
      continue;
    stored_[*address] = {mac, expires->seconds};
    if (expires->seconds > std::time(nullptr))
      stored_text_ += fmt::format("{} {} {} * *\n", expires->seconds, mac, text(one, "Addr"));
  }
  // dnsmasq owns the file but not its directory, so it cannot make the runner read another one.
  std::filesystem::remove(file_);
  write_new_file(file_, stored_text_, service.account.uid, 0600);
  thread_ = periodic_thread([this] {
    store_changes();
    return std::chrono::milliseconds(service_.status.get().error.starts_with(lease_error) ? 1000 : 100);
  });
}

void lease_sync::finish() {
  thread_ = {};
  store_changes();
}

void lease_sync::store_changes() {
  try {
    auto content = util::read_file(file_, std::size_t{64} << 20);
    content.resize(content.rfind('\n') + 1); // whole lines
    if (content == stored_text_)
      return;
    std::string refusal; // one refused lease must not hold up the others
    for (const auto& line : split_words(content, "\n")) {
      lease granted;
      std::string ip;
      std::istringstream(line) >> granted.expires_s >> granted.mac >> ip;
      granted.mac = canonical_mac(granted.mac);
      granted.expires_s = granted.expires_s == 0 ? INT32_MAX : granted.expires_s; // 0 is infinite
      try {
        if (const auto address = parse_ipv4(ip);
            address && !granted.mac.empty() && stored_[*address] != granted)
          store(*address, ip, granted);
      } catch (const error_answer& error) {
        refusal = error.what();
      }
    }
    if (!refusal.empty())
      throw failure{refusal};
    stored_text_ = std::move(content);
    if (service_.status.get().error.starts_with(lease_error))
      service_.report(&msg::service_status::error, "");
  } catch (const std::exception& error) {
    service_.report(&msg::service_status::error, std::string(lease_error) + error.what());
  }
}

void lease_sync::store(std::uint32_t address, const std::string& ip, const lease& granted) {
  auto write = make_request("POST", "leases");
  write.body = msg::json_object()
                   .text("Addr", ip)
                   .text("Token", granted.mac)
                   .text("Strategy", "MAC")
                   .text("State", "ACK")
                   .text("ExpireTime", fmt::format("{:%FT%TZ}", fmt::gmtime(granted.expires_s)))
                   .take();
  // A client has one lease, so it has given up any other address.
  for (auto& [other, old] : stored_) {
    if (other != address && old.mac == granted.mac) {
      client_.call(make_request("DELETE", lease_path(other)), {http_status::not_found});
      old = {};
    }
  }
  if (client_.call(make_request("HEAD", lease_path(address)), {http_status::not_found}).status ==
      http_status::ok) {
    write.method = "PUT";
    write.path = lease_path(address);
  }
  client_.call(write);
  stored_[address] = granted;
}

} // namespace holdfast::cli
