// Sprig's functions for JSON, Base64, Base32 and checksums.
#include "../json_writer.hpp"
#include "../unicode.hpp"
#include "function.hpp"

#include <openssl/evp.h>

namespace holdfast::gotemplate {
namespace {

enum class json_style : std::uint8_t { compact, pretty, raw };

/// Unless `Strict`, a value without an encoding gives an empty string.
template <json_style Style, bool Strict>
value encode_json(context& ctx, arguments a) {
  text_builder compact(ctx);
  if (!write_json(compact, a[0], Style != json_style::raw))
    return Strict ? throw error("value has no JSON encoding") : value::of_string({});
  if (Style != json_style::pretty)
    return compact.finish();
  text_builder pretty(ctx);
  indent_json(pretty, compact.view());
  return pretty.finish();
}

/// An encoding of RFC 4648.
struct radix_encoding {
  std::string_view name;
  std::string_view alphabet;
  std::size_t bits;       ///< Per symbol.
  std::size_t group_size; ///< In symbols, including padding.
};

constexpr radix_encoding base64{"base64", "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/",
                                6, 4};
constexpr radix_encoding base32{"base32", "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567", 5, 8};

value encode_radix(context& ctx, const radix_encoding& code, std::string_view bytes) {
  text_builder out(ctx);
  std::size_t pending = 0;
  std::size_t pending_bits = 0;
  for (const char byte : bytes) {
    pending = pending << 8U | static_cast<unsigned char>(byte);
    for (pending_bits += 8; pending_bits >= code.bits; pending_bits -= code.bits)
      out.append(code.alphabet[(pending >> (pending_bits - code.bits)) % code.alphabet.size()]);
  }
  if (pending_bits > 0)
    out.append(code.alphabet[(pending << (code.bits - pending_bits)) % code.alphabet.size()]);
  out.fill((code.group_size - out.view().size() % code.group_size) % code.group_size, '=');
  return out.finish();
}

/// Checks the padding that starts at `at` after `symbols` symbols of a group. Returns the offset of a fault.
std::optional<std::size_t> check_padding(const radix_encoding& code, std::string_view text, std::size_t at,
                                         std::size_t symbols) {
  if (symbols < 2)
    return at;
  std::size_t next = at + 1;
  for (std::size_t filled = symbols + 1; filled < code.group_size; ++filled, ++next) {
    next = text.find_first_not_of("\r\n", next);
    if (next == text.npos)
      return text.size();
    if (text[next] != '=')
      return next - 1;
  }
  if (symbols * code.bits % 8 >= code.bits) // the last symbol contributes to no byte
    return at;
  next = text.find_first_not_of("\r\n", next);
  return next == text.npos ? std::nullopt : std::optional(next);
}

/// Ignores line breaks. As in Sprig, the result for invalid input is the text of an error.
value decode_radix(context& ctx, const radix_encoding& code, std::string_view text) {
  text_builder out(ctx);
  std::size_t pending = 0;
  std::size_t pending_bits = 0;
  std::size_t symbols = 0;
  std::size_t at = 0;
  for (; at < text.size(); ++at) {
    if (text[at] == '\r' || text[at] == '\n')
      continue;
    const std::size_t digit = code.alphabet.find(text[at]);
    if (digit == text.npos)
      break;
    symbols = (symbols + 1) % code.group_size;
    pending = pending << code.bits | digit;
    pending_bits += code.bits;
    if (pending_bits >= 8) {
      pending_bits -= 8;
      out.append(static_cast<char>(pending >> pending_bits));
    }
  }
  std::optional<std::size_t> fault;
  if (at < text.size())
    fault = text[at] == '=' ? check_padding(code, text, at, symbols) : at;
  else if (symbols != 0)
    fault = at - symbols;
  if (fault)
    return ctx.memory().string("illegal " + std::string(code.name) + " data at input byte " +
                               std::to_string(*fault));
  return out.finish();
}

template <auto Algorithm>
value hex_digest(context& ctx, arguments a) {
  ctx.charge(64);
  const std::string_view text = a[0].as_string();
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (EVP_Digest(text.data(), text.size(), digest, &size, Algorithm(), nullptr) != 1)
    throw error("OpenSSL does not provide this digest");
  text_builder out(ctx);
  for (const unsigned char byte : std::span(digest, size))
    out.append(to_digits(byte, 16, 2));
  return out.finish();
}

value adler32_sum(context& ctx, arguments a) {
  constexpr std::uint32_t modulus = 65521;
  std::uint32_t low = 1;
  std::uint32_t high = 0;
  for (const char byte : a[0].as_string()) {
    low = (low + static_cast<unsigned char>(byte)) % modulus;
    high = (high + low) % modulus;
  }
  return ctx.memory().string(std::to_string(high << 16U | low));
}

constexpr function encoding_table[] = {
    {"toJson", "a", encode_json<json_style::compact, false>},
    {"mustToJson", "a", encode_json<json_style::compact, true>},
    {"toPrettyJson", "a", encode_json<json_style::pretty, false>},
    {"mustToPrettyJson", "a", encode_json<json_style::pretty, true>},
    {"toRawJson", "a", encode_json<json_style::raw, true>, "mustToRawJson"},
    {"b64enc", "s", [](context& ctx, arguments a) { return encode_radix(ctx, base64, a[0].as_string()); }},
    {"b64dec", "s", [](context& ctx, arguments a) { return decode_radix(ctx, base64, a[0].as_string()); }},
    {"b32enc", "s", [](context& ctx, arguments a) { return encode_radix(ctx, base32, a[0].as_string()); }},
    {"b32dec", "s", [](context& ctx, arguments a) { return decode_radix(ctx, base32, a[0].as_string()); }},
    {"sha1sum", "s", hex_digest<EVP_sha1>},
    {"sha256sum", "s", hex_digest<EVP_sha256>},
    {"adler32sum", "s", adler32_sum},
};

} // namespace

function_table encoding_functions() {
  return encoding_table;
}

} // namespace holdfast::gotemplate
