// Certificates of the peer network: Ed25519 roots and the node certificates they sign (TLS-03, TLS-10; RFC
// 5280, RFC 8410). Values: cheap to copy, immutable, any thread. No clock is asked for: the caller says when.
//
// Root:  self-signed, subject CN = "<cluster id> root <number>", CA:TRUE pathlen 0, keyCertSign. Numbers
// count
//        up from 1 within a cluster; a name without one (up to 0.1.0) means 1.
// Node:  subject CN = node id, SAN = IP of its consensus address and URI "holdfast:node:<node id>", CA:FALSE,
//        digitalSignature, serverAuth + clientAuth.
#pragma once

#include <openssl/types.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::net {

class identity_error : public std::runtime_error {
public:
  using std::runtime_error::runtime_error;
};

/// Bytes that are wiped when they go. Never printed.
class secret_bytes {
public:
  secret_bytes() = default;
  explicit secret_bytes(std::span<const std::uint8_t> from) : data_(from.begin(), from.end()) {}
  secret_bytes(const secret_bytes&) = default;
  secret_bytes(secret_bytes&&) noexcept = default;
  secret_bytes& operator=(const secret_bytes& other);
  secret_bytes& operator=(secret_bytes&& other) noexcept;
  ~secret_bytes();
  [[nodiscard]] std::span<const std::uint8_t> view() const { return data_; }

private:
  void wipe();
  std::vector<std::uint8_t> data_;
};

/// An Ed25519 private key.
class private_key {
public:
  /// Fresh from the system's random source. Throws identity_error.
  [[nodiscard]] static private_key generate();
  /// From the 64-byte form of rest-contract §8.1 (seed, then public key). Throws identity_error when the
  /// length is wrong or the halves do not belong together.
  [[nodiscard]] static private_key from_raw(std::span<const std::uint8_t> seed_and_public);
  /// The same 64-byte form.
  [[nodiscard]] secret_bytes raw() const;
  /// The 32 bytes of the public key.
  [[nodiscard]] std::string public_raw() const;
  [[nodiscard]] EVP_PKEY* handle() const { return key_.get(); }

private:
  explicit private_key(std::shared_ptr<EVP_PKEY> key) : key_(std::move(key)) {}
  std::shared_ptr<EVP_PKEY> key_;
};

struct certificate_info {
  std::string subject; ///< common name
  std::string issuer;  ///< common name
  std::string node_id; ///< from the node URI; empty for a root
  std::vector<std::string> ips;
  std::vector<std::string> dns;
  std::chrono::system_clock::time_point not_before;
  std::chrono::system_clock::time_point not_after;
  std::string fingerprint; ///< SHA-256 of the DER, 64 lower-case hex digits
  std::string key;         ///< the 32 bytes of an Ed25519 public key; empty: the key is of another kind
  bool is_root = false;
  std::uint64_t root_number = 0; ///< of a root; 0: no root
  /// When this product made it, which is later than `not_before`.
  [[nodiscard]] std::chrono::system_clock::time_point made() const;
};

class certificate {
public:
  /// Throws identity_error when it is not exactly one DER certificate of at most 64 KiB.
  [[nodiscard]] static certificate from_der(std::span<const std::uint8_t> der);
  [[nodiscard]] static certificate adopt(std::shared_ptr<X509> handle);
  [[nodiscard]] std::vector<std::uint8_t> der() const;
  [[nodiscard]] const certificate_info& info() const { return *info_; }
  [[nodiscard]] X509* handle() const { return handle_.get(); }
  /// True when `root` signed it (the dates are not looked at).
  [[nodiscard]] bool signed_by(const certificate& root) const;

private:
  std::shared_ptr<X509> handle_;
  std::shared_ptr<const certificate_info> info_;
};

struct credential {
  certificate cert;
  private_key key;
};

inline constexpr std::chrono::hours root_lifetime{24 * 90};
inline constexpr std::chrono::hours node_lifetime{24};
/// New certificates are dated back by this, or by a tenth of a short life, so that a strict checker whose clock runs
/// behind takes them too.
inline constexpr std::chrono::minutes skew_tolerance{10};
/// How far the dates of a member's certificate may be off by the clock here (TLS-12): a clock that is a day
/// wrong costs a warning, not a member.
inline constexpr std::chrono::hours date_tolerance{24};

enum class date_verdict : std::uint8_t { holds, too_early, too_late };
[[nodiscard]] date_verdict judge_dates(const certificate_info& shown,
                                       std::chrono::system_clock::time_point now);

/// Which of a cluster's roots vouch for its members now: those within their dates, and always the first,
/// which signs, and the one with the highest number. So expiry ends the overlap of two roots, never the last
/// one, and a cluster that was off for longer than a root lives finds itself again (TLS-05, TLS-08, TLS-09).
[[nodiscard]] std::vector<certificate> believed_roots(const std::vector<certificate>& roots,
                                                      std::chrono::system_clock::time_point now);

/// Valid for `lifetime`, from a little before `now` on (skew_tolerance). `number` counts the cluster's roots from 1. Throws
/// identity_error.
[[nodiscard]] credential make_root(std::string_view cluster_id, std::chrono::system_clock::time_point now,
                                   std::uint64_t number = 1, std::chrono::seconds lifetime = root_lifetime);
/// What a node certificate says.
struct node_subject {
  std::string node_id; ///< 1 to 64 letters, digits or . _ - :
  std::string ip;      ///< IP literal of the node's consensus address
};
/// For `key`, which the certificate is made for and returned with. May outlive the root. Throws
/// identity_error.
[[nodiscard]] credential make_node_certificate(const credential& root, const node_subject& subject,
                                               const private_key& key,
                                               std::chrono::system_clock::time_point now,
                                               std::chrono::seconds lifetime = node_lifetime);
/// The same for a fresh key.
[[nodiscard]] credential make_node_certificate(const credential& root, std::string_view node_id,
                                               std::string_view ip, std::chrono::system_clock::time_point now,
                                               std::chrono::seconds lifetime = node_lifetime);

} // namespace holdfast::net
