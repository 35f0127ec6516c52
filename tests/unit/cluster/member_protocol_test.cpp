#include "actors/protocol/member_protocol.hpp"

#include <doctest/doctest.h>

namespace holdfast::protocol {

TEST_CASE("requests between members have the bytes that earlier releases send") {
  const std::vector<std::pair<msg::member_request, std::string>> cases{
      {msg::get_membership{"r"}, R"({"Verb":"joined","RaftID":"r"})"},
      {msg::get_state_digest{7, true}, R"({"Verb":"verdict","Index":7,"Doubt":true})"},
      {msg::get_copy_state{}, R"({"Verb":"copy"})"},
      {msg::check_reach{"n", "a"}, R"({"Verb":"reach","Node":"n","Address":"a"})"},
      {msg::check_address{"a"}, R"({"Verb":"carry","Argument":"a"})"},
      {msg::report_trust_event{"a", "k", "w"}, R"({"Verb":"event","Action":"a","Key":"k","Why":"w"})"},
      {msg::request_restart{3}, R"({"Verb":"restart","Argument":"3"})"},
      {msg::take_backup_turn{true}, R"({"Verb":"backup","Argument":"made"})"},
      {msg::remove_member{"m", true}, R"({"Verb":"remove","Argument":"m!"})"},
      {msg::finish_upgrade{"p"}, R"({"Verb":"finish","Argument":"p"})"},
      {msg::hand_over_role{"m"}, R"({"Verb":"transfer","Argument":"m"})"},
      {msg::is_fail_over_safe{std::chrono::seconds(1)}, R"({"Verb":"safe","Argument":"1000"})"},
      {msg::make_ticket{5}, R"({"Verb":"ticket","Argument":"{\"Seconds\":5}"})"},
      {msg::change_address{"a", true, "p"},
       R"({"Verb":"address","Argument":"{\"VirtAddr\":\"a\",\"Force\":true,\"Principal\":\"p\"}"})"}};
  for (const auto& [request, text] : cases) {
    CHECK(encode_request(request) == text);
    CHECK(encode_request(decode_request(text).value()) == text);
  }
}

TEST_CASE("malformed requests and responses are never taken for success") {
  CHECK_FALSE(decode_request("[]"));
  CHECK(std::holds_alternative<msg::unknown_request>(decode_request(R"({"Verb":"newer"})").value()));
  CHECK_FALSE(
      std::get<msg::put_member_record>(decode_request(R"({"Verb":"record","Record":3})").value()).record);
  CHECK(decode_admission(R"({"Phase":"newer"})").phase == msg::admission_phase::unknown);
  CHECK(decode_response(msg::remove_member{}, 200, "true").status == msg::outcome::unknown);
  CHECK_FALSE(decode_response(msg::remove_member{}, 302, "{}").ok());
  const auto refusal = decode_response(msg::remove_member{}, 409, R"({"Messages":["busy"]})");
  CHECK(refusal.status == msg::outcome::conflict);
  CHECK(refusal.messages == std::vector<std::string>{"busy"});
}

} // namespace holdfast::protocol
