#include "actors/peer/supervisor_frames.hpp"

#include "util/wire.hpp"

#include <algorithm>
#include <limits>

namespace holdfast::peer {

namespace {

constexpr std::size_t longest_supervisor_text = 200;
constexpr std::uint64_t largest_count = std::numeric_limits<std::uint32_t>::max();

std::string as_plain_text(std::string_view text) {
  std::string out(text.substr(0, longest_supervisor_text));
  std::ranges::replace_if(
      out, [](char c) { return c < ' ' || c > '~'; }, '?');
  return out;
}

void write_body(msg::wire_writer& out, const msg::supervisor_report& report) {
  out.u8(report.leads ? 1 : 0);
  out.u8(static_cast<std::uint8_t>(report.actors.size()));
  for (const auto& one : report.actors) {
    out.u8(static_cast<std::uint8_t>(one.actor));
    out.u8(static_cast<std::uint8_t>(one.condition));
    out.varint(one.life);
    out.varint(one.repairs);
    out.varint(std::min(static_cast<std::uint64_t>(one.waited.count()), largest_count));
    out.text(as_plain_text(one.reason));
    out.text(as_plain_text(one.daemon_restart_refusal));
  }
}

void write_body(msg::wire_writer& out, const msg::repair_order& order) {
  out.u8(static_cast<std::uint8_t>(order.actor));
  out.varint(order.life);
  out.varint(order.repairs);
  out.u8(static_cast<std::uint8_t>(order.step));
  out.text(as_plain_text(order.note));
}

bool is_known_actor(msg::part actor) {
  return static_cast<std::size_t>(actor) < msg::duty_table::rows().size() &&
         msg::duty_table::row(actor).is_actor;
}

msg::supervisor_report read_report(msg::wire_reader& in, std::uint64_t run) {
  msg::supervisor_report report{run, in.u8() != 0};
  for (auto left = in.u8(); left > 0 && in.ok(); --left) {
    msg::actor_status one;
    one.actor = static_cast<msg::part>(in.u8());
    one.condition = static_cast<msg::actor_condition>(in.u8());
    one.life = in.varint();
    one.repairs = static_cast<std::uint32_t>(in.varint_up_to(largest_count));
    one.waited = std::chrono::milliseconds(in.varint_up_to(largest_count));
    one.reason = as_plain_text(in.text(longest_supervisor_text));
    one.daemon_restart_refusal = as_plain_text(in.text(longest_supervisor_text));
    if (is_known_actor(one.actor) &&
        static_cast<std::size_t>(one.condition) < msg::actor_condition_names.size())
      report.actors.push_back(std::move(one));
  }
  return report;
}

msg::repair_order read_order(msg::wire_reader& in, std::uint64_t run) {
  msg::repair_order order{run};
  order.actor = static_cast<msg::part>(in.u8());
  order.life = in.varint();
  order.repairs = static_cast<std::uint32_t>(in.varint_up_to(largest_count));
  order.step = static_cast<msg::repair_step>(in.u8());
  order.note = as_plain_text(in.text(longest_supervisor_text));
  if (!is_known_actor(order.actor) || static_cast<std::size_t>(order.step) >= msg::repair_step_names.size())
    in.refuse();
  return order;
}

} // namespace

std::string encode_supervisor_message(const msg::supervisor_message& message) {
  msg::byte_buffer bytes;
  msg::wire_writer out(bytes);
  out.u8(static_cast<std::uint8_t>(message.index()));
  std::visit(
      [&out](const auto& body) {
        out.varint(body.run);
        write_body(out, body);
      },
      message);
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

std::optional<msg::supervisor_message> decode_supervisor_message(std::string_view body) {
  msg::wire_reader in(msg::as_bytes(body));
  const auto kind = in.u8();
  const auto run = in.varint();
  std::optional<msg::supervisor_message> message;
  if (kind == 0)
    message = read_report(in, run);
  else if (kind == 1)
    message = read_order(in, run);
  return in.ok() ? message : std::nullopt;
}

} // namespace holdfast::peer
