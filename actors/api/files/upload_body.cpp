#include "actors/api/files/upload_body.hpp"

#include "objects/error_body.hpp"
#include "objects/text/text_trim.hpp"
#include "util/base64.hpp"
#include "util/values.hpp"

#include <openssl/evp.h>

#include <array>

namespace holdfast::api {

namespace {

/// The base64 value for one algorithm in a digest header (RFC 9530), or an empty string.
std::string_view digest_value(std::string_view header, std::string_view algorithm) {
  for (const auto part : parts_of(header, ','))
    if (util::equal_ignoring_case(part.substr(0, part.find('=')), algorithm))
      return trimmed(part.substr(part.find('=') + 1), ":");
  return {};
}

} // namespace

upload_body::upload_body(const net::http_head& head) : method_(head.method_name) {
  const auto refuse = [this](const std::string& cause) { throw api_error(undecodable(method_, cause)); };
  const bool partial = head.method == net::http_method::patch || head.header("upload-complete") == "?0";
  if (!head.header("content-range").empty())
    refuse("Content-Range is not supported: send the whole file, or use a resumable upload");
  if (const auto coding = head.header("content-encoding");
      !coding.empty() && !util::equal_ignoring_case(coding, "identity"))
    refuse("Content-Encoding is not supported: send the bytes that are to be stored");
  if (const auto boundary = form_boundary(head.header("content-type")))
    form_.emplace(*boundary);
  if (form_ && !head.header("upload-complete").empty())
    refuse("A multipart upload cannot be resumable: send the raw file");
  if (const auto md5 = head.header("content-md5"); !md5.empty())
    expect_digest("content-md5", EVP_md5(), md5);
  for (const std::string name : {"content-digest", "repr-digest", "digest"}) {
    const auto header = head.header(name);
    // The file store verifies this one, across all requests of an upload.
    if (header.empty() || (name == "repr-digest" && header.find("sha-256=:") != std::string_view::npos))
      continue;
    if (partial && name != "content-digest")
      refuse("The digest of a resumable upload must be Repr-Digest with sha-256");
    if (const auto sha256 = digest_value(header, "sha-256"); !sha256.empty())
      expect_digest(name, EVP_sha256(), sha256);
    else if (const auto sha512 = digest_value(header, "sha-512"); !sha512.empty())
      expect_digest(name, EVP_sha512(), sha512);
    else
      refuse(name + " must use sha-256 or sha-512");
  }
}

void upload_body::expect_digest(std::string header, const EVP_MD* algorithm, std::string_view expected) {
  std::shared_ptr<EVP_MD_CTX> state(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  if (!state || EVP_DigestInit_ex(state.get(), algorithm, nullptr) != 1)
    throw api_error(undecodable(method_, header + " cannot be verified on this server: use X-DRP-SHA256SUM"));
  digests_.push_back({std::move(header), std::string(expected), std::move(state)});
}

void upload_body::decode(std::string& piece, bool last) {
  for (const auto& digest : digests_) {
    EVP_DigestUpdate(digest.state.get(), piece.data(), piece.size());
    if (!last)
      continue;
    std::array<unsigned char, EVP_MAX_MD_SIZE> sum{};
    unsigned size = 0;
    EVP_DigestFinal_ex(digest.state.get(), sum.data(), &size);
    if (net::to_base64(std::string(sum.begin(), sum.begin() + size)) != digest.expected)
      throw api_error({"",
                       "",
                       method_,
                       {"The body does not match " + digest.header + ": nothing was stored; send it again"},
                       http_status::unprocessable_content});
  }
  if (form_)
    piece = form_->feed(piece);
  if (form_ && last)
    form_->finish();
}

} // namespace holdfast::api
