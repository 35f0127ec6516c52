#include "actors/vip/guard/guard_protocol.hpp"

#include "util/wire_fields.hpp"

namespace holdfast::vip {

namespace {

constexpr std::uint8_t version = 1;
constexpr std::size_t longest_text = 256;
constexpr auto u16_length = wire::length::u16;

void address_layout(auto& field, auto& m) {
  field.text(m.cidr, longest_text, u16_length).text(m.interface, longest_text, u16_length);
}
void layout(auto& field, wire::is<to_guard::configure> auto& m) {
  address_layout(field, m);
  field.text(m.script, max_script_text, u16_length);
  for (auto& one : field.list(m.extra, msg::max_virtual_ips - 1, wire::length::u8))
    address_layout(field, one);
}
void layout(auto& field, wire::is<to_guard::hold> auto& m) {
  field.fixed(m.deadline, m.epoch, m.order);
}
void layout(auto& field, wire::is<to_guard::release> auto& m) {
  field.fixed(m.order);
}
void layout(auto& field, wire::is<to_guard::probe> auto& m) {
  field.fixed(m.wait_ms);
}
void layout(auto& field, wire::is<to_guard::ping, to_daemon::pong> auto& m) {
  field.fixed(m.nonce);
}
void layout(auto& field, wire::is<to_guard::tickets> auto& m) {
  field.fixed(m.epoch).text(m.payload, max_ticket_bytes, u16_length);
  field.text(m.source_ip, longest_text, u16_length);
  for (auto& target : field.list(m.targets, max_ticket_targets, u16_length))
    field.text(target, longest_text, u16_length);
}
void layout(auto& field, wire::is<to_guard::judge_script> auto& m) {
  field.fixed(m.nonce).text(m.path, max_script_text, u16_length);
}
void layout(auto& field, wire::is<to_guard::find_owner> auto& m) {
  address_layout(field.fixed(m.nonce), m);
}
void layout(auto& field, wire::is<to_daemon::note> auto& m) {
  field.within(m.what, guard_note::none, guard_note::remove_recovered).fixed(m.epoch);
  field.text(m.detail, longest_text, u16_length).fixed(m.order);
}
void layout(auto& field, wire::is<to_daemon::probe_result> auto& m) {
  field.text(m.mac, longest_text, u16_length);
}
void layout(auto& field, wire::is<to_daemon::ready> auto& m) {
  field.text(m.missing, longest_text, u16_length);
}
void layout(auto& field, wire::is<to_daemon::answer> auto& m) {
  field.fixed(m.nonce).text(m.text, max_script_text, u16_length);
}
void layout(auto& field, wire::is<to_guard::message, to_daemon::message> auto& message) {
  field.constant(version).one_of(message, [&](auto& m) { layout(field, m); });
}

template <class Message>
std::optional<Message> decode_packet(std::span<const char> packet) {
  Message m;
  if (packet.size() > max_guard_packet ||
      !wire::decode({packet.data(), packet.size()}, [&](auto& field) { layout(field, m); }))
    return std::nullopt;
  return m;
}

} // namespace

std::string encode(const to_guard::message& m) {
  return wire::encode([&](auto& field) { layout(field, m); });
}
std::string encode(const to_daemon::message& m) {
  return wire::encode([&](auto& field) { layout(field, m); });
}
std::optional<to_guard::message> decode_to_guard(std::span<const char> packet) {
  return decode_packet<to_guard::message>(packet);
}
std::optional<to_daemon::message> decode_to_daemon(std::span<const char> packet) {
  auto m = decode_packet<to_daemon::message>(packet);
  if (auto* note = m ? std::get_if<to_daemon::note>(&*m) : nullptr)
    note->in_pause = note->detail == lapsed_in_pause;
  return m;
}

} // namespace holdfast::vip
