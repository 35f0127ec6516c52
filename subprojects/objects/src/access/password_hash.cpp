#include "objects/access/password_hash.hpp"

#include "crypto/digest.hpp"
#include "crypto/random.hpp"
#include "util/hex.hpp"
#include "util/limit_values.hpp"

#include <openssl/evp.h>

#include <array>
#include <bit>
#include <charconv>
#include <mutex>
#include <optional>
#include <stdexcept>

namespace holdfast::api {

namespace {

constexpr std::uint64_t most_scrypt_memory = std::uint64_t{256} << 20;
const std::size_t longest_password = msg::limit_of::password_longest;

struct parsed_hash {
  scrypt_cost cost;
  std::string salt;
  std::string key;
};

template <class T>
bool read_number(std::string_view text, T& into) {
  const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), into);
  return code == std::errc() && end == text.data() + text.size() && !text.empty();
}

std::optional<parsed_hash> parse(std::string_view text) {
  std::array<std::string_view, 5> parts;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const auto end = text.find('$');
    if ((end == std::string_view::npos) != (i + 1 == parts.size()))
      return std::nullopt;
    parts[i] = text.substr(0, end);
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  }
  parsed_hash out;
  if (!read_number(parts[0], out.cost.n) || !read_number(parts[1], out.cost.r) ||
      !read_number(parts[2], out.cost.p))
    return std::nullopt;
  const auto& [n, r, p] = out.cost;
  if (n < 2 || n > (1U << 20) || !std::has_single_bit(n) || r < 1 || r > 32 || p < 1 || p > 16 ||
      128 * n * r > most_scrypt_memory)
    return std::nullopt;
  auto salt = msg::from_hex(parts[3]);
  auto key = msg::from_hex(parts[4]);
  if (!salt || !key || salt->empty() || salt->size() > 64 || key->size() < 16 || key->size() > 64)
    return std::nullopt;
  out.salt = std::move(*salt);
  out.key = std::move(*key);
  return out;
}

std::optional<std::string> derive(std::string_view password, std::string_view salt, const scrypt_cost& cost,
                                  std::size_t size) {
  std::string out(size, '\0');
  const int done =
      EVP_PBE_scrypt(password.data(), password.size(), reinterpret_cast<const unsigned char*>(salt.data()),
                     salt.size(), cost.n, cost.r, cost.p, most_scrypt_memory + (std::uint64_t{1} << 20),
                     reinterpret_cast<unsigned char*>(out.data()), out.size());
  if (done != 1)
    return std::nullopt;
  return out;
}

/// The last hash found to be of the default password, which start-up, enrolment and every change of a user check again. That
/// password is public and only a match is remembered, so neither this memory nor the time saved reveals anything.
class default_hash_cache {
public:
  bool matches(std::string_view password, std::string_view hash) {
    const std::lock_guard lock(mutex_);
    return password == default_password && hash == hash_;
  }
  void note_match(std::string_view password, std::string_view hash) {
    const std::lock_guard lock(mutex_);
    if (password == default_password)
      hash_ = hash;
  }

private:
  std::mutex mutex_;
  std::string hash_;
};

default_hash_cache default_hash;

} // namespace

std::string hash_password(std::string_view password, const scrypt_cost& cost) {
  constexpr std::size_t salt_size = 16;
  constexpr std::size_t key_size = 32;
  const auto salt = net::random_bytes(salt_size);
  const auto key = derive(password, salt, cost, key_size);
  if (!key)
    throw std::runtime_error("scrypt failed");
  auto hash = std::to_string(cost.n) + "$" + std::to_string(cost.r) + "$" + std::to_string(cost.p) + "$" +
              msg::to_hex(salt) + "$" + msg::to_hex(*key);
  default_hash.note_match(password, hash);
  return hash;
}

std::string slow_digest(std::string_view text, std::string_view salt) {
  constexpr std::size_t size = 16;
  const auto key = derive(text, salt, {}, size);
  if (!key)
    throw std::runtime_error("scrypt failed");
  return msg::to_hex(*key);
}

bool password_matches(std::string_view password, std::string_view hash) {
  const auto parsed = parse(hash);
  if (!parsed || password.size() > longest_password)
    return false;
  if (default_hash.matches(password, hash))
    return true;
  const auto key = derive(password, parsed->salt, parsed->cost, parsed->key.size());
  if (!key || !net::same_secret(*key, parsed->key))
    return false;
  default_hash.note_match(password, hash);
  return true;
}

} // namespace holdfast::api
