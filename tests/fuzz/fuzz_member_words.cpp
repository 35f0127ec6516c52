// What members tell one another of themselves: health digests, how their actors fare, and what happened to the virtual address. A
// member of another version, or one that was taken over, crashes nobody and makes no broken JSON.
#include "actors/consensus/digest_book.hpp"
#include "actors/peer/supervisor_frames.hpp"
#include "actors/peer/watch_frames.hpp"
#include "actors/protocol/health_json.hpp"
#include "actors/vip/vip_notice.hpp"
#include "store/member_summary.hpp"

#include "tests/fuzz/seeds.hpp"

#include <rapidjson/document.h>

#include <string>

using namespace holdfast;
using namespace holdfast::vip;
using holdfast::fuzz::require;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (const auto frame = msg::decode_digest(bytes)) {
    const auto again = msg::decode_digest(msg::encode_digest(*frame));
    require(frame->digest.fit_alone ? again->digest.fit == frame->digest.fit : again == frame);
    consensus::digest_book book;
    const raft::instant now{1'000'000'000};
    book.take({}, *frame, now);
    book.take({}, *frame, now);
    require(book.rows(now, 1'700'000'000'000'000).size() == 1);
  }
  if (const auto summaries = msg::decode_summaries(bytes))
    require(msg::decode_summaries(msg::encode_summaries(*summaries))->size() == summaries->size());
  if (const auto question = peer::decode_watch_question(bytes))
    require(peer::decode_watch_question(peer::encode_watch(*question)) == question);
  if (const auto answer = peer::decode_watch_answer(bytes))
    require(peer::decode_watch_answer(peer::encode_watch(*answer)) == answer);
  if (const auto message = peer::decode_supervisor_message(bytes))
    require(peer::decode_supervisor_message(peer::encode_supervisor_message(*message)) == message);
  if (const auto notice = decode_notice(bytes)) {
    require(decode_notice(encode_notice(*notice)) == notice);
    require(encode_notice(*notice).size() <= size); // a later version may have added bytes
    const auto event = to_event(*notice, "01234567-89ab-cdef-0123-456789abcdef");
    const auto text = protocol::to_json(event.object);
    rapidjson::Document object;
    object.Parse<rapidjson::kParseValidateEncodingFlag>(text.data(), text.size());
    require(!object.HasParseError() && object.IsObject());
    require(!event.action.empty() && event.action != "unknown");
  }
  return 0;
}

std::vector<std::vector<std::uint8_t>> holdfast::fuzz::seeds() {
  std::vector<std::vector<std::uint8_t>> all;
  const auto add = [&all](const std::string& bytes) { all.emplace_back(bytes.begin(), bytes.end()); };
  add("\1\1");
  msg::digest_frame frame;
  frame.digest.version = "0.2.0";
  frame.digest.illness = "R12";
  frame.clocks = {1'700'000'000'000'000, 5, 999'000'000, 1000};
  add(msg::encode_digest(frame));
  add(peer::encode_watch(peer::watch_question{7, "cluster", "replay", {3, 2}}));
  add(peer::encode_watch(peer::watch_answer{7, {3, 2}, {3, 3}, msg::down_how::failed, "it threw"}));
  frame.digest.faults = {msg::part::file_root};
  add(msg::encode_digest(frame));
  add(msg::encode_summaries({{"a", 5, "b", 7, frame.digest, {"anna", "why", 9}, {{"b", {msg::link_condition::lossy, 200, 25}}}}}));
  const msg::actor_status failed{msg::part::cluster, msg::actor_condition::failed, 6, 1, {}, "it threw", "no"};
  add(peer::encode_supervisor_message(msg::supervisor_report{3, true, {{msg::part::api}, failed}}));
  add(peer::encode_supervisor_message(msg::repair_order{3, msg::part::cluster, 6, 1, {}, "a note"}));
  add(encode_notice({vip_change::taken, 7, 1'700'000'000'000, "10.0.0.9/24", "eth0", ""}));
  add(encode_notice({vip_change::fit, ~std::uint64_t{0}, -1, "fd00::9/64", "", std::string(255, '\xff')}));
  return all;
}
