// A member's record as another version wrote it.
#include "store/cluster_records.hpp"

#include <doctest/doctest.h>

using namespace holdfast::msg;

TEST_CASE("a member's record keeps what a newer member put into it") {
  const std::string written = R"({"ConsensusID":"11111111-2222-4333-8444-555555555555",)"
                              R"("RaftID":"11111111-2222-4333-8444-555555555555","Starts":7,)"
                              R"("Colour":"abc","Later":{"a":[1,null,"x"]}})";
  member_record record;
  REQUIRE(parse_record(written, record));
  CHECK(record.starts == 7);
  record.starts = 8;
  member_record again;
  REQUIRE(parse_record(to_json(record), again));
  CHECK(again == record);
  CHECK(again.unknown == std::vector<std::pair<std::string, std::string>>{
                             {"Colour", R"("abc")"}, {"Later", R"({"a":[1,null,"x"]})"}});
}

TEST_CASE("a member's record that is nested too deep to be written back is none") {
  const auto nested = [](int depth) {
    member_record record;
    return parse_record(R"({"ConsensusID":"11111111-2222-4333-8444-555555555555",)"
                        R"("RaftID":"11111111-2222-4333-8444-555555555555","Later":)" +
                            std::string(static_cast<std::size_t>(depth), '[') +
                            std::string(static_cast<std::size_t>(depth), ']') + "}",
                        record);
  };
  CHECK(nested(31));
  CHECK_FALSE(nested(32));
  CHECK_FALSE(nested(400'000));
}
