#include "actors/cluster/upkeep/certificate_rules.hpp"

#include "crypto/certificate_memory.hpp"
#include "crypto/trust_roots.hpp"
#include "net/http/http_client.hpp"
#include "net/tls/api_ca.hpp"
#include "net/tls/ca_limits.hpp"
#include "net/tls/generated_certificate.hpp"
#include "net/tls/signature.hpp"
#include "store/entry_kinds.hpp"
#include "util/ip_text.hpp"

#include <string>

namespace holdfast::cluster {

namespace {

/// Of the record when it will do; empty: it does not.
std::string fingerprint_of_good(const msg::certificate_record& record, const net::certificate_names& names,
                                const msg::api_ca_record& ca, std::chrono::system_clock::time_point now) {
  if (record.cert.empty())
    return {};
  try {
    const auto shown = net::read_once(record.cert, net::read_certificate);
    const auto& info = shown.info();
    const bool good = record.given || (!net::dates_need_renewal(info, now) && net::answers_for(info, names) &&
                                       (!ca.is_issuing() || net::names_issuer(record.cert, ca.cert)));
    return good ? info.fingerprint : std::string();
  } catch (const net::identity_error&) {
    return {};
  }
}

/// Behind a load balancer, members present the cluster's certificate at their own addresses too.
void add_names_of_members(const msg::cluster_facts& facts, std::vector<std::string>& names) {
  for (const auto& [id, member] : facts.members) {
    std::string ignored;
    if (const auto url = net::parse_url(member.api_url, 1, ignored))
      names.push_back(url->host);
    names.emplace_back(net::without_port(member.consensus_addr));
    names.push_back(member.name);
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
                                                        const std::vector<std::string>& added_names,
                                                        const msg::api_ca_record& ca) {
  // Members of 0.1.0 show their own ones.
  const bool shown =
      facts.global && facts.global->consensus_enabled && facts.format() >= msg::member_keys_format;
  if (!shown || is_locked(facts))
    return std::nullopt;
  std::vector<std::string> further;
  if (ca.is_issuing() && facts.global->load_balanced)
    add_names_of_members(facts, further);
  further.insert(further.end(), added_names.begin(), added_names.end());
  const auto names = net::names_within(net::limits_of(ca.cert), names_of_cluster(*facts.global, further));
  const auto present = fingerprint_of_good(facts.certificate, names, ca, now);
  if (!present.empty() && present == facts.global->api_fingerprint)
    return std::nullopt;
  if (!present.empty())
    return facts.certificate;
  if (ca.issues && ca.is_pending())
    return std::nullopt;
  // Whoever had the key of a replaced CA had this key too.
  const auto& last = facts.certificate;
  const bool new_key = last.given || last.cert.empty() || (ca.issues && net::names_other_api_ca(last.cert, ca.cert));
  const auto key = new_key ? std::string() : last.key;
  const auto made = ca.issues ? net::issue_certificate({ca.cert, ca.key}, names, key) : net::make_self_signed(names);
  return msg::certificate_record{.cert = made.cert, .key = made.key, .given = false};
}

bool is_api_ca_due(const msg::cluster_facts& facts, const msg::api_ca_record& ca) {
  // Until a newer root signs, secrets are sealed with a key that the intruder has (secret_seal.hpp).
  return ca.is_pending() &&
         (facts.roots.empty() || net::rank_of(net::to_certificates(facts.roots)).signs >= facts.trust.cut_below);
}

bool presents_supplied(const msg::cluster_facts& facts, const msg::api_ca_record& ca,
                       const std::string& supplied) {
  if (supplied.empty() || !ca.prefers_supplied || facts.certificate.given || !facts.global)
    return false;
  const auto front = front_of(*facts.global);
  return front.load_balanced || ca.was_pair || net::matches_any(supplied, net::names_among({front.virtual_ip}));
}

} // namespace holdfast::cluster
