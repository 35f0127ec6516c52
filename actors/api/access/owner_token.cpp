#include "actors/api/access/owner_token.hpp"

#include "crypto/digest.hpp"
#include "crypto/random.hpp"
#include "objects/access/identity.hpp"
#include "util/ip_text.hpp"

namespace holdfast::api {

const std::string& owner_token() {
  static const std::string token = "hfowner1." + net::random_hex(32);
  return token;
}

identity_ptr owner_identity(const net::http_head& head, std::string_view token, std::string_view instance) {
  if (!net::same_secret(token, owner_token()) || (!head.peer_node.empty() && head.peer_node != instance))
    return nullptr;
  // With --listen, a local client connects to that address and has it as its source.
  const auto client = net::without_port(head.peer);
  if (!net::is_loopback(client) && !net::same_ip(client, head.local_ip))
    return nullptr;
  return std::make_shared<const user_identity>(std::string(owner_name), all_claims(), restriction{});
}

} // namespace holdfast::api
