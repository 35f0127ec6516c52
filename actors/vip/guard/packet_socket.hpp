// Raw Ethernet on one link, for announcements, probes and hearing claims. AF_PACKET; needs CAP_NET_RAW to
// open. The kernel's filter passes only frames that may claim the address in question, so a busy network does
// not wake the guard. One thread, that of the guard.
#pragma once

#include "actors/vip/guard/claim_frame.hpp"
#include "util/unique_fd.hpp"

#include <functional>

namespace holdfast::vip {

class packet_socket {
public:
  /// Throws std::system_error naming the capability when it is missing.
  packet_socket();
  /// Hears claims of this address on this link from now on. Returns errno.
  [[nodiscard]] int hear(int index, const vip_address& vip);
  struct subject {
    int index = 0;
    vip_address vip;
  };
  /// The same for several addresses. If their links differ, frames of all links are received.
  [[nodiscard]] int hear(std::span<const subject> subjects);
  /// Returns errno; a link that is down answers ENETDOWN.
  [[nodiscard]] int send(int index, const frame& bytes);
  [[nodiscard]] int fd() const { return socket_.get(); }
  /// What was received and not sent by this host, some of it at a time: fd() stays readable while there is
  /// more.
  void drain(const std::function<void(std::span<const std::uint8_t>)>& each);
  /// The same, with the index of the link.
  void drain(const std::function<void(int, std::span<const std::uint8_t>)>& each);

private:
  net::unique_fd socket_;
};

} // namespace holdfast::vip
