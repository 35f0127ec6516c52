#include "actors/protocol/member_protocol.hpp"

#include "actors/protocol/outcome_status.hpp"
#include "util/json_fields.hpp"

#include <boost/mp11/algorithm.hpp>

#include <charconv>

namespace holdfast::protocol {

namespace {

constexpr std::array<std::string_view, 4> phase_names{"check", "add", "cancel", "renew"};

std::uint64_t decimal(const std::string& text) {
  std::uint64_t out = 0;
  std::from_chars(text.data(), text.data() + text.size(), out);
  return out;
}

// Calls that are relayed to the active member pack their fields into one string, "Argument".
std::string pack(const msg::request_restart& call) {
  return std::to_string(call.starts);
}
void unpack(const std::string& text, msg::request_restart& call) {
  call.starts = decimal(text);
}
std::string pack(const msg::change_address& call) {
  return json::encode(call);
}
void unpack(const std::string& text, msg::change_address& call) {
  call = json::decode<msg::change_address>(text).value_or(call);
}
std::string pack(const msg::take_backup_turn& call) {
  return call.made ? "made" : "";
}
void unpack(const std::string& text, msg::take_backup_turn& call) {
  call.made = text == "made";
}
std::string pack(const msg::remove_member& call) {
  return call.who + (call.force ? "!" : "");
}
void unpack(const std::string& text, msg::remove_member& call) {
  call.force = text.ends_with('!');
  call.who = text.substr(0, text.size() - (call.force ? 1 : 0));
}
std::string pack(const msg::finish_upgrade& call) {
  return call.principal;
}
void unpack(const std::string& text, msg::finish_upgrade& call) {
  call.principal = text;
}
std::string pack(const msg::is_fail_over_safe& call) {
  return std::to_string(call.wait.count());
}
void unpack(const std::string& text, msg::is_fail_over_safe& call) {
  call.wait = std::chrono::milliseconds(std::min<std::uint64_t>(decimal(text), 60'000));
}
std::string pack(const msg::make_ticket& call) {
  return json::encode(call);
}
void unpack(const std::string& text, msg::make_ticket& call) {
  call = json::decode<msg::make_ticket>(text).value_or(call);
  call.principal = "system";
}

template <class Call>
std::string encode_tagged(std::string_view key, std::string_view tag, const Call& call) {
  msg::object_writer out;
  out.raw().StartObject();
  out.text(key, tag);
  if constexpr (requires { pack(call); })
    out.text("Argument", pack(call));
  else if constexpr (!std::is_empty_v<Call>)
    Call::fields(call, json::field_writer{out});
  out.raw().EndObject();
  return out.take();
}

template <class Call>
Call decode_call(const json::value& body, Call call) {
  if constexpr (requires { pack(call); })
    unpack(json::string_at(body, "Argument"), call);
  else if constexpr (!std::is_empty_v<Call>)
    json::read_value(body, call);
  return call;
}

} // namespace

std::string encode_request(const msg::member_request& request) {
  return std::visit([](const auto& call) { return encode_tagged("Verb", call.verb, call); }, request);
}

std::optional<msg::member_request> decode_request(std::string_view body) {
  json::document parsed;
  if (!msg::parse_object(body, parsed))
    return std::nullopt;
  msg::member_request out = msg::unknown_request{};
  boost::mp11::mp_for_each<msg::member_request>([&](const auto& call) {
    if (call.verb == json::text_at(parsed, "Verb"))
      out = decode_call(parsed, call);
  });
  return out;
}

msg::cluster_answer decode_response(const msg::member_request& request, unsigned status,
                                    std::string_view body) {
  if (to_outcome(status) != msg::outcome::done)
    return decode_error(status, body);
  const auto decode = [body]<class Call>(const Call&) {
    auto reply = json::decode<typename Call::reply>(body);
    return reply ? msg::cluster_answer::of(std::move(*reply))
                 : msg::cluster_answer::refused(msg::outcome::unknown,
                                                "The response of the other member cannot be read: check the "
                                                "state before you repeat the command");
  };
  return std::visit(decode, request);
}

msg::cluster_answer decode_error(unsigned status, std::string_view body) {
  msg::cluster_answer out{to_outcome(status)};
  if (out.ok())
    out.status = msg::outcome::bad_peer;
  if (json::document parsed; msg::parse_object(body, parsed))
    json::field_reader{parsed}("Messages", out.messages);
  if (out.messages.empty())
    out.messages.push_back("the other node sent an unusable response with status " + std::to_string(status));
  return out;
}

std::string encode_admission(const msg::admit_node& call) {
  return encode_tagged("Phase", phase_names.at(static_cast<std::size_t>(call.phase)), call);
}

msg::admit_node decode_admission(std::string_view body) {
  json::document parsed;
  if (!msg::parse_object(body, parsed))
    return {};
  auto out = decode_call(parsed, msg::admit_node{});
  out.phase = static_cast<msg::admission_phase>(
      std::ranges::find(phase_names, json::text_at(parsed, "Phase")) - phase_names.begin());
  return out;
}

} // namespace holdfast::protocol
