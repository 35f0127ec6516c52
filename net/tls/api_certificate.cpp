#include "net/tls/api_certificate.hpp"

#include "crypto/certificate_memory.hpp"
#include "crypto/openssl_text.hpp"
#include "crypto/random.hpp"
#include "net/tls/api_ca.hpp"
#include "net/tls/ca_limits.hpp"
#include "net/tls/generated_certificate.hpp"
#include "net/tls/pem.hpp"
#include "net/tls/signature.hpp"
#include "util/ip_text.hpp"
#include "util/text_input.hpp"
#include "util/unique_fd.hpp"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <arpa/inet.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <mutex>
#include <optional>

namespace holdfast::net {

namespace fs = std::filesystem;

namespace {

using bio_ptr = std::unique_ptr<BIO, decltype(&BIO_free)>;
using key_ptr = std::shared_ptr<EVP_PKEY>;
using x509_ptr = std::unique_ptr<X509, decltype(&X509_free)>;

constexpr std::size_t api_serial_bytes = 16;
/// 2000-01-01. The start of validity ignores the clock, so that a clock that is ahead does no lasting harm.
constexpr std::time_t api_valid_from = 946'684'800;
/// 2026-01-01. A clock before this date is wrong.
constexpr std::time_t earliest_plausible_time = 1'767'225'600;

/// Held while the certificate files are written.
std::mutex api_certificate_files;

[[noreturn]] void fail_certificate(const std::string& what) {
  throw tls_error(what + ": " + openssl_error());
}

void add_extension(X509* cert, X509* issuer, int nid, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx_nodb(&context);
  X509V3_set_ctx(&context, issuer, cert, nullptr, nullptr, 0);
  const std::unique_ptr<X509_EXTENSION, decltype(&X509_EXTENSION_free)> extension(
      X509V3_EXT_conf_nid(nullptr, &context, nid, value.c_str()), &X509_EXTENSION_free);
  if (!extension || X509_add_ext(cert, extension.get(), -1) != 1)
    fail_certificate("cannot make the API certificate");
}

std::string subject_names(const certificate_names& names) {
  std::string text;
  for (const auto& name : names.dns)
    text += (text.empty() ? "DNS:" : ",DNS:") + name;
  for (const auto& ip : names.ips)
    text += (text.empty() ? "IP:" : ",IP:") + ip;
  return text;
}

std::string text_of(const bio_ptr& bio) {
  char* data = nullptr;
  const auto size = BIO_get_mem_data(bio.get(), &data);
  return {data, static_cast<std::size_t>(size)};
}

std::string to_pem(X509* cert) {
  const bio_ptr bio(BIO_new(BIO_s_mem()), &BIO_free);
  if (PEM_write_bio_X509(bio.get(), cert) != 1)
    fail_certificate("cannot write the API certificate as PEM");
  return text_of(bio);
}

pem_pair to_pem(X509* cert, EVP_PKEY* key) {
  const bio_ptr key_bio(BIO_new(BIO_s_secmem()), &BIO_free);
  if (PEM_write_bio_PrivateKey(key_bio.get(), key, nullptr, nullptr, 0, nullptr, nullptr) != 1)
    fail_certificate("cannot write the API certificate as PEM");
  return {to_pem(cert), text_of(key_bio)};
}

std::string read_file(const fs::path& path) {
  try {
    return normalize_pem(util::read_file(path), path);
  } catch (const util::input_error& error) {
    throw tls_error(error.what());
  }
}

/// Writes a temporary file and renames it: after a power cut the old or the new content is there, never a
/// part.
void write_durably(const fs::path& path, const std::string& bytes) {
  const auto fresh = fs::path(path.string() + ".new");
  const auto refuse = [&](const char* step) {
    throw tls_error(fmt::format("cannot {} {}: {}", step, fresh.string(), std::strerror(errno)));
  };
  {
    const unique_fd file(::open(fresh.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
    if (file.get() < 0)
      refuse("create");
    if (::fchmod(file.get(), 0600) != 0)
      refuse("protect");
    for (std::size_t done = 0; done < bytes.size();) {
      const auto n = ::write(file.get(), bytes.data() + done, bytes.size() - done);
      if (n < 0 && errno == EINTR)
        continue;
      if (n < 0)
        refuse("write");
      done += static_cast<std::size_t>(n);
    }
    if (::fsync(file.get()) != 0)
      refuse("sync");
  }
  if (::rename(fresh.c_str(), path.c_str()) != 0)
    refuse("rename");
  const auto parent = path.has_parent_path() ? path.parent_path() : fs::path(".");
  const unique_fd directory(::open(parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (directory.get() < 0 || ::fsync(directory.get()) != 0)
    refuse("sync the directory of");
}

} // namespace

certificate_names names_of_this_host() {
  certificate_names names;
  names.dns.emplace_back("localhost");
  std::array<char, 256> host{};
  if (::gethostname(host.data(), host.size() - 1) == 0 && host[0] != '\0') {
    const std::string name = host.data();
    if (is_host_name(name) && name != "localhost")
      names.dns.push_back(name);
  }
  names.ips = {"127.0.0.1", "::1"};
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0)
    return names;
  const std::unique_ptr<ifaddrs, decltype(&freeifaddrs)> list(first, &freeifaddrs);
  for (const ifaddrs* at = list.get(); at != nullptr; at = at->ifa_next) {
    if (at->ifa_addr == nullptr)
      continue;
    std::array<char, INET6_ADDRSTRLEN> text{};
    const int family = at->ifa_addr->sa_family;
    const void* raw = nullptr;
    if (family == AF_INET)
      raw = &reinterpret_cast<const sockaddr_in*>(at->ifa_addr)->sin_addr;
    else if (family == AF_INET6)
      raw = &reinterpret_cast<const sockaddr_in6*>(at->ifa_addr)->sin6_addr;
    if (raw == nullptr || ::inet_ntop(family, raw, text.data(), text.size()) == nullptr)
      continue;
    if (std::ranges::find(names.ips, std::string(text.data())) == names.ips.end())
      names.ips.emplace_back(text.data());
  }
  return names;
}

certificate_names names_among(const std::vector<std::string>& texts) {
  certificate_names out;
  for (const auto& text : texts) {
    if (is_ip(text)) {
      const auto same = [&text](const std::string& one) { return same_ip(one, text); };
      if (std::ranges::none_of(out.ips, same))
        out.ips.push_back(text);
    } else if (is_host_name(text) && std::ranges::find(out.dns, text) == out.dns.end()) {
      out.dns.push_back(text);
    }
  }
  return out;
}

bool answers_for(const certificate_info& shown, const certificate_names& names) {
  return shown.dns.size() == names.dns.size() && shown.ips.size() == names.ips.size() && covers(shown, names);
}

namespace {

constexpr std::chrono::hours ten_years{24 * 3650};
constexpr std::string_view api_ca_name = "Holdfast API CA ";

struct certificate_order {
  std::string common_name;
  certificate_names names{};
  std::chrono::hours validity = ten_years;
  std::optional<int> path_length{}; ///< set for a CA
  std::vector<std::string> limits{};
};

certificate_order server_order(const certificate_names& names, std::chrono::hours validity = ten_years) {
  return {names.dns.empty() ? "holdfast" : names.dns.back().substr(0, 64), names, validity};
}

certificate_order ca_order(std::string common_name, int path_length, std::vector<std::string> limits = {}) {
  return {std::move(common_name), {}, 10 * ten_years, path_length, std::move(limits)};
}

key_ptr generate_api_key() {
  return {EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), &EVP_PKEY_free};
}

/// Self-signed if `issuer` is null.
x509_ptr sign_certificate(const certificate_order& order, const key_ptr& key, X509* issuer,
                          const key_ptr& issuer_key) {
  x509_ptr cert(X509_new(), &X509_free);
  if (!key || !cert)
    fail_certificate("cannot make a key for the API certificate");
  std::array<unsigned char, api_serial_bytes> serial{};
  RAND_bytes(serial.data(), serial.size());
  serial[0] = static_cast<unsigned char>((serial[0] & 0x3fU) | 0x40U); // positive and of full length
  const std::unique_ptr<BIGNUM, decltype(&BN_free)> number(BN_bin2bn(serial.data(), serial.size(), nullptr),
                                                           &BN_free);
  BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(cert.get()));
  X509_set_version(cert.get(), 2);
  ASN1_TIME_set(X509_getm_notBefore(cert.get()), api_valid_from);
  auto now = std::max(std::time(nullptr), earliest_plausible_time);
  X509_time_adj_ex(X509_getm_notAfter(cert.get()), static_cast<int>(order.validity.count() / 24),
                   static_cast<long>(order.validity.count() % 24) * 3600, &now);
  auto* subject = X509_get_subject_name(cert.get());
  X509_NAME_add_entry_by_txt(subject, "O", MBSTRING_UTF8, reinterpret_cast<const unsigned char*>("Holdfast"),
                             -1, -1, 0);
  X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_UTF8,
                             reinterpret_cast<const unsigned char*>(order.common_name.c_str()), -1, -1, 0);
  if (issuer == nullptr)
    issuer = cert.get();
  X509_set_issuer_name(cert.get(), X509_get_subject_name(issuer));
  X509_set_pubkey(cert.get(), key.get());
  const auto add = [&](int nid, const std::string& value) { add_extension(cert.get(), issuer, nid, value); };
  add(NID_basic_constraints,
      order.path_length ? fmt::format("critical,CA:TRUE,pathlen:{}", *order.path_length) : "critical,CA:FALSE");
  add(NID_key_usage, order.path_length ? "critical,keyCertSign,cRLSign" : "critical,digitalSignature");
  add(NID_ext_key_usage, "serverAuth"); // in a CA, it limits all that the CA issues
  // Without these, OpenSSL confuses certificates with the same subject in one CA file.
  add(NID_subject_key_identifier, "hash");
  add(NID_authority_key_identifier, "keyid:always");
  if (const auto alternatives = subject_names(order.names); !alternatives.empty())
    add(NID_subject_alt_name, alternatives);
  if (!order.limits.empty())
    add(NID_name_constraints, name_constraints(order.limits));
  if (X509_sign(cert.get(), issuer_key.get(), EVP_sha256()) == 0)
    fail_certificate("cannot sign the API certificate");
  return cert;
}

pem_pair sign_self(const key_ptr& key, const certificate_names& names, std::chrono::hours validity) {
  return to_pem(sign_certificate(server_order(names, validity), key, nullptr, key).get(), key.get());
}

} // namespace

pem_pair make_self_signed(const certificate_names& names, std::chrono::hours validity) {
  return sign_self(generate_api_key(), names, validity);
}

pem_pair make_api_ca(const std::vector<std::string>& limits) {
  const auto key = generate_api_key();
  const auto order = ca_order(std::string(api_ca_name) + random_hex(8), 0, limits);
  return to_pem(sign_certificate(order, key, nullptr, key).get(), key.get());
}

std::string endorse(const pem_pair& ca, const pem_pair& other) {
  const auto order = ca_order(read_certificate(other.cert).info().subject, 0, limits_of(other.cert));
  return to_pem(sign_certificate(order, read_pem_key(other.key, "the API CA's key"),
                                 read_certificate(ca.cert).handle(), read_pem_key(ca.key, "the issuer's key"))
                    .get());
}

std::string make_node_ca(const std::string& node_key) {
  const auto key = read_pem_key(node_key, "the node's key");
  return to_pem(sign_certificate(ca_order("Holdfast node CA " + random_hex(8), 1), key, nullptr, key).get());
}

pem_pair issue_certificate(const pem_pair& ca, const certificate_names& names, const std::string& key,
                           const std::string& node_ca) {
  const auto issuer = read_certificate(ca.cert);
  const auto issuer_key = read_pem_key(ca.key, "the API CA's key");
  const auto own_key = key.empty() ? generate_api_key() : read_pem_key(key, "the certificate's key");
  const auto order = server_order(names_within(limits_of(ca.cert), names));
  auto out = to_pem(sign_certificate(order, own_key, issuer.handle(), issuer_key).get(), own_key.get());
  if (node_ca.empty()) {
    out.cert += ca.cert;
    return out;
  }
  out.cert += endorse({node_ca, out.key}, ca) + node_ca;
  return out;
}

bool names_api_ca(const std::string& pem) {
  return read_once(pem, read_certificate).info().issuer.starts_with(api_ca_name);
}

bool names_issuer(const std::string& pem, const std::string& ca) {
  return read_once(pem, read_certificate).info().issuer == read_once(ca, read_certificate).info().subject;
}

bool names_other_api_ca(const std::string& pem, const std::string& ca) {
  return names_api_ca(pem) && !names_issuer(pem, ca);
}

bool matches_any(const std::string& pem, const certificate_names& names) {
  const auto cert = read_once(pem, read_certificate);
  const auto has_name = [&cert](const std::string& name) {
    return X509_check_host(cert.handle(), name.data(), name.size(), 0, nullptr) == 1;
  };
  const auto has_ip = [&cert](const std::string& ip) {
    return X509_check_ip_asc(cert.handle(), ip.c_str(), 0) == 1;
  };
  return std::ranges::any_of(names.dns, has_name) || std::ranges::any_of(names.ips, has_ip);
}

std::string leaf_of(const std::string& pem) {
  return to_pem(read_certificate(pem).handle());
}

namespace {

std::string cluster_certificate_mark(const pem_pair& pair) {
  return "# Restored key of the cluster certificate " + read_once(pair.cert, read_certificate).info().fingerprint + "\n";
}

} // namespace

pem_pair mark_as_cluster_certificate(pem_pair pair) {
  if (!is_marked_as_cluster_certificate(pair))
    pair.key.insert(0, cluster_certificate_mark(pair));
  return pair;
}

bool is_marked_as_cluster_certificate(const pem_pair& pair) {
  return pair.key.starts_with(cluster_certificate_mark(pair));
}

pem_pair load_or_make_api_certificate(const fs::path& cert, const fs::path& key) {
  std::error_code ec;
  const bool have_cert = fs::exists(cert, ec);
  const bool have_key = fs::exists(key, ec);
  if (have_cert && !have_key)
    throw tls_error(
        fmt::format("{} exists but its key {} is missing: supply both, or neither to generate a pair",
                    cert.string(), key.string()));
  if (have_key && !have_cert) { // what a crash during the very first start leaves
    auto made = sign_self(read_pem_key(read_file(key), key), names_of_this_host(), ten_years);
    write_durably(cert, made.cert);
    return made;
  }
  if (!have_cert) {
    auto made = make_self_signed(names_of_this_host());
    write_api_certificate(cert, key, made);
    return made;
  }
  pem_pair loaded(read_file(cert), read_file(key));
  try { // a pair that TLS refuses must be found at start, not by the first client
    static_cast<void>(make_api_context(loaded));
    loaded.cert = certificates_only(loaded.cert, "the certificate", corrupt_tail::ignore);
  } catch (const tls_error& error) {
    throw tls_error(fmt::format("{} with {}: {}", cert.string(), key.string(), error.what()));
  }
  return loaded;
}

void write_api_certificate(const fs::path& cert, const fs::path& key, const pem_pair& pem) {
  const std::lock_guard hold(api_certificate_files);
  write_durably(key, pem.key);
  write_durably(cert, pem.cert);
}

bool is_operator_certificate(const std::string& pem) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> in(
      BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), &BIO_free);
  const x509_ptr cert(in ? PEM_read_bio_X509(in.get(), nullptr, refuse_passphrase, nullptr) : nullptr,
                      &X509_free);
  if (!cert) {
    ERR_clear_error();
    return false;
  }
  auto* issuer = X509_get_issuer_name(cert.get());
  std::array<char, 16> organization{};
  X509_NAME_get_text_by_NID(issuer, NID_organizationName, organization.data(), organization.size());
  std::array<char, 65> common_name{};
  X509_NAME_get_text_by_NID(issuer, NID_commonName, common_name.data(), common_name.size());
  const bool own_issuer = X509_NAME_cmp(issuer, X509_get_subject_name(cert.get())) == 0 ||
                          std::string_view(common_name.data()).starts_with(api_ca_name);
  // An operator may use the same organization. The serial numbers of openssl and other tools have other lengths.
  return std::string_view(organization.data()) != "Holdfast" || !own_issuer || X509_NAME_entry_count(issuer) != 2 ||
         ASN1_STRING_length(X509_get0_serialNumber(cert.get())) != static_cast<int>(api_serial_bytes) ||
         X509_get_key_usage(cert.get()) != KU_DIGITAL_SIGNATURE ||
         X509_get_extended_key_usage(cert.get()) != XKU_SSL_SERVER;
}

