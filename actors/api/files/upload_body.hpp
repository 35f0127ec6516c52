// Turns the body of one upload request into the bytes of the file, and verifies the digests of that body. Pure.
#pragma once

#include "actors/api/files/multipart.hpp"
#include "net/http/http_exchange.hpp"

#include <openssl/types.h>

#include <memory>
#include <vector>

namespace holdfast::api {

class upload_body {
public:
  /// Throws api_error for headers that ask for something else than storing these bytes.
  explicit upload_body(const net::http_head& head);

  /// The file is then shorter than Content-Length.
  [[nodiscard]] bool is_form() const { return form_.has_value(); }

  /// Replaces the next bytes of the body by those of the file. Throws api_error 400, or 422 for a wrong digest.
  void decode(std::string& piece, bool last);

private:
  struct body_digest {
    std::string header;
    std::string expected; ///< base64
    std::shared_ptr<EVP_MD_CTX> state;
  };

  void expect_digest(std::string header, const EVP_MD* algorithm, std::string_view expected);

  std::string method_;
  std::optional<multipart_decoder> form_;
  std::vector<body_digest> digests_;
};

} // namespace holdfast::api
