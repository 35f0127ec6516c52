#include "net/tls/ca_limits.hpp"

#include "crypto/certificate_memory.hpp"
#include "net/tls/signature.hpp"
#include "util/ip_text.hpp"

#include <fmt/format.h>
#include <openssl/x509v3.h>

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <bit>
#include <span>

namespace holdfast::net {

namespace {

constexpr const char* local_host_name = "localhost";

std::string network_text(const ip_prefix& network) {
  const auto* zero = same_family(network.address, "::") ? "::" : "0.0.0.0";
  return fmt::format("{}/{}", with_network(network, zero), network.length);
}

std::string mask_text(const ip_prefix& network) {
  const bool v6 = same_family(network.address, "::");
  return with_network({v6 ? "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff" : "255.255.255.255", network.length},
                      v6 ? "::" : "0.0.0.0");
}

/// An IP constraint is an address followed by a mask of the same size.
std::string limit_text(const GENERAL_NAME* name) {
  int type = 0;
  const auto* value = static_cast<const ASN1_STRING*>(GENERAL_NAME_get0_value(name, &type));
  if (type != GEN_DNS && type != GEN_IPADD)
    return {};
  const std::span bytes(ASN1_STRING_get0_data(value), static_cast<std::size_t>(ASN1_STRING_length(value)));
  if (type == GEN_DNS)
    return {bytes.begin(), bytes.end()};
  const auto size = bytes.size() / 2;
  if (size != sizeof(in_addr) && size != sizeof(in6_addr))
    return {};
  std::array<char, INET6_ADDRSTRLEN> address{};
  ::inet_ntop(size == sizeof(in_addr) ? AF_INET : AF_INET6, bytes.data(), address.data(), address.size());
  unsigned length = 0;
  for (const auto byte : bytes.subspan(size))
    length += static_cast<unsigned>(std::popcount(byte));
  return network_text({address.data(), length});
}

bool includes(const std::string& limit, const std::string& name) {
  if (const auto network = parse_cidr(limit))
    return is_ip(name) && same_family(network->address, name) && same_ip(with_network(*network, name), name);
  const auto host = dns_name(name);
  return host && (*host == limit || host->ends_with("." + limit));
}

bool is_outside(const std::vector<std::string>& limits, const std::string& name) {
  return !limits.empty() &&
         std::ranges::none_of(limits, [&name](const std::string& limit) { return includes(limit, name); });
}

} // namespace

std::vector<std::string> canonical_limits(std::vector<std::string> limits) {
  if (limits.empty())
    return limits;
  limits.insert(limits.end(), {local_host_name, "127.0.0.1", "::1"});
  for (auto& limit : limits) {
    if (is_ip(limit))
      limit += same_family(limit, "::") ? "/128" : "/32";
    if (const auto network = parse_cidr(limit))
      limit = network_text(*network);
  }
  std::ranges::sort(limits);
  limits.erase(std::ranges::unique(limits).begin(), limits.end());
  return limits;
}

std::string name_constraints(const std::vector<std::string>& limits) {
  std::string out = "critical";
  for (const auto& limit : limits) {
    const auto network = parse_cidr(limit);
    out += network ? fmt::format(",permitted;IP:{}/{}", network->address, mask_text(*network))
                   : ",permitted;DNS:" + limit;
  }
  return out;
}

std::vector<std::string> limits_of(const std::string& pem) {
  constexpr std::string_view start = "-----BEGIN CERTIFICATE-----";
  std::vector<std::string> out;
  for (auto at = pem.find(start); at != std::string::npos && out.empty(); at = pem.find(start, at + 1)) {
    const auto cert = read_once(pem.substr(at), read_certificate);
    const std::unique_ptr<NAME_CONSTRAINTS, decltype(&NAME_CONSTRAINTS_free)> constraints(
        static_cast<NAME_CONSTRAINTS*>(
            X509_get_ext_d2i(cert.handle(), NID_name_constraints, nullptr, nullptr)),
        &NAME_CONSTRAINTS_free);
    for (int i = 0; constraints && i < sk_GENERAL_SUBTREE_num(constraints->permittedSubtrees); ++i) {
      if (auto limit = limit_text(sk_GENERAL_SUBTREE_value(constraints->permittedSubtrees, i)->base);
          !limit.empty())
        out.push_back(std::move(limit));
    }
  }
  return out;
}

certificate_names names_within(const std::vector<std::string>& limits, certificate_names names) {
  const auto outside = [&limits](const std::string& name) { return is_outside(limits, name); };
  std::erase_if(names.dns, outside);
  std::erase_if(names.ips, outside);
  if (!limits.empty() && names.dns.empty()) // otherwise some clients apply the limits to the common name
    names.dns.emplace_back(local_host_name);
  return names;
}

std::vector<std::string> names_outside(const std::vector<std::string>& limits,
                                       const certificate_names& names) {
  auto out = names.dns;
  out.insert(out.end(), names.ips.begin(), names.ips.end());
  std::erase_if(out, [&limits](const std::string& name) { return !is_outside(limits, name); });
  return out;
}

} // namespace holdfast::net
