#include "tools/client/local_member.hpp"

#include "net/http/http_client.hpp"
#include "net/tls/signature.hpp"
#include "nodefiles/backup_timer.hpp"
#include "nodefiles/certificate_file.hpp"
#include "nodefiles/ha_state_store.hpp"
#include "nodefiles/local_access.hpp"
#include "store/enrolment_state.hpp"
#include "tools/client/known_node.hpp"
#include "util/ip_text.hpp"

namespace holdfast::cli {

local_member read_local_member(const std::string& base_root, const std::string& endpoint) {
  std::string ignored;
  const auto url = net::parse_url(endpoint, default_api_port, ignored);
  if (base_root.empty() || !url ||
      (url->host != "localhost" && !net::is_loopback(url->host) &&
       place_of(endpoint) != place_of(local_endpoint(base_root, ""))))
    return {};
  auto& files = cluster::real_files();
  const auto state = cluster::ha_state_store(files, base_root).peek();
  const auto owner = cluster::load_owner_credential(base_root);
  if (!state && owner.token.empty()) { // the backup's unit sees no other file
    const auto shown = cluster::load_backup_account(base_root).fingerprints;
    return {"", "", {shown.begin(), shown.end()}};
  }
  // A pair has a cluster token too, from the first contact of its nodes.
  const bool shares_token =
      state && !state->roots.empty() && (state->consensus_enabled || msg::synchronous(*state));
  local_member out{shares_token ? state->token : "", owner.token, {}};
  if (!owner.fingerprint.empty())
    out.fingerprints.insert(owner.fingerprint);
  for (const auto& pem :
       {cluster::read_state_file(files, base_root + "/server.crt", std::size_t{1} << 20, ignored)
            .value_or(""),
        cluster::load_certificate(files, base_root).cert}) {
    try {
      if (!pem.empty())
        out.fingerprints.insert(net::pem_fingerprint(pem));
    } catch (const net::identity_error&) { // the daemon cannot be serving that one
    }
  }
  return out;
}

std::string local_endpoint(const std::string& base_root, const std::string& port) {
  const auto daemon = net::parse_https_url(cluster::load_local_api_url(base_root))
                          .value_or(net::ip_endpoint{"127.0.0.1", default_api_port});
  return net::https_url(daemon.address, net::parse_port(port).value_or(daemon.port));
}

} // namespace holdfast::cli
