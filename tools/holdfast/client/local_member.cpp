#include "tools/holdfast/client/local_member.hpp"

#include "net/http/http_client.hpp"
#include "net/tls/signature.hpp"
#include "nodefiles/certificate_file.hpp"
#include "nodefiles/ha_state_store.hpp"
#include "store/enrolment_state.hpp"
#include "util/ip_text.hpp"

namespace holdfast::cli {

local_member read_local_member(const std::string& base_root, const std::string& endpoint) {
  std::string ignored;
  const auto url = net::parse_url(endpoint, 8092, ignored);
  if (base_root.empty() || !url || (url->host != "localhost" && !net::is_loopback(url->host)))
    return {};
  auto& files = cluster::real_files();
  const auto state = cluster::ha_state_store(files, base_root).peek();
  if (!state)
    return {};
  local_member out{msg::enrolled(*state) ? state->token : "", {}};
  for (const auto& pem :
       {cluster::read_state_file(files, base_root + "/server.crt", std::size_t{1} << 20, ignored)
            .value_or(""),
        cluster::load_certificate(files, base_root).cert}) {
    if (!pem.empty())
      out.fingerprints.insert(net::pem_fingerprint(pem));
  }
  return out;
}

} // namespace holdfast::cli
