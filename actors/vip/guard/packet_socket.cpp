#include "actors/vip/guard/packet_socket.hpp"

#include <linux/filter.h>
#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>
#include <utility>
#include <vector>

namespace holdfast::vip {

namespace {

/// Classic BPF: a frame passes that has these values at these places of its Ethernet header and behind.
class frame_filter {
public:
  void wants(unsigned width, std::uint32_t at, std::uint32_t value) {
    code_.push_back({static_cast<std::uint16_t>(BPF_LD | width | BPF_ABS), 0, 0, at});
    code_.push_back({BPF_JMP | BPF_JEQ | BPF_K, 0, 0, value});
  }
  [[nodiscard]] std::vector<sock_filter> take() {
    constexpr std::uint32_t longest_frame = 256;
    code_.push_back({BPF_RET | BPF_K, 0, 0, longest_frame});
    // A mismatch continues behind this code, so that filters can be concatenated.
    for (std::size_t at = 1; at < code_.size(); at += 2)
      code_[at].jf = static_cast<std::uint8_t>(code_.size() - at - 1);
    return std::move(code_);
  }

private:
  std::vector<sock_filter> code_;
};

std::uint32_t word_of(const vip_address& vip, std::size_t number) {
  std::uint32_t word = 0;
  for (std::size_t i = 0; i < 4; ++i)
    word = word << 8U | vip.bytes[4 * number + i];
  return word;
}

/// ARP whose sender has the address, or a neighbour advertisement (ICMPv6, type 136) of it.
std::vector<sock_filter> claims_of(const vip_address& vip) {
  constexpr std::uint32_t body = 14;
  frame_filter out;
  if (vip.kind == family::v4) {
    out.wants(BPF_H, 12, ETHERTYPE_ARP);
    out.wants(BPF_W, body + 14, word_of(vip, 0));
    return out.take();
  }
  out.wants(BPF_H, 12, ETHERTYPE_IPV6);
  out.wants(BPF_B, body + 6, IPPROTO_ICMPV6);
  out.wants(BPF_B, body + 40, 136);
  for (std::uint32_t word = 0; word < 4; ++word)
    out.wants(BPF_W, body + 48 + 4 * word, word_of(vip, word));
  return out.take();
}

/// At a time: deadlines and the daemon's words are looked at in between.
constexpr int most_frames = 64;

sockaddr_ll link_address(int index) {
  sockaddr_ll where{};
  where.sll_family = AF_PACKET;
  where.sll_protocol = htons(ETH_P_ALL);
  where.sll_ifindex = index;
  return where;
}

} // namespace

// Protocol 0: nothing is received before hear() has put a filter in place.
packet_socket::packet_socket() : socket_(::socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)) {
  if (!socket_.valid())
    throw std::system_error{errno, std::generic_category(), "AF_PACKET socket (needs CAP_NET_RAW)"};
}

int packet_socket::hear(int index, const vip_address& vip) {
  return hear(std::array{subject{index, vip}});
}

int packet_socket::hear(std::span<const subject> subjects) {
  int index = subjects.empty() ? 0 : subjects.front().index;
  std::vector<sock_filter> code;
  for (const auto& one : subjects) {
    std::ranges::copy(claims_of(one.vip), std::back_inserter(code));
    index = one.index == index ? index : 0;
  }
  code.push_back({BPF_RET | BPF_K, 0, 0, 0});
  const sock_fprog program{static_cast<unsigned short>(code.size()), code.data()};
  if (::setsockopt(socket_.get(), SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) != 0)
    return errno;
  const auto where = link_address(index);
  return ::bind(socket_.get(), reinterpret_cast<const sockaddr*>(&where), sizeof where) == 0 ? 0 : errno;
}

int packet_socket::send(int index, const frame& bytes) {
  auto where = link_address(index);
  where.sll_halen = ETH_ALEN;
  std::copy_n(bytes.begin(), ETH_ALEN, where.sll_addr);
  const auto sent = ::sendto(socket_.get(), bytes.data(), bytes.size(), MSG_DONTWAIT,
                             reinterpret_cast<const sockaddr*>(&where), sizeof where);
  return sent == static_cast<ssize_t>(bytes.size()) ? 0 : errno;
}

void packet_socket::drain(const std::function<void(std::span<const std::uint8_t>)>& each) {
  drain([&each](int, std::span<const std::uint8_t> bytes) { each(bytes); });
}

void packet_socket::drain(const std::function<void(int, std::span<const std::uint8_t>)>& each) {
  std::array<std::uint8_t, 512> space{};
  for (int frames = 0; frames < most_frames; ++frames) {
    sockaddr_ll from{};
    socklen_t size = sizeof from;
    const auto got =
        ::recvfrom(socket_.get(), space.data(), space.size(), 0, reinterpret_cast<sockaddr*>(&from), &size);
    if (got < 0)
      return;
    if (from.sll_pkttype != PACKET_OUTGOING)
      each(from.sll_ifindex, std::span{space}.first(static_cast<std::size_t>(got)));
  }
}

} // namespace holdfast::vip
