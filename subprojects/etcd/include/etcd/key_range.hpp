// A key or a range of keys, as etcd's requests give them.
#pragma once

#include <string>
#include <string_view>

namespace holdfast::etcd {

struct key_range {
  std::string_view key;
  std::string_view end; ///< excluded. Empty: `key` alone; one zero byte: no end

  [[nodiscard]] bool is_single() const { return end.empty(); }
  [[nodiscard]] bool is_unbounded() const { return end == std::string_view("\0", 1); }
  [[nodiscard]] bool contains(std::string_view name) const {
    return is_single() ? name == key : name >= key && (is_unbounded() || name < end);
  }
  /// The longest prefix that all keys of the range have.
  [[nodiscard]] std::string_view common_prefix() const {
    if (is_single())
      return key;
    std::size_t size = 0;
    while (size < key.size() && size < end.size() && key[size] == end[size])
      ++size;
    if (is_unbounded())
      return {};
    // ["a/x", "a0") lies within "a/", because the end is the successor of that prefix.
    const bool ends_at_successor =
        size < key.size() && size + 1 == end.size() &&
        static_cast<unsigned char>(key[size]) + 1 == static_cast<unsigned char>(end[size]);
    return key.substr(0, ends_at_successor ? size + 1 : size);
  }
};

/// The end of the range of all keys that begin with `prefix`.
[[nodiscard]] inline std::string prefix_end(std::string prefix) {
  prefix.erase(prefix.find_last_not_of('\xff') + 1);
  if (prefix.empty())
    prefix.push_back('\0');
  else
    prefix.back() = static_cast<char>(static_cast<unsigned char>(prefix.back()) + 1);
  return prefix;
}

template <class Request>
[[nodiscard]] key_range range_of(const Request& request) {
  return {request.key(), request.range_end()};
}

} // namespace holdfast::etcd
