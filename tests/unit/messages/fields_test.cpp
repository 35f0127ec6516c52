#include "util/json_fields.hpp"
#include "util/wire_fields.hpp"

#include <doctest/doctest.h>

#include <array>
#include <map>

namespace {

namespace json = holdfast::json;
namespace wire = holdfast::wire;

enum class colour : std::uint8_t { unnamed, red, green };
constexpr std::array<std::string_view, 3> colour_names{"", "red", "green"};

struct sample_record {
  colour shade = colour::red;
  std::uint64_t count = 7;
  std::string note;
  std::vector<std::string> tags;
  std::map<std::string, std::uint64_t> weights;
  json::unknown_keys unknown;
};

auto sample_json(auto& r) {
  return json::object([&r](auto& map) {
    map.keeping(r.unknown, "Shade", json::required(json::enum_name(r.shade, colour_names)), "Count", r.count,
                "Note", json::if_set(r.note), "Tags", r.tags, "Weights", r.weights);
  });
}

/// The record as it is written back, or "invalid".
std::string rewritten(std::string_view text, json::typing mode) {
  sample_record record;
  return json::decode_into(text, sample_json(record), mode) ? json::encode(sample_json(record)) : "invalid";
}

struct sample_ping {
  std::uint16_t number = 0;
  std::optional<std::uint32_t> extra;
};
struct sample_names {
  static constexpr std::uint8_t type = 9;
  bool urgent = false;
  std::vector<std::string> names;
};
using sample_frame = std::variant<sample_ping, sample_names>;

void sample_layout(auto& field, wire::is<sample_ping> auto& m) {
  if (auto* extra = field.fixed(m.number).optional(m.extra))
    field.varint(*extra);
}
void sample_layout(auto& field, wire::is<sample_names> auto& m) {
  for (auto& name : field.flag(m.urgent).list(m.names, 2))
    field.text(name, 3, wire::length::u16);
}
auto sample_fields(auto& frame) {
  return
      [&frame](auto& field) { field.constant(1).one_of(frame, [&](auto& m) { sample_layout(field, m); }); };
}

std::string bytes_of(std::initializer_list<int> all) {
  std::string out;
  for (const int one : all)
    out += static_cast<char>(one);
  return out;
}

bool is_sample_frame(const std::string& bytes, wire::trailing_bytes rest = wire::trailing_bytes::refuse) {
  sample_frame frame;
  return wire::decode(bytes, sample_fields(frame), rest);
}

} // namespace

TEST_CASE("json fields: keys keep their order, and unknown keys follow them") {
  CHECK(rewritten(R"({"New":[1,{}],"Weights":{"b":2,"a":1},"Tags":["x"],"Note":"n","Shade":"green"})",
                  json::typing::strict) ==
        R"({"Shade":"green","Count":7,"Note":"n","Tags":["x"],"Weights":{"a":1,"b":2},"New":[1,{}]})");
}

TEST_CASE("json fields: a wrong type is zero when lenient, and invalid when strict") {
  for (const std::string member : {R"("Count":"1")", R"("Count":-1)", R"("Note":1)", R"("Tags":{})",
                                   R"("Tags":[1])", R"("Weights":[])", R"("Weights":{"a":null})"}) {
    CAPTURE(member);
    CHECK(rewritten(R"({"Shade":"red",)" + member + "}", json::typing::strict) == "invalid");
    CHECK(rewritten(R"({"Shade":"red",)" + member + "}", json::typing::lenient) != "invalid");
  }
  CHECK(rewritten(R"({"Shade":"red","Count":"1","Note":1})", json::typing::lenient) ==
        R"({"Shade":"red","Count":0,"Tags":[],"Weights":{}})");
}

TEST_CASE("json fields: a required key must be present and valid in either mode") {
  for (const auto mode : {json::typing::lenient, json::typing::strict})
    for (const auto* text : {"{}", R"({"Shade":"blue"})", R"({"Shade":""})", R"({"Shade":1})", "[]", "{"})
      CHECK(rewritten(text, mode) == "invalid");
}

TEST_CASE("wire fields: one layout writes and reads the documented bytes") {
  for (const auto& [sent, bytes] : {
           std::pair{sample_frame(sample_ping{0x0102, std::nullopt}), bytes_of({1, 0, 2, 1, 0})},
           std::pair{sample_frame(sample_ping{3, 300}), bytes_of({1, 0, 3, 0, 1, 0xac, 2})},
           std::pair{sample_frame(sample_names{true, {"ab", ""}}),
                     bytes_of({1, 9, 1, 2, 2, 0, 'a', 'b', 0, 0})},
       }) {
    CHECK(wire::encode(sample_fields(sent)) == bytes);
    sample_frame read;
    REQUIRE(wire::decode(bytes, sample_fields(read)));
    CHECK(wire::encode(sample_fields(read)) == bytes);
    for (std::size_t size = 0; size < bytes.size(); ++size)
      CHECK_FALSE(is_sample_frame(bytes.substr(0, size), wire::trailing_bytes::ignore));
    CHECK_FALSE(is_sample_frame(bytes + 'x'));
    CHECK(is_sample_frame(bytes + 'x', wire::trailing_bytes::ignore));
  }
}

TEST_CASE("wire fields: the decoder enforces every limit") {
  CHECK_FALSE(is_sample_frame(bytes_of({2, 0, 2, 1, 0})));                        // version
  CHECK_FALSE(is_sample_frame(bytes_of({1, 1, 1, 0})));                           // position instead of type
  CHECK_FALSE(is_sample_frame(bytes_of({1, 9, 2, 0})));                           // flag
  CHECK_FALSE(is_sample_frame(bytes_of({1, 9, 1, 3, 0, 0, 0, 0, 0, 0})));         // count
  CHECK_FALSE(is_sample_frame(bytes_of({1, 9, 1, 1, 4, 0, 'a', 'b', 'c', 'd'}))); // length
  CHECK_FALSE(is_sample_frame(bytes_of({1, 0, 3, 0, 1, 0x80, 0x80, 0x80, 0x80, 0x10}))); // 2^32
}
