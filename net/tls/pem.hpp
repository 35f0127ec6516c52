// The reader of certificates and keys that operators supply. It accepts what util::decode_text does, skips other
// blocks and text between them, and never prompts. All functions throw tls_error. Any thread.
#pragma once

#include <openssl/types.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::net {

/// Releases up to 0.2.0 stored chains that end in a corrupt block. These must still load.
enum class corrupt_tail { refuse, ignore };

/// At least one, in the order of the text. `source` names the text in errors.
[[nodiscard]] std::vector<std::shared_ptr<X509>>
read_pem_certificates(std::string_view bytes, const std::string& source,
                      corrupt_tail tail = corrupt_tail::refuse);
[[nodiscard]] std::shared_ptr<EVP_PKEY> read_pem_key(std::string_view bytes, const std::string& source);

/// The certificates alone, as PEM. A file may hold the private key too.
[[nodiscard]] std::string certificates_only(std::string_view bytes, const std::string& source,
                                            corrupt_tail tail = corrupt_tail::refuse);
/// The text in the encoding that OpenSSL reads.
[[nodiscard]] std::string normalize_pem(std::string_view bytes, const std::string& source);

/// Why clients would refuse the first certificate at this time. Empty if it is within its validity period.
[[nodiscard]] std::string validity_defect(std::string_view pem);

/// A pem_password_cb. Without one, OpenSSL reads a passphrase from the terminal or standard input.
int refuse_passphrase(char* buffer, int size, int writing, void* data);

} // namespace holdfast::net
