#include "net/syn_filter.hpp"

#include <arpa/inet.h>
#include <linux/filter.h>
#include <sys/socket.h>

#include <array>
#include <cstdint>
#include <limits>

namespace holdfast::net {
namespace {

using bpf_program_text = std::vector<sock_filter>;

constexpr std::uint32_t bpf_keep_packet = std::numeric_limits<std::uint32_t>::max();
constexpr std::uint32_t bpf_drop_packet = 0;
/// Plain offsets start at the TCP header. Those added to this one start at the IP header.
constexpr auto bpf_ip_header = static_cast<std::uint32_t>(SKF_NET_OFF);

/// A comparison skips `if_equal` or `otherwise` instructions.
void emit_bpf(bpf_program_text& out, int code, std::uint32_t operand, unsigned if_equal = 0,
              unsigned otherwise = 0) {
  out.push_back({static_cast<std::uint16_t>(code), static_cast<std::uint8_t>(if_equal),
                 static_cast<std::uint8_t>(otherwise), operand});
}

/// Drops the packet if it is addressed to `ip`, and otherwise continues with the next instruction.
void emit_destination_test(bpf_program_text& out, const std::string& ip) {
  std::array<std::uint32_t, 4> words{};
  const bool v4 = ::inet_pton(AF_INET, ip.c_str(), words.data()) == 1;
  if (!v4 && ::inet_pton(AF_INET6, ip.c_str(), words.data()) != 1)
    return;
  const unsigned count = v4 ? 1 : 4;
  const unsigned destination_offset = v4 ? 16 : 24;
  emit_bpf(out, BPF_LD | BPF_B | BPF_ABS, bpf_ip_header);
  emit_bpf(out, BPF_ALU | BPF_RSH | BPF_K, 4); // the IP version
  emit_bpf(out, BPF_JMP | BPF_JEQ | BPF_K, v4 ? 4 : 6, 0, 2 * count + 1);
  for (unsigned word = 0; word < count; ++word) {
    emit_bpf(out, BPF_LD | BPF_ABS, bpf_ip_header + destination_offset + 4 * word);
    emit_bpf(out, BPF_JMP | BPF_JEQ | BPF_K, ntohl(words.at(word)), 0, 2 * (count - word) - 1);
  }
  emit_bpf(out, BPF_RET | BPF_K, bpf_drop_packet);
}

} // namespace

bool drop_syns(int listener, const std::vector<std::string>& local_ips) {
  constexpr std::uint32_t flags_offset = 13;
  constexpr std::uint32_t syn = 0x02;
  constexpr std::uint32_t ack = 0x10;
  bpf_program_text text;
  emit_bpf(text, BPF_LD | BPF_B | BPF_ABS, flags_offset);
  emit_bpf(text, BPF_ALU | BPF_AND | BPF_K, syn | ack);
  emit_bpf(text, BPF_JMP | BPF_JEQ | BPF_K, syn, 1, 0);
  emit_bpf(text, BPF_RET | BPF_K, bpf_keep_packet);
  for (const auto& ip : local_ips)
    emit_destination_test(text, ip);
  emit_bpf(text, BPF_RET | BPF_K, bpf_keep_packet);
  const sock_fprog program{static_cast<std::uint16_t>(text.size()), text.data()};
  return text.size() <= BPF_MAXINSNS &&
         ::setsockopt(listener, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0;
}

void accept_syns(int listener) {
  const int unused = 0;
  ::setsockopt(listener, SOL_SOCKET, SO_DETACH_FILTER, &unused, sizeof unused);
}

} // namespace holdfast::net
