// What anybody may send to ask for the cluster's roots: without a member's signature it gets none, whatever it looks like.
#include "tests/fuzz/seeds.hpp"
#include "tests/unit/cluster/asked_member.hpp"
#include "util/json_text.hpp"

using namespace holdfast;
using holdfast::fuzz::require;

namespace {

cluster::test::asked_member& asked() {
  static cluster::test::asked_member one(net::private_key::generate());
  return one;
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string text(reinterpret_cast<const char*>(data), size);
  asked().forget(); // it gives few challenges a second
  const auto given =
      asked().ask(msg::json_object().text("RaftID", to_string(cluster::test::asking_id)).take());
  rapidjson::Document doc;
  require(given.status == 200 && msg::parse_object(given.json, doc));
  if (const auto place = text.find('@'); place != std::string::npos) // where a good challenge belongs
    text.replace(place, 1, msg::text_at(doc, "Challenge"));
  const auto answer = asked().ask(text);
  require(answer.json.find("Roots") == std::string::npos);
  require(answer.status == 200 || !answer.messages.empty());
  return 0;
}

std::vector<std::vector<std::uint8_t>> holdfast::fuzz::seeds() {
  const auto self = to_string(cluster::test::asking_id);
  std::vector<std::vector<std::uint8_t>> all;
  for (const std::string& text : {msg::json_object().text("RaftID", self).take(),
                                  msg::json_object()
                                      .text("RaftID", self)
                                      .text("Challenge", "@")
                                      .text("Nonce", std::string(32, 'b'))
                                      .text("Signature", net::to_base64(std::string(64, 's')))
                                      .take()})
    all.emplace_back(text.begin(), text.end());
  return all;
}
