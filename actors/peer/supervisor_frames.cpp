#include "actors/peer/supervisor_frames.hpp"

#include "util/wire_fields.hpp"

#include <algorithm>
#include <limits>

namespace holdfast::peer {

namespace {

constexpr std::size_t longest_supervisor_text = 200;
constexpr std::uint64_t largest_count = std::numeric_limits<std::uint32_t>::max();

void layout(auto& field, wire::is<msg::supervisor_report> auto& m) {
  field.varint(m.run).fixed(m.leads);
  for (auto& one : field.list(m.actors, std::numeric_limits<std::uint8_t>::max(), wire::length::u8)) {
    field.fixed(one.actor, one.condition).varint(one.life, one.repairs).varint(one.waited, largest_count);
    field.text(one.reason, longest_supervisor_text).text(one.daemon_restart_refusal, longest_supervisor_text);
  }
}
void layout(auto& field, wire::is<msg::repair_order> auto& m) {
  field.varint(m.run).fixed(m.actor).varint(m.life, m.repairs);
  field.fixed(m.step).text(m.note, longest_supervisor_text);
}
void layout(auto& field, wire::is<msg::supervisor_message> auto& message) {
  field.one_of(message, [&](auto& m) { layout(field, m); });
}

msg::supervisor_message with_plain_texts(msg::supervisor_message message) {
  const auto make_plain = [](std::string& text) {
    text.resize(std::min(text.size(), longest_supervisor_text));
    std::ranges::replace_if(
        text, [](char c) { return c < ' ' || c > '~'; }, '?');
  };
  if (auto* order = std::get_if<msg::repair_order>(&message)) {
    make_plain(order->note);
    return message;
  }
  for (auto& one : std::get<msg::supervisor_report>(message).actors) {
    make_plain(one.reason);
    make_plain(one.daemon_restart_refusal);
  }
  return message;
}

bool is_known_actor(msg::part actor) {
  return static_cast<std::size_t>(actor) < msg::duty_table::rows().size() &&
         msg::duty_table::row(actor).is_actor;
}

} // namespace

std::string encode_supervisor_message(const msg::supervisor_message& message) {
  const auto plain = with_plain_texts(message);
  return wire::encode([&](auto& field) { layout(field, plain); });
}

std::optional<msg::supervisor_message> decode_supervisor_message(std::string_view body) {
  msg::supervisor_message message;
  const auto fields = [&](auto& field) { layout(field, message); };
  if (!wire::decode(body, fields, wire::trailing_bytes::ignore))
    return std::nullopt;
  if (const auto* order = std::get_if<msg::repair_order>(&message)) {
    if (!is_known_actor(order->actor) ||
        static_cast<std::size_t>(order->step) >= msg::repair_step_names.size())
      return std::nullopt;
  } else {
    std::erase_if(std::get<msg::supervisor_report>(message).actors, [](const msg::actor_status& one) {
      return !is_known_actor(one.actor) ||
             static_cast<std::size_t>(one.condition) >= msg::actor_condition_names.size();
    });
  }
  return with_plain_texts(std::move(message));
}

} // namespace holdfast::peer
