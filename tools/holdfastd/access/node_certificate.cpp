#include "tools/holdfastd/access/node_certificate.hpp"

#include "net/http/http_client.hpp"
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
constexpr std::size_t max_generated_listed = 16;

std::string generated_list_path(const settings& options) {
  return options.base_root + "/" + generated_list_file;
}

void save_generated_certificates(const settings& options, const std::vector<std::string>& list) {
  const auto error = cluster::write_atomically(cluster::real_files(), options.base_root, generated_list_file,
                                               json::encode(list));
  if (!error.empty())
    throw net::tls_error(error);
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

net::pem_pair load_node_certificate(const settings& options, const std::vector<std::string>& names) {
  const auto missing = [](const std::string& path) {
    std::error_code error;
    return !std::filesystem::exists(path, error) && !error;
  };
  if (missing(options.tls_cert_path())) {
    if (const auto error = cluster::remove_state_file(cluster::real_files(), generated_list_path(options));
        !error.empty())
      throw net::tls_error(error);
    if (missing(options.tls_key_path()))
      net::write_api_certificate(options.tls_cert_path(), options.tls_key_path(),
                                 net::make_self_signed(with_names_of_host(names)));
  }
  auto pair = net::load_or_make_api_certificate(options.tls_cert_path(), options.tls_key_path());
  // Releases up to 0.3.0 kept no list, so their certificate is recognized by its form, once.
  if (missing(generated_list_path(options)))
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

std::optional<net::pem_pair> renew_node_certificate(const settings& options, const net::pem_pair& served,
                                                    const std::vector<std::string>& names) {
  const auto before = load_generated_certificates(options);
  if (std::ranges::count(before, served.cert) == 0)
    return std::nullopt;
  net::pem_pair next(net::sign_again(served, with_names_of_host(names)), served.key);
  if (!net::covers(net::read_certificate(next.cert).info(),
                   net::names_among(names))) // it would be renewed forever
    throw net::tls_error("a new certificate does not hold all names of this node");
  // The list is written first: after a crash, the file's certificate must be in it. Entries after `served` were never used.
  auto list = before;
  list.erase(std::ranges::find(list, served.cert) + 1, list.end());
  if (list.size() >= max_generated_listed)
    list.erase(list.begin() + 1); // the first one is pinned most widely
  list.push_back(next.cert);
  save_generated_certificates(options, list);
  if (net::replace_certificate(options.tls_cert_path(), served.cert, next.cert))
    return next;
  save_generated_certificates(options, before);
  return std::nullopt;
}

} // namespace holdfast::daemon
