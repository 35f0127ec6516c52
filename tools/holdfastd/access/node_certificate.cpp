#include "tools/holdfastd/access/node_certificate.hpp"

#include "crypto/certificate_memory.hpp"
#include "net/http/http_client.hpp"
#include "net/tls/api_ca.hpp"
#include "net/tls/ca_limits.hpp"
#include "net/tls/signature.hpp"
#include "nodefiles/state_file.hpp"
#include "store/enrolment_state.hpp"
#include "tools/holdfastd/start/stored_addresses.hpp"
#include "util/ip_text.hpp"
#include "util/json_fields.hpp"

#include <algorithm>

namespace holdfast::daemon {

namespace {

constexpr const char* generated_list_file = "generated-certificates.json";
constexpr const char* node_ca_file = "node-ca.crt";
constexpr const char* separate_cert_file = "/node.crt";
constexpr const char* separate_key_file = "/node.key";

bool is_missing(const std::string& path) {
  std::error_code error;
  return !std::filesystem::exists(path, error) && !error;
}

void require_done(const cluster::io_error& error) {
  if (!error.empty())
    throw net::tls_error(error);
}

std::string generated_list_path(const settings& options) {
  return options.base_root + "/" + generated_list_file;
}

void save_generated_certificates(const settings& options, const std::vector<std::string>& list) {
  require_done(cluster::write_atomically(cluster::real_files(), options.base_root, generated_list_file,
                                         json::encode(list)));
}

net::certificate_names with_names_of_host(std::vector<std::string> names) {
  const auto host = net::names_of_this_host();
  names.insert(names.begin(), host.dns.begin(), host.dns.end());
  names.insert(names.begin(), host.ips.begin(), host.ips.end());
  return net::names_among(names);
}

} // namespace

std::vector<std::string> names_of_node(const settings& options, const msg::ha_state& state,
                                       const std::string& hostname) {
  const auto addresses = addresses_for(options, state);
  std::vector<std::string> names{hostname, addresses.api, addresses.advertised,
                                 std::string(net::without_port(state.consensus_addr)),
                                 std::string(net::without_port(state.bind_addr))};
  std::string ignored;
  if (const auto url = net::parse_url(state.api_url, options.api_port, ignored))
    names.push_back(url->host);
  if (msg::synchronous(state)) // a pair has no cluster certificate for its virtual IP
    names.emplace_back(net::without_prefix(state.virt_addr));
  std::erase_if(names, [](const std::string& name) { return name.empty() || net::is_unspecified(name); });
  return names;
}

bool lacks_names(const std::string& chain, const std::vector<std::string>& names) {
  return !net::covers(net::read_once(chain, net::read_certificate).info(),
                      net::names_within(net::limits_of(chain), net::names_among(names)));
}

net::pem_pair load_node_certificate(const settings& options, const std::vector<std::string>& names) {
  const auto separate = options.base_root + separate_cert_file;
  const auto separate_key = options.base_root + separate_key_file;
  const bool generates = is_missing(options.tls_cert_path());
  if (generates) {
    require_done(cluster::remove_state_file(cluster::real_files(), generated_list_path(options)));
    if (is_missing(options.tls_key_path()))
      net::write_api_certificate(options.tls_cert_path(), options.tls_key_path(),
                                 net::make_self_signed(with_names_of_host(names)));
  }
  auto pair = net::load_or_make_api_certificate(options.tls_cert_path(), options.tls_key_path());
  if (generates)
    require_done(cluster::write_atomically(cluster::real_files(), options.base_root, node_ca_file,
                                           net::make_node_ca(pair.key)));
  if (!is_missing(separate) && net::is_marked_as_cluster_certificate(pair)) {
    pair = net::load_or_make_api_certificate(separate, separate_key);
  } else if (!is_missing(separate)) {
    for (const auto& path : {separate, separate_key})
      require_done(cluster::remove_state_file(cluster::real_files(), path));
  }
  // Releases up to 0.3.0 kept no list, so their certificate is recognized by its form, once.
  if (is_missing(generated_list_path(options)))
    save_generated_certificates(options, net::is_operator_certificate(pair.cert) ? std::vector<std::string>()
                                                                                 : std::vector{pair.cert});
  return pair;
}

std::vector<std::string> load_generated_certificates(const settings& options) {
  cluster::io_error ignored;
  const auto text = cluster::read_state_file(cluster::real_files(), generated_list_path(options),
                                             std::size_t{1} << 20, ignored);
  return json::decode<std::vector<std::string>>(text.value_or("")).value_or(std::vector<std::string>());
}

std::string load_node_ca(const settings& options, const net::pem_pair& served) {
  cluster::io_error ignored;
  const auto pem = cluster::read_state_file(cluster::real_files(), options.base_root + "/" + node_ca_file,
                                            std::size_t{1} << 16, ignored);
  try {
    return pem && net::have_same_key(*pem, served.cert) ? net::leaf_of(*pem) : std::string();
  } catch (const net::identity_error&) {
    return {};
  }
}

net::pem_pair make_separate_certificate(const settings& options, const std::vector<std::string>& names,
                                        const net::pem_pair& ca) {
  auto pair = net::issue_certificate(ca, with_names_of_host(names));
  save_generated_certificates(options, {pair.cert});
  net::write_api_certificate(options.base_root + separate_cert_file, options.base_root + separate_key_file,
                             pair);
  return pair;
}

std::optional<net::pem_pair> renew_node_certificate(const settings& options, const net::pem_pair& served,
                                                    const std::vector<std::string>& names,
                                                    const net::pem_pair& ca) {
  const auto before = load_generated_certificates(options);
  if (std::ranges::count(before, served.cert) == 0)
    return std::nullopt;
  // The node's CA has vouched for the replaced API CA, so clients must stop relying on it too.
  if (!ca.cert.empty() && net::names_other_api_ca(served.cert, ca.cert))
    require_done(cluster::remove_state_file(cluster::real_files(), options.base_root + "/" + node_ca_file));
  const auto all_names = with_names_of_host(names);
  net::pem_pair next(
      ca.cert.empty() ? net::sign_again(served, all_names)
                      : net::issue_certificate(ca, all_names, served.key, load_node_ca(options, served)).cert,
      served.key);
  if (lacks_names(next.cert, names)) // it would be renewed forever
    throw net::tls_error("a new certificate does not hold all names of this node");
  // The list is written first: after a crash, the file's certificate must be in it. Entries after `served` were never used.
  auto list = before;
  list.erase(std::ranges::find(list, served.cert) + 1, list.end());
  net::append_generated(list, next.cert);
  save_generated_certificates(options, list);
  const auto separate = options.base_root + separate_cert_file;
  if (net::replace_certificate(is_missing(separate) ? options.tls_cert_path() : separate, served.cert,
                               next.cert))
    return next;
  save_generated_certificates(options, before);
  return std::nullopt;
}

} // namespace holdfast::daemon
