#include "actors/cluster/formation/peer_exchange.hpp"

#include "actors/cluster/enrolment/cluster_proof.hpp"
#include "actors/protocol/member_protocol.hpp"
#include "crypto/digest.hpp"
#include "crypto/random.hpp"
#include "nodefiles/ha_options.hpp"
#include "util/json_fields.hpp"
#include "util/log_line.hpp"
#include "util/secret_line.hpp"
#include "util/text_input.hpp"
#include "util/values.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>

namespace holdfast::cluster {

using boost::asio::awaitable;
using namespace std::chrono_literals;

namespace {

constexpr std::size_t max_secret_file_bytes = 4096;

std::string query_proof(const std::string& secret, const std::string& fingerprint,
                        const msg::query_peer& call) {
  return net::hmac_sha256_hex(
      secret, fmt::format("holdfast-form-query|{}|{}|{}", fingerprint, call.join, call.nonce));
}

std::string reply_proof(const std::string& secret, const msg::query_peer& call, const std::string& status) {
  return net::hmac_sha256_hex(secret, fmt::format("holdfast-form-reply|{}|{}", call.proof, status));
}

/// systemd copies a credential when the unit starts, and a mounted file stays the same one after a rename outside.
std::string warning_if_fixed(const std::string& path) {
  struct statx about {};
  const bool mounted = ::statx(AT_FDCWD, path.c_str(), 0, 0, &about) == 0 &&
                       (about.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
  if (!mounted && !path.starts_with("/run/credentials/"))
    return {};
  return fmt::format("{} is {}, so a replaced secret may go on admitting hosts until the daemon restarts: {}",
                     path, mounted ? "mounted by itself" : "a systemd credential",
                     mounted ? "mount its directory instead" : "name the original in RS_HA_SECRET_FILE");
}

std::string id_of_secret(const std::string& secret, const std::string& cluster_id) {
  return secret.empty() ? "" : net::hmac_sha256_hex(secret, "holdfast-form-id|" + cluster_id);
}

} // namespace

awaitable<std::string> peer_exchange::load_secret() {
  if (config_.formation.secret_file.empty())
    co_return std::string();
  const auto read = std::make_shared<util::secret_line>();
  const auto header = std::make_shared<std::string>();
  auto work = [read, header, path = config_.formation.secret_file]() -> io_error {
    try {
      const auto bytes = util::read_file(path, max_secret_file_bytes);
      *header = util::header_line(bytes, path);
      *read = util::find_secret(bytes, path);
      if (read->warning.empty())
        read->warning = warning_if_fixed(path);
    } catch (const util::input_error& error) {
      return error.what();
    }
    if (util::trim(read->text).size() >= min_shared_secret_bytes)
      return {};
    return read->number == 1 ? "the first line of " + path + " is too short"
                             : fmt::format("line {} of {} is too short", read->number, path);
  };
  const auto error = co_await files_.run(std::move(work));
  secret_ = error.empty() ? util::trim(read->text) : "";
  header_ = util::trim(*header);
  if (std::exchange(warning_, read->warning) != read->warning && !warning_.empty())
    msg::log_line("settings").with("warning", warning_).warn();
  if (error.empty())
    co_return error;
  co_return fmt::format("The shared secret cannot be used ({}): write at least {} random characters to that "
                        "file, and let the daemon's user read it",
                        error, min_shared_secret_bytes);
}

awaitable<msg::result<msg::peer_status>> peer_exchange::ask(std::string api_url, bool join) {
  const auto secret = secret_;
  if (secret.empty())
    co_return msg::failure("this host has no shared secret");
  net::http_client client(config_.executor);
  // A query without a proof is refused, but shows the certificate.
  auto response = co_await post_to_node(client, api_url, "form", "{}", 4s);
  if (response.failure)
    co_return msg::failure(response.failure.message);
  net::http_client_options pinned;
  pinned.verify = net::verify_mode::fingerprint;
  pinned.fingerprint = client.last_fingerprint();
  client.reconfigure(pinned);
  msg::query_peer call{.nonce = net::random_hex(16), .join = join};
  call.proof = query_proof(secret, pinned.fingerprint, call);
  response = co_await post_to_node(client, api_url, "form", json::encode(call), join ? 60s : 4s);
  if (response.failure)
    co_return msg::failure(response.failure.message);
  if (response.status != 200)
    co_return msg::failure(protocol::decode_error(response.status, response.body).messages.front());
  const auto reply = json::decode<msg::peer_reply>(response.body);
  auto status = reply ? json::decode<msg::peer_status>(reply->status) : std::nullopt;
  if (!status || !net::same_secret(reply->proof, reply_proof(secret, call, reply->status)))
    co_return msg::failure("it does not prove that it has the shared secret");
  co_return std::move(*status);
}

bool peer_exchange::is_authentic(const msg::query_peer& call) const {
  return !secret_.empty() &&
         net::same_secret(call.proof, query_proof(secret_, config_.own_fingerprint(), call));
}

msg::peer_reply peer_exchange::reply_to(const msg::query_peer& call, const msg::peer_status& status) const {
  auto text = json::encode(status);
  auto proof = reply_proof(secret_, call, text);
  return {std::move(text), std::move(proof)};
}

std::string peer_exchange::secret_id(const std::string& cluster_id) const {
  return id_of_secret(secret_, cluster_id);
}

std::string peer_exchange::header_id(const std::string& cluster_id) const {
  return id_of_secret(header_, cluster_id);
}

} // namespace holdfast::cluster
