#include "actors/cluster/upkeep/certificate_rules.hpp"

#include "crypto/certificate_memory.hpp"
#include "net/tls/generated_certificate.hpp"
#include "net/tls/signature.hpp"
#include "store/entry_kinds.hpp"
#include "util/ip_text.hpp"

#include <string>

namespace holdfast::cluster {

namespace {

/// Of the record when it will do; empty: it does not.
std::string fingerprint_of_good(const msg::certificate_record& record, const net::certificate_names& names,
                                std::chrono::system_clock::time_point now) {
  if (record.cert.empty())
    return {};
  try {
    const auto shown = net::read_once(record.cert, net::read_certificate);
    const auto& info = shown.info();
    const bool good = record.given || (!net::dates_need_renewal(info, now) && net::answers_for(info, names));
    return good ? info.fingerprint : std::string();
  } catch (const net::identity_error&) {
    return {};
  }
}

} // namespace

net::cluster_front front_at(const std::string& virt_addr, bool load_balanced) {
  return {.virtual_ip = std::string(net::without_prefix(virt_addr)), .load_balanced = load_balanced};
}

net::certificate_names names_of_cluster(const msg::global_record& global,
                                        const std::vector<std::string>& added) {
  auto names = front_of(global).extra_ips;
  names.insert(names.begin(),
               {std::string(net::without_prefix(global.virt_addr)), global.server_hostname, global.ha_id});
  names.insert(names.end(), added.begin(), added.end());
  return net::names_among(names);
}

bool is_locked(const msg::cluster_facts& facts) {
  return facts.global && !facts.global->api_fingerprint.empty() && facts.certificate.cert.empty();
}

std::optional<msg::certificate_record> next_certificate(const msg::cluster_facts& facts,
                                                        std::chrono::system_clock::time_point now,
                                                        const std::vector<std::string>& added_names) {
  // Members of 0.1.0 show their own ones.
  const bool shown =
      facts.global && facts.global->consensus_enabled && facts.format() >= msg::member_keys_format;
  if (!shown || is_locked(facts))
    return std::nullopt;
  const auto names = names_of_cluster(*facts.global, added_names);
  const auto present = fingerprint_of_good(facts.certificate, names, now);
  if (!present.empty() && present == facts.global->api_fingerprint)
    return std::nullopt;
  if (!present.empty())
    return facts.certificate;
  const auto made = net::make_self_signed(names);
  return msg::certificate_record{.cert = made.cert, .key = made.key, .given = false};
}

} // namespace holdfast::cluster
