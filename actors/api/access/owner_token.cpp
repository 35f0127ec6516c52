#include "actors/api/access/owner_token.hpp"

#include "crypto/digest.hpp"
#include "crypto/random.hpp"
#include "objects/access/identity.hpp"
#include "util/ip_text.hpp"

namespace holdfast::api {

namespace {

/// With --listen, a local client connects to that address and has it as its source.
bool comes_from_this_host(const net::http_head& head) {
  const auto client = net::without_port(head.peer);
  return net::is_loopback(client) || net::same_ip(client, head.local_ip);
}

} // namespace

const std::string& owner_token() {
  static const std::string token = "hfowner1." + net::random_hex(32);
  return token;
}

const std::string& backup_token() {
  static const std::string token = "hfbackup1." + net::random_hex(32);
  return token;
}

bool is_relayed_backup_call(const net::http_head& head) {
  // A request for the stream is relayed only by this node itself, to have the log compacted.
  // PUT backup/key could replace the key.
  const bool presets_key = head.path == "/api/v3/system/backup/key" && head.method == net::http_method::post;
  return (presets_key || head.path == "/api/v3/system/backup/position" ||
          head.path == "/api/v3/system/backup/report" || head.path == "/api/v3/system/standby/stream") &&
         net::same_secret(head.header("authorization"), "Bearer " + backup_token()) &&
         comes_from_this_host(head);
}

identity_ptr owner_identity(const net::http_head& head, std::string_view token, std::string_view instance) {
  const bool owner = net::same_secret(token, owner_token());
  if (!(owner || net::same_secret(token, backup_token())) ||
      (!head.peer_node.empty() && head.peer_node != instance) || !comes_from_this_host(head))
    return nullptr;
  return std::make_shared<const user_identity>(
      std::string(owner ? owner_name : backup_account_name),
      owner ? all_claims() : std::vector{make_claim("system", "backup", "*")}, restriction{});
}

} // namespace holdfast::api
