// The certificates that a thread read last. OpenSSL 3.0 takes half a millisecond for each, and the same few are looked at
// twice a second. Any thread has its own.
#pragma once

#include "crypto/identity.hpp"

#include <cstddef>
#include <map>
#include <string>

namespace holdfast::net {

/// What `read` makes of `text`, which is public: a certificate without its key. What `read` throws passes.
template <class Read>
[[nodiscard]] certificate read_once(const std::string& text, Read read) {
  constexpr std::size_t most_remembered = 32; // a cluster has few roots, and each node three certificates
  thread_local std::map<std::string, certificate> remembered;
  if (const auto found = remembered.find(text); found != remembered.end())
    return found->second;
  auto made = read(text);
  if (remembered.size() >= most_remembered)
    remembered.clear();
  remembered.emplace(text, made);
  return made;
}

} // namespace holdfast::net
