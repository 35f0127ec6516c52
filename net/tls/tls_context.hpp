// TLS contexts and the slot from which each new handshake takes the current one. Swapping a context never
// touches a live connection: a stream keeps the context it was born with.
// Requirements: TLS-06.
#pragma once

#include "net/tls/cluster_front.hpp"

#include <memory>
#include <mutex>
#include <stdexcept>
#include <string>
#include <string_view>

struct ssl_st;

namespace boost::asio::ssl {
class context;
}

namespace holdfast::net {

using tls_context_ptr = std::shared_ptr<boost::asio::ssl::context>;

/// A certificate or key that cannot be used; the text says which and why, never any key material.
class tls_error : public std::runtime_error {
public:
  using std::runtime_error::runtime_error;
};

/// Certificate chain (leaf first) and private key as PEM text. The key's bytes are wiped on destruction.
struct pem_pair {
  std::string cert;
  std::string key;

  pem_pair() = default;
  pem_pair(std::string cert_pem, std::string key_pem);
  pem_pair(const pem_pair&) = default;
  pem_pair(pem_pair&&) = default;
  pem_pair& operator=(const pem_pair&) = default;
  pem_pair& operator=(pem_pair&&) = default;
  ~pem_pair();
};

/// Holds the current context, and that of the cluster for where clients meet it as a whole. Any thread: servers
/// on several loops may share one.
class tls_slot {
public:
  explicit tls_slot(tls_context_ptr first) : current_(std::move(first)) {}
  [[nodiscard]] tls_context_ptr get() const {
    const std::lock_guard hold(mutex_);
    return current_;
  }
  void set(tls_context_ptr next) {
    const std::lock_guard hold(mutex_);
    current_.swap(next);
  }

  /// For a connection that arrived at this address of this host.
  [[nodiscard]] tls_context_ptr get_at(std::string_view local_ip) const {
    const std::lock_guard hold(mutex_);
    const bool cluster = of_cluster_ && choose_identity(local_ip, {}, front_) == api_identity::of_cluster;
    return cluster ? of_cluster_ : current_;
  }
  /// Null: the current context is shown there too.
  void set_cluster(cluster_front where, tls_context_ptr next) {
    const std::lock_guard hold(mutex_);
    front_ = std::move(where);
    of_cluster_.swap(next);
  }

private:
  mutable std::mutex mutex_;
  tls_context_ptr current_;
  tls_context_ptr of_cluster_;
  cluster_front front_;
};

/// Server side of the API: TLS 1.3 and 1.2, this certificate, no client certificate asked for, ALPN http/1.1.
/// Callers that ask for cluster_server_name get the context in `cluster` instead (a peer context: TLS 1.3,
/// mutual), while it holds one; the request then carries http_head::peer_node. Those that ask for
/// node_server_name get the one in `own`, where there is such a slot. Throws tls_error when the PEM does not parse
/// or key and certificate do not belong together.
[[nodiscard]] tls_context_ptr make_api_context(const pem_pair& pem,
                                               std::shared_ptr<tls_slot> cluster = nullptr,
                                               std::weak_ptr<tls_slot> own = {}, bool tls13_only = false);

/// Lets one connection of such a context negotiate HTTP/2. Call it before the handshake.
void offer_http2(ssl_st* ssl);

} // namespace holdfast::net
