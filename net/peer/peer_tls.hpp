// The TLS side of a peer link: contexts, and verdicts in words people can act on. Internal to the room.
#pragma once

#include "crypto/identity.hpp"
#include "net/peer/peer_link.hpp"

#include <boost/system/error_code.hpp>

#include <optional>
#include <string>
#include <vector>

typedef struct ssl_st SSL;
typedef struct ssl_ctx_st SSL_CTX;

namespace holdfast::net {

/// Collects why OpenSSL refused the other side's certificate. Must live until the handshake is over; detaches
/// itself.
class verify_note {
public:
  explicit verify_note(SSL* ssl);
  ~verify_note();
  verify_note(const verify_note&) = delete;
  verify_note& operator=(const verify_note&) = delete;
  std::string why; ///< empty: no complaint

private:
  SSL* ssl_;
};

/// The context believes certificates that these roots signed and no others. Their dates are judged by
/// judge_dates(), those of the roots by nobody: OpenSSL knows no tolerance, and would let the last root end
/// the cluster. Sets the callback that fills a verify_note. `verify`: SSL_VERIFY_ flags. `trust` stays with the
/// context for judge_member(); null: the roots alone vouch. So does `refusals`, which may be null.
void believe_roots(SSL_CTX* context, const std::vector<certificate>& roots, const msg::trust_facts_ptr& trust,
                   int verify, const std::shared_ptr<refusal_book>& refusals = nullptr);
/// After a handshake in such a context: why the other side is not the member that its certificate names
/// (store/trust_rules.hpp). Empty: it is.
[[nodiscard]] std::string judge_member(SSL* ssl, const certificate_info& shown);

/// What a completed handshake proved about the other side.
struct proven_peer {
  certificate_info certificate;
  std::string root_fingerprint;
  std::string objection; ///< judge_member()'s: the other side is not to be believed, and may be told why
};
/// Empty, with `why` set, when the certificate does not carry `remote_ip` or is no node certificate (TLS-10).
[[nodiscard]] std::optional<proven_peer> prove_peer(SSL* ssl, const std::string& remote_ip, std::string& why);

/// An error of the handshake or of the first read after it, as one sentence. `note` wins when it holds
/// something; an alert from the other side is translated (it judged our certificate).
[[nodiscard]] std::string explain_handshake(const boost::system::error_code& error, const verify_note& note);
/// Counts a handshake that failed because the other side does not know the root behind this node's certificate.
void count_rejection(const SSL* ssl, const boost::system::error_code& error);
/// Whether the other side ended the connection with a TLS alert.
[[nodiscard]] bool is_tls_alert(const boost::system::error_code& error);

} // namespace holdfast::net
