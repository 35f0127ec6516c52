#include "crypto/trust_roots.hpp"

#include "crypto/certificate_memory.hpp"
#include "crypto/identity.hpp"
#include "util/base64.hpp"

#include <algorithm>

namespace holdfast::net {

namespace {

std::span<const std::uint8_t> as_bytes(const std::string& text) {
  return {reinterpret_cast<const std::uint8_t*>(text.data()), text.size()};
}
std::string_view as_text(std::span<const std::uint8_t> bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

} // namespace

certificate to_certificate(const msg::trust_root& root) {
  const auto read = [](const std::string& text) {
    const auto der = from_base64(text);
    if (!der || der->empty())
      throw identity_error("a root's certificate is missing or not base64");
    return certificate::from_der(as_bytes(*der));
  };
  return read_once(root.data.empty() ? std::string() : root.data.front(), read);
}

credential to_credential(const msg::trust_root& root) {
  const auto key = from_base64(root.key);
  if (!key || key->empty())
    throw identity_error("a root's key is missing");
  return {to_certificate(root), private_key::from_raw(as_bytes(*key))};
}

msg::trust_root to_root(const credential& root) {
  const auto der = root.cert.der();
  const auto raw = root.key.raw();
  return {{to_base64(as_text(der))}, to_base64(as_text(raw.view()))};
}

std::vector<certificate> to_certificates(const std::vector<msg::trust_root>& roots) {
  std::vector<certificate> out;
  out.reserve(roots.size());
  for (const auto& root : roots)
    out.push_back(to_certificate(root));
  return out;
}

std::vector<msg::root_row> describe(const std::vector<certificate>& roots) {
  const auto seconds = [](std::chrono::system_clock::time_point at) {
    return std::chrono::duration_cast<std::chrono::seconds>(at.time_since_epoch()).count();
  };
  std::vector<msg::root_row> out;
  for (const auto& root : roots) {
    const auto& info = root.info();
    out.push_back({.number = info.root_number,
                   .fingerprint = info.fingerprint,
                   .made_s = seconds(info.made()),
                   .ends_s = seconds(info.not_after),
                   .signs = out.empty(),
                   .believed = {}});
  }
  return out;
}

msg::trust_root first_root(const std::string& cluster_id,
                           std::initializer_list<std::vector<msg::trust_root>> earlier) {
  std::uint64_t newest = 0;
  for (const auto& roots : earlier)
    newest = std::max(newest, rank_of(to_certificates(roots)).newest);
  return to_root(make_root(cluster_id, std::chrono::system_clock::now(), newest + 1));
}

msg::trust_rank rank_of(const std::vector<certificate>& roots) {
  msg::trust_rank out;
  for (const auto& root : roots)
    out.newest = std::max(out.newest, root.info().root_number);
  out.signs = roots.empty() ? 0 : roots.front().info().root_number;
  return out;
}

} // namespace holdfast::net
