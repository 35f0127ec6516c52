// diverged/<UTC>-epoch-<n>.jsonl: the writes that an overtaken active node had alone, for people and for `holdfast ha diverged`.
// A head line {"Epoch","Node","From","To","Active"}, then one line a change
// {"Index","Time","Principal","Prefix","Key","Replaced","Object"}; Replaced: the revision that stood there before, 0 for none,
// missing where the writer did not look; Object null: deleted. Hidden prefixes are counted in the last line {"Hidden":n}, not
// shown. A line with "Format":2 is a file, ISO or plugin provider; its content is diverged/content/<SHA-256>. Pure.
// A line with the prefix `etcd` names a changed etcd key, with \xNN for other bytes than printable ASCII; its value is not saved.
// Lines with "Format":3 have one of three prefixes. `kv` is a key without a lifetime, and its Object the record of
// store/key_records.hpp. `passwords` and `contents` only name a user or a content pack, with the Object {} or null.
// Requirements: C-11.
#pragma once

#include "store/standby_records.hpp"
#include "store/transaction.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::standby {

inline constexpr std::string_view diverged_etcd_prefix = "etcd";
inline constexpr std::string_view diverged_keys_prefix = "kv";
inline constexpr std::string_view diverged_passwords_prefix = "passwords";
inline constexpr std::string_view diverged_packs_prefix = "contents";

struct diverged_head {
  msg::epoch epoch;       ///< in which the changes were made
  std::uint64_t from = 0; ///< first index that the other line does not have
  std::uint64_t to = 0;
  std::string active; ///< ConsensusID of the node that goes on
};
struct diverged_change {
  std::uint64_t index = 0;
  std::uint64_t time_ms = 0;
  std::string principal;
  std::string prefix;
  std::string key;
  std::optional<std::uint64_t>
      replaced;                ///< revision that stood there before; 0: none did; nothing: not known
  std::string object = "null"; ///< JSON text
  bool is_file = false;        ///< `object` is a file record
};

[[nodiscard]] std::string to_line(const diverged_head& head);
/// The lines of one transaction; counts what is hidden in `hidden`.
[[nodiscard]] std::string to_lines(std::uint64_t index, const msg::transaction& change,
                                   std::uint64_t& hidden);
[[nodiscard]] std::string last_line(std::uint64_t hidden);

struct diverged_text {
  diverged_head head;
  std::vector<diverged_change> changes;
  std::uint64_t hidden = 0;
};
/// Nothing for a file that does not end with its last line.
[[nodiscard]] std::optional<diverged_text> parse_diverged(std::string_view text);

} // namespace holdfast::standby
