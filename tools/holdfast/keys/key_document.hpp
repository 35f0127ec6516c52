// The document of `kv export` and `kv import`, and the values of `kv txn`. Pure; errors are thrown as failure.
#pragma once

#include "tools/client/documents/document.hpp"

#include <cstdint>
#include <iosfwd>
#include <map>
#include <optional>
#include <string>

namespace holdfast::cli {

struct key_entry {
  std::optional<std::string> bytes; ///< none: the server withheld the value
  bool sealed = false;
  std::uint64_t ttl_ms = 0; ///< 0: it never expires
  bool revoked = false;
  bool operator==(const key_entry&) const = default;
};

struct key_snapshot {
  std::string prefix;
  std::uint64_t revision = 0;
  std::map<std::string, key_entry> keys;
};

/// One JSON document with a line for each key. Every entry must have its value.
void write_key_export(std::ostream& out, const key_snapshot& snapshot);

/// Reads an export, or the output of `kv list`. Every entry of the result has a value and passes the server's static checks.
[[nodiscard]] std::map<std::string, key_entry> parse_key_export(const value& exported);

enum class value_encoding : std::uint8_t { unspecified, base64, text };

/// Rewrites the changes of a transaction for the API, which has base64 in `Value`. `unspecified` means base64, with a warning,
/// because `kv list` prints text under the same name and some words are valid base64.
void encode_transaction_values(document& transaction, value_encoding encoding, const warning_sink& warn);

} // namespace holdfast::cli
