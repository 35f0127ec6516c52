// Which objects a reader of the stream of objects has missed, by the entries of the log after its last index. Pure; any thread.
// Requirements: B-14.
#pragma once

#include "messages/standby.hpp"

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>

namespace holdfast::api {

class missed_keys {
public:
  /// Beyond either, all objects cost the node no more than the log does.
  static constexpr std::size_t most_keys = 20'000;
  static constexpr std::uint64_t most_bytes = std::uint64_t{64} << 20;

  /// The reader knows everything up to `known`, and is to know it up to `last`.
  missed_keys(std::uint64_t known, std::uint64_t last) : next_(known + 1), last_(last) {}

  /// Takes the entries from next() on. False: the reader has to begin anew. The log does not reach back so far, it is too much, or
  /// rights have changed, so that objects which nobody touched may have come into its sight or left it.
  [[nodiscard]] bool add(const msg::log_piece& piece);
  [[nodiscard]] std::uint64_t next() const { return next_; }
  [[nodiscard]] bool whole() const { return next_ > last_; }
  /// Prefixes and keys of objects that users see. Also of those that a write aimed at which then failed.
  [[nodiscard]] const std::set<std::pair<std::string, std::string>>& keys() const { return keys_; }

private:
  std::uint64_t next_;
  std::uint64_t last_;
  std::uint64_t bytes_ = 0;
  std::set<std::pair<std::string, std::string>> keys_;
};

} // namespace holdfast::api
