// What daemon and guard say to each other, over a SOCK_SEQPACKET socketpair made before the fork. One message
// is one packet, so there is no framing to get wrong. Both ends are the same binary: integers are little
// endian, and the version byte guards against mistakes alone. The guard trusts the daemon little, because the
// daemon talks to the network: it checks lengths and ranges, and refuses the rest.
//
//   byte 0  version (1)
//   byte 1  kind: the position in the variant, from 0
//   ..      the fields of the kind; strings are u16 length + bytes
//
//   to the guard:   0 configure     address text, interface, script, u8 count + further addresses and interfaces
//                   1 hold          deadline ns, epoch, order
//                   2 release       order
//                   3 probe         wait ms
//                   4 ping          nonce
//                   5 tickets       epoch, payload, source IP, u16 count + targets "ip:port"
//                   6 judge_script  nonce, path
//                   7 find_owner    nonce, address text, interface
//   to the daemon:  0 note          what, epoch, detail, order
//                   1 probe_result  MAC
//                   2 pong          nonce
//                   3 ready         missing capability
//                   4 answer        nonce, text
//
// Holds and releases are orders, and their numbers rise. A note names the last order that the guard had taken
// when it wrote the note. So the daemon can tell the answer to its release from a note that crossed it.
#pragma once

#include "actors/vip/guard/guard_rules.hpp"
#include "actors/vip/guard/vip_address.hpp"
#include "store/virtual_ip.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace holdfast::vip {

namespace to_guard {
/// An empty address: nothing to guard (load-balanced form). Changing it takes the old one off first.
struct configure {
  std::string cidr;
  std::string interface;
  std::string script; ///< runs instead of the kernel calls when not empty (VIP-08)
  std::vector<msg::virtual_ip> extra{};
  bool operator==(const configure&) const = default;
};
struct hold {
  mono_ns deadline = 0;
  std::uint64_t epoch = 0;
  std::uint64_t order = 0;
};
struct release {
  std::uint64_t order = 0;
};
struct probe {
  std::uint16_t wait_ms = 40;
};
struct ping {
  std::uint64_t nonce = 0;
};
/// Opaque signed bytes, to be sent to every target once the daemon is dead (architecture §7).
struct tickets {
  std::uint64_t epoch = 0;
  std::string payload;
  std::string source_ip;
  std::vector<std::string> targets;
};
/// Could this script be run? Answered with what speaks against it (see script_defect).
struct judge_script {
  std::uint64_t nonce = 0;
  std::string path;
};
/// Does any other host have this address, which nobody guards yet? Answered with its MAC.
struct find_owner {
  std::uint64_t nonce = 0;
  std::string cidr;
  std::string interface;
};
using message = std::variant<configure, hold, release, probe, ping, tickets, judge_script, find_owner>;
} // namespace to_guard

namespace to_daemon {
struct note {
  guard_note what = guard_note::none;
  std::uint64_t epoch = 0;
  std::string detail; ///< for people: errno text, MAC
  std::uint64_t order = 0;
  bool in_pause = false; ///< set by the decoder: see lapsed_in_pause
};
/// Nobody answered: `mac` is empty.
struct probe_result {
  std::string mac;
};
struct pong {
  std::uint64_t nonce = 0;
};
/// The guard stands. `missing` names what it was not given, for example "CAP_NET_ADMIN"; empty: everything.
struct ready {
  std::string missing;
};
/// To the question with this nonce. Empty: there is none.
struct answer {
  std::uint64_t nonce = 0;
  std::string text;
};
using message = std::variant<note, probe_result, pong, ready, answer>;
} // namespace to_daemon

/// The detail of a `lapsed` note if the worker itself was paused when the lease was due for renewal.
inline constexpr std::string_view lapsed_in_pause = "the lease expired during a pause";

inline constexpr std::size_t max_guard_packet = 8192;
/// Of a script's path, and of what is said about it.
inline constexpr std::size_t max_script_text = 4096;
inline constexpr std::size_t max_ticket_bytes = 1024;
inline constexpr std::size_t max_ticket_targets = 64;

[[nodiscard]] std::string encode(const to_guard::message& m);
[[nodiscard]] std::string encode(const to_daemon::message& m);
/// Nothing for anything malformed, too long or with bytes left over.
[[nodiscard]] std::optional<to_guard::message> decode_to_guard(std::span<const char> packet);
[[nodiscard]] std::optional<to_daemon::message> decode_to_daemon(std::span<const char> packet);

} // namespace holdfast::vip
