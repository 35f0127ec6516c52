// Conditions and ranges (RFC 9110 §13, §14).
#include "actors/serving/download_rules.hpp"

#include <doctest/doctest.h>

using namespace holdfast;
using namespace holdfast::api;

namespace {

const msg::file_record ten_bytes{{{}, 10}, {784'111'777'500}}; // Sun, 06 Nov 1994 08:49:37 GMT

download_plan plan_with(std::vector<std::pair<std::string, std::string>> fields) {
  net::http_head head;
  head.method = net::http_method::get;
  head.headers = std::move(fields);
  return plan_download(head, ten_bytes);
}

struct range_case {
  const char* asked;
  unsigned status;
  std::uint64_t from;
  std::uint64_t length;
};

} // namespace

TEST_CASE("one range is honoured, and what is no range gives the whole file") {
  for (const auto& one : std::initializer_list<range_case>{{"bytes=0-0", 206, 0, 1},
                                                           {"bytes=3-", 206, 3, 7},
                                                           {"bytes=3-99", 206, 3, 7},
                                                           {"bytes=-4", 206, 6, 4},
                                                           {"bytes=-99", 206, 0, 10},
                                                           {"bytes=10-", 416, 0, 0},
                                                           {"bytes=-0", 416, 10, 0},
                                                           {"bytes=5-3", 200, 0, 10},
                                                           {"bytes=0-1,3-4", 200, 0, 10},
                                                           {"lines=1-2", 200, 0, 10},
                                                           {"bytes=x-2", 200, 0, 10}}) {
    INFO(one.asked);
    const auto plan = plan_with({{"range", one.asked}});
    CHECK(plan.head.status == one.status);
    CHECK(plan.from == one.from);
    CHECK(plan.length == one.length);
  }
}

TEST_CASE("conditions are judged by digest first, then by time") {
  const auto tag = file_etag({});
  const std::string changed = "Sun, 06 Nov 1994 08:49:37 GMT";
  CHECK(http_date_of(ten_bytes.time) == changed);
  CHECK(plan_with({{"if-none-match", tag}}).head.status == 304);
  CHECK(plan_with({{"if-none-match", "\"other\""}, {"if-modified-since", changed}}).head.status == 200);
  CHECK(plan_with({{"if-modified-since", changed}}).head.status == 304);
  CHECK(plan_with({{"if-modified-since", "Sun, 06 Nov 1994 08:49:36 GMT"}}).head.status == 200);
  CHECK(plan_with({{"if-unmodified-since", "Sun, 06 Nov 1994 08:49:36 GMT"}}).head.status == 412);
  CHECK(plan_with({{"if-match", "\"other\""}}).head.status == 412);
  CHECK(plan_with({{"range", "bytes=1-"}, {"if-range", tag}}).head.status == 206);
  CHECK(plan_with({{"range", "bytes=1-"}, {"if-range", changed}}).head.status == 206);
  CHECK(plan_with({{"range", "bytes=1-"}, {"if-range", "\"older\""}}).head.status == 200);
  CHECK_FALSE(parse_http_date("Sun, 06 Nov 1994 08:49:37 CET"));
  CHECK_FALSE(parse_http_date("Mon, 06 Nov 1994 08:49:37 GMT"));
}

TEST_CASE("many downloads read smaller pieces, so that slow clients do not fill the memory") {
  CHECK(piece_of_download(1) == std::size_t{256} << 10);
  CHECK(piece_of_download(256) == std::size_t{256} << 10);
  CHECK(piece_of_download(1000) < std::size_t{128} << 10);
  CHECK(piece_of_download(100'000) == std::size_t{16} << 10);
}
