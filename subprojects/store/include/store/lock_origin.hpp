// Who wrote the key of a lock, or of a place in its queue. It is stored with the key, and only diagnosis reads it. Pure.
#pragma once

#include <cstdint>
#include <string>

namespace holdfast::msg {

struct lock_origin {
  std::string user{};
  std::string client{};   ///< ip:port
  std::int64_t at_ms = 0; ///< Unix time; 0: not known, as for keys that a release before 0.6.0 wrote
  std::string via{};      ///< the member that an etcd client called, on whose host a loopback address is

  static void fields(auto& self, auto&& map) {
    map("User", self.user, "Client", self.client, "AtMs", self.at_ms, "Via", self.via);
  }
};

} // namespace holdfast::msg