bool covers(const certificate_info& shown, const certificate_names& names) {
  const auto has_name = [&shown](const std::string& name) {
    return std::ranges::find(shown.dns, name) != shown.dns.end();
  };
  const auto has_ip = [&shown](const std::string& ip) {
    return std::ranges::any_of(shown.ips, [&ip](const std::string& one) { return same_ip(one, ip); });
  };
  return std::ranges::all_of(names.dns, has_name) && std::ranges::all_of(names.ips, has_ip);
}

bool dates_need_renewal(const certificate_info& shown, std::chrono::system_clock::time_point now) {
  return now >= std::chrono::system_clock::from_time_t(earliest_plausible_time) &&
         (now < shown.not_before || now + std::chrono::days(30) > shown.not_after);
}

std::string sign_again(const pem_pair& pair, const certificate_names& names) {
  return sign_self(read_pem_key(pair.key, "the node's key"), names, ten_years).cert;
}

bool have_same_key(const std::string& left, const std::string& right) {
  const auto one = read_certificate(left);
  const auto other = read_certificate(right);
  return EVP_PKEY_eq(X509_get0_pubkey(one.handle()), X509_get0_pubkey(other.handle())) == 1;
}

void append_generated(std::vector<std::string>& list, std::string pem) {
  constexpr std::size_t most_listed = 16;
  if (list.size() >= most_listed)
    list.erase(list.begin() + 1); // the first one is pinned most widely
  list.push_back(std::move(pem));
}

bool replace_certificate(const fs::path& cert, const std::string& expected, const std::string& next) {
  const std::lock_guard hold(api_certificate_files);
  if (certificates_only(read_file(cert), cert.string(), corrupt_tail::ignore) != expected)
    return false;
  write_durably(cert, next);
  return true;
}

} // namespace holdfast::net
