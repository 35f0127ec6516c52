#include "tools/client/documents/running_digest.hpp"

#include "tools/client/documents/document.hpp"
#include "util/hex.hpp"

#include <openssl/evp.h>

#include <array>
#include <span>

namespace holdfast::cli {

struct running_digest::state {
  struct context_free {
    void operator()(EVP_MD_CTX* context) const { EVP_MD_CTX_free(context); }
  };
  using context_ptr = std::unique_ptr<EVP_MD_CTX, context_free>;

  context_ptr context{EVP_MD_CTX_new()};
};

running_digest::running_digest() : state_{std::make_unique<state>()} {
  if (!state_->context || EVP_DigestInit_ex(state_->context.get(), EVP_sha256(), nullptr) != 1)
    throw failure{"OpenSSL cannot make a SHA-256 digest"};
}

running_digest::~running_digest() = default;
running_digest::running_digest(running_digest&&) noexcept = default;
running_digest& running_digest::operator=(running_digest&&) noexcept = default;

void running_digest::add(std::string_view bytes) {
  EVP_DigestUpdate(state_->context.get(), bytes.data(), bytes.size());
}

std::string running_digest::hex() const {
  const state::context_ptr copy{EVP_MD_CTX_new()};
  std::array<unsigned char, EVP_MAX_MD_SIZE> bytes{};
  unsigned size = 0;
  if (!copy || EVP_MD_CTX_copy_ex(copy.get(), state_->context.get()) != 1 ||
      EVP_DigestFinal_ex(copy.get(), bytes.data(), &size) != 1)
    throw failure{"OpenSSL cannot make a SHA-256 digest"};
  return msg::to_hex(std::span(bytes.data(), size));
}

} // namespace holdfast::cli
