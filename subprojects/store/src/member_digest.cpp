#include "store/member_digest.hpp"

#include "util/wire.hpp"

#include <algorithm>

namespace holdfast::msg {

namespace {

constexpr std::uint8_t digest_version = 2;
constexpr std::size_t longest_program_version = 32;
/// Positions in move_causes are exchanged, so later rules follow the causes that are no rules.
constexpr unsigned first_rules = 12;
constexpr unsigned causes_between_rules = 5;
static_assert(move_causes.size() == 1 + rule_count + causes_between_rules);

std::uint8_t cause_number(std::string_view cause) {
  const auto found = std::find(move_causes.begin(), move_causes.end(), cause);
  return found == move_causes.end() ? 0 : static_cast<std::uint8_t>(found - move_causes.begin());
}

} // namespace

unsigned rule_number(std::string_view cause) {
  const unsigned position = cause_number(cause);
  if (!move_causes[position].starts_with('R'))
    return 0;
  return position <= first_rules ? position : position - causes_between_rules;
}

std::string_view rule_name(unsigned rule) {
  return move_causes.at(rule <= first_rules ? rule : rule + causes_between_rules);
}

part_set member_digest::faulty_parts() const {
  if (!faults.empty())
    return faults;
  part_set out;
  const auto rule = rule_number(illness);
  if (low_space)
    out.add(part::log_space);
  if (cannot_serve)
    out.add(rule == 7 ? part::address : rule == 4 || rule == 6 ? part::log_disk : part::api);
  else if (rule == 7 || rule == 8)
    out.add(part::listener);
  else if (rule == 12)
    out.add(part::services);
  return out;
}

std::string encode_digest(const digest_frame& frame) {
  const auto& digest = frame.digest;
  byte_buffer bytes;
  wire_writer out(bytes);
  const bool has_parts = !digest.faults.empty() || !digest.unstable.empty();
  out.u8(digest_version);
  out.u8(static_cast<std::uint8_t>((digest.fit ? 1U : 0U) | (digest.draining ? 2U : 0U) |
                                   (digest.holding ? 4U : 0U) | (digest.cannot_serve ? 8U : 0U) |
                                   (digest.low_space ? 16U : 0U) | (digest.unheard != 0 ? 32U : 0U) |
                                   (has_parts ? 64U : 0U) | (digest.services ? 128U : 0U)));
  out.u8(cause_number(digest.illness));
  out.u8(cause_number(digest.leaves_for));
  out.u16(digest.signs);
  out.u32(digest.sync_p99_us);
  out.u32(digest.loop_late_us);
  out.u64(digest.disk_free);
  out.u64(digest.disk_size);
  out.u32(digest.crashes);
  out.u64(digest.unreached_term);
  out.u64(frame.clocks.wall_us);
  out.u64(frame.clocks.stamp_us);
  out.u64(frame.clocks.echo_us);
  out.u64(frame.clocks.held_us);
  out.text(std::string_view(digest.version).substr(0, longest_program_version));
  if (digest.unheard != 0)
    out.u64(digest.unheard);
  if (has_parts) {
    out.u32(digest.faults.bits);
    out.u32(digest.unstable.bits);
  }
  if (digest.services) {
    out.u32(digest.services->defined);
    out.u32(digest.services->single);
    out.u32(digest.services->running);
  }
  if (digest.capacity != space::capacity{}) {
    out.u64(digest.capacity.memory);
    out.u64(digest.capacity.disk);
    for (const auto number : {digest.stored.data, digest.stored.history, digest.stored.index, digest.wants_snapshot_after})
      out.u64(number);
  }
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

std::optional<digest_frame> decode_digest(std::string_view bytes) {
  wire_reader in(as_bytes(bytes));
  const auto version = in.u8();
  const unsigned flags = in.u8();
  if (!in.ok() || version == 0)
    return std::nullopt;
  digest_frame frame;
  auto& digest = frame.digest;
  digest.fit = (flags & 1U) != 0;
  digest.fit_alone = version < digest_version;
  if (digest.fit_alone)
    return frame;
  digest.draining = (flags & 2U) != 0;
  digest.holding = (flags & 4U) != 0;
  digest.cannot_serve = (flags & 8U) != 0;
  if (const auto rule = in.u8(); rule < move_causes.size() && rule_number(move_causes[rule]) != 0)
    digest.illness = move_causes[rule];
  if (const auto cause = in.u8(); cause < move_causes.size())
    digest.leaves_for = move_causes[cause];
  digest.signs = in.u16();
  digest.sync_p99_us = in.u32();
  digest.loop_late_us = in.u32();
  digest.disk_free = in.u64();
  digest.disk_size = in.u64();
  digest.crashes = in.u32();
  digest.unreached_term = in.u64();
  frame.clocks.wall_us = in.u64();
  frame.clocks.stamp_us = in.u64();
  frame.clocks.echo_us = in.u64();
  frame.clocks.held_us = in.u64();
  digest.version = in.text(longest_program_version);
  digest.low_space = (flags & 16U) != 0;
  digest.unheard = (flags & 32U) != 0 ? in.u64() : 0;
  if ((flags & 64U) != 0) {
    digest.faults.bits = in.u32();
    digest.unstable.bits = in.u32();
  }
  if ((flags & 128U) != 0)
    digest.services = service_counts{in.u32(), in.u32(), in.u32()};
  if (in.remaining() >= 2 * sizeof(std::uint64_t))
    digest.capacity = {in.u64(), in.u64()};
  if (digest.capacity != space::capacity{} && in.remaining() >= 4 * sizeof(std::uint64_t)) {
    digest.stored = {in.u64(), in.u64(), in.u64()};
    digest.wants_snapshot_after = in.u64();
  }
  const auto printable = [](char c) { return c >= ' ' && c <= '~'; };
  if (!in.ok() || !std::all_of(digest.version.begin(), digest.version.end(), printable))
    return std::nullopt;
  return frame;
}

} // namespace holdfast::msg
