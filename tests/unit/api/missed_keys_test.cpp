// What a reader of objects has missed, by the entries of the log. Requirement: B-14.
#include "actors/api/events/missed_keys.hpp"

#include "store/entry_kinds.hpp"
#include "store/transaction_codec.hpp"

#include <doctest/doctest.h>

namespace holdfast::api {

namespace {

/// One entry for each list of mutations, from that index on.
msg::log_piece piece_from(std::uint64_t index, const std::vector<std::vector<msg::mutation>>& entries) {
  msg::log_piece out;
  for (const auto& mutations : entries) {
    msg::transaction tx;
    tx.mutations = mutations;
    msg::byte_buffer bytes;
    REQUIRE(msg::encode(tx, bytes) == msg::codec_error::none);
    auto payload =
        std::make_shared<const std::string>(reinterpret_cast<const char*>(bytes.data()), bytes.size());
    out.entries.push_back(
        {{1}, {index++}, static_cast<std::uint8_t>(msg::entry_kind::command), std::move(payload)});
  }
  return out;
}

} // namespace

TEST_CASE("B-14 each touched object is missed once; hidden ones and those after the view are not") {
  missed_keys missed(4, 7);
  REQUIRE(missed.add(piece_from(
      5, {{{"profiles", "a", "{}"}, {"_secrets", "s", "{}"}}, {{"profiles", "a", std::nullopt}}})));
  CHECK_FALSE(missed.whole());
  REQUIRE(missed.add(piece_from(missed.next(), {{{"stages", "b", "{}"}}, {{"roles", "later", "{}"}}})));
  CHECK(missed.whole());
  CHECK(missed.keys() == std::set<std::pair<std::string, std::string>>{{"profiles", "a"}, {"stages", "b"}});
}

TEST_CASE(
    "B-14 a reader begins anew when the log is cut, when rights changed, and when it has missed too much") {
  msg::log_piece cut;
  cut.gone = true;
  CHECK_FALSE(missed_keys(4, 5).add(cut));
  for (const char* prefix : {"users", "roles", "tenants"})
    CHECK_FALSE(missed_keys(4, 5).add(piece_from(5, {{{prefix, "x", "{}"}}})));
  std::vector<msg::mutation> many;
  while (many.size() <= missed_keys::most_keys)
    many.push_back({"profiles", std::to_string(many.size()), std::nullopt});
  CHECK_FALSE(missed_keys(4, 5).add(piece_from(5, {many})));
  missed_keys heavy(4, 1000);
  const std::vector<msg::mutation> large{
      {"profiles", "a", '"' + std::string(std::size_t{4} << 20, 'x') + '"'}};
  while (heavy.add(piece_from(heavy.next(), {large})) && !heavy.whole()) {
  }
  CHECK(heavy.next() == 21);
}

} // namespace holdfast::api
