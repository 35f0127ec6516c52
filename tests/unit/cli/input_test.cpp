// The readers of user input: tables of spellings, and seeded round trips.
#include "net/tls/api_certificate.hpp"
#include "net/tls/pem.hpp"
#include "tools/backup/moment.hpp"
#include "tools/client/output.hpp"
#include "tools/console/screens/text.hpp"
#include "util/text_input.hpp"
#include "util/timestamp.hpp"
#include "util/unicode.hpp"
#include "util/values.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <bit>
#include <cmath>
#include <cstdlib>
#include <random>

namespace holdfast::cli::input_test {

using namespace std::chrono_literals;

struct generator {
  std::mt19937_64 next{1};

  std::size_t below(std::size_t limit) { return next() % limit; }

  std::string any_case(std::string text) {
    for (auto& c : text)
      c = below(2) == 0 ? c : static_cast<char>(std::toupper(c));
    return text;
  }

  std::string text() {
    static const std::vector<std::string> parts{
        "a", " ",   "\n",         "\r", "\t", "\x7f", "\u0085", "\u2028", "\ufeff", "\u00a0",
        "é", "世",  "\U0001f600", ": ", " #", "-",    "'",      "\"",     "\\",     "no",
        "0", "1e3", "<<",         "~",  "*",  "[",    "|",      "---",    {'\0'}};
    std::string out;
    for (auto count = below(5); count > 0; --count)
      out += parts[below(parts.size())];
    return out;
  }

  value map(int depth, document::AllocatorType& alloc) {
    value out(rapidjson::kObjectType);
    for (auto count = below(6); count > 0; --count) {
      const auto number = std::bit_cast<double>(next());
      value choices[] = {value(),
                         value(below(2) == 0),
                         value(next()),
                         value(static_cast<std::int64_t>(next())),
                         value(std::isfinite(number) ? number : 1e30),
                         string_value(text(), alloc),
                         string_value(text() + "\n", alloc),
                         depth > 0 ? map(depth - 1, alloc) : value()};
      auto& chosen = choices[below(std::size(choices))];
      value list(rapidjson::kArrayType);
      if (auto key = string_value(text(), alloc); !out.HasMember(key))
        out.AddMember(key, below(4) == 0 ? list.PushBack(chosen, alloc) : chosen, alloc);
    }
    return out;
  }

  /// With LF or CRLF, as UTF-8 with or without a byte order mark, or as UTF-16 in either order.
  std::string saved(std::string_view content) {
    const auto encoding = below(4);
    const bool crlf = below(2) == 0;
    std::u32string characters = encoding == 0 ? U"" : U"\ufeff";
    while (!content.empty()) {
      characters += crlf && content.front() == '\n' ? U"\r" : U"";
      const auto c = util::take_code_point(content).value_or(0);
      if (encoding >= 2 && c > 0xffff)
        characters += {0xd7c0 + (c >> 10U), 0xdc00 + (c & 0x3ffU)};
      else
        characters += c;
    }
    std::string out;
    for (const auto c : characters) {
      const auto high = static_cast<char>(c >> 8U), low = static_cast<char>(c);
      out += encoding < 2    ? util::encode_utf8(c)
             : encoding == 2 ? std::string{low, high}
                             : std::string{high, low};
    }
    return out;
  }
};

TEST_CASE("input: documents survive JSON and YAML in every encoding") {
  generator make;
  for (int round = 0; round < 2000; ++round) {
    document memory;
    const auto original = make.map(3, memory.GetAllocator());
    output_options options;
    options.format = round % 4 == 0 ? "json" : "yaml";
    const auto text = render(original, options);
    INFO(text);
    REQUIRE(parse_document(make.saved(text), "it") == original);
  }
}

TEST_CASE("input: YAML scalars have the types that drpcli gives them") {
  const auto read = [](const std::string& text) { return to_compact(parse_document(text, "it")); };
  CHECK(read("[False, TRUE, no, on, y, Null]") == "[false,true,false,true,true,null]");
  CHECK(read("[0x1F, 0o755, 0755, -0b11, +5, .5, 1_000, 1e+3, 09]") == "[31,493,493,-3,5,0.5,1000,1000.0,9]");
  CHECK(read(R"([!!str 1.10, 1234e56, 12:30, 2027-01-31, 1.2.3, "a\_b", !!int "7"])") ==
        "[\"1.10\",\"1234e56\",\"12:30\",\"2027-01-31\",\"1.2.3\",\"a\u00a0b\",7]");
  CHECK(read("[&a {k: 1, l: 1}, {l: 2, <<: [*a, {k: 3, on: 3}]}]") ==
        R"([{"k":1,"l":1},{"l":2,"k":1,"on":3}])");
  CHECK(read(R"({"a": [1, True,],})") == R"({"a":[1,true]})");
  for (const auto* wrong : {"a: .nan", "a: *b", "a: &a [*a]", "a: !!int x", "a: !secret", "<<: 1", "a: {{b}}",
                            R"({"a": NaN})", R"({"a": 1,5})"})
    CHECK_THROWS_WITH_AS(read(wrong), doctest::Contains("it, line 1: "), failure);
}

TEST_CASE("input: booleans, durations and sizes survive every spelling") {
  generator make;
  for (int round = 0; round < 500; ++round) {
    const char* words[] = {"false", "true", "no", "yes", "off", "on", "0", "1", "f", "t"};
    const auto word = make.below(std::size(words));
    CHECK(util::parse_bool(make.any_case(words[word]) + "\r\n") == (word % 2 == 1));
    const auto ms = static_cast<std::int64_t>(make.below(3'000'000'000'000));
    for (const auto& text : {std::to_string(ms), fmt::format("{}.{:03} seconds", ms / 1000, ms % 1000),
                             fmt::format("{}d{}m {}ms", ms / 86'400'000, ms / 60'000 % 1440, ms % 60'000)})
      CHECK(util::parse_duration(make.any_case(text), 1ms) == std::chrono::milliseconds(ms));
    const auto bytes = make.next(), count = make.below(100'000);
    CHECK(util::parse_size(std::to_string(bytes)) == bytes);
    CHECK(util::parse_size(make.any_case(fmt::format("{}.5{}", count, round % 2 == 0 ? "g" : " gib"))) ==
          (2 * count + 1) << 29U);
    CHECK(util::parse_size(make.any_case(fmt::format("{}.1mb", count))) == count * 1'000'000 + 100'000);
  }
  for (const auto* wrong : {"", "-1", "1,5", "1 2", "1h30", "1.2.3", "nan", "5x", "true t", "."}) {
    CHECK_FALSE(util::parse_bool(wrong).has_value());
    CHECK_FALSE(util::parse_duration(wrong, 1s).has_value());
    CHECK_FALSE(util::parse_size(wrong).has_value());
  }
  CHECK_FALSE(util::parse_size("99999P").has_value());
  CHECK_FALSE(util::parse_duration("5", 0s).has_value());
}

TEST_CASE("input: times survive every spelling, and an ambiguous local time is refused") {
  generator make;
  for (int round = 0; round < 500; ++round) {
    const auto ms = make.below(4'000'000'000'000), minutes = make.below(840);
    CHECK(read_moment(make.any_case(util::to_lower(moment_text(ms)))) == ms);
    const auto east = moment_text(ms + minutes * 60'000);
    CHECK(read_moment(fmt::format("{} {}+{:02}{}{:02}", east.substr(0, 10), east.substr(11, 12), minutes / 60,
                                  round % 2 == 0 ? ":" : "", minutes % 60)) == ms);
  }
  const char* zone = std::getenv("TZ");
  const std::string previous = zone ? zone : ":/etc/localtime";
  ::setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
  CHECK(moment_text(read_moment("2027-10-31 01:30").value_or(0)) == "2027-10-30T23:30:00.000Z");
  CHECK(moment_text(read_moment("2027-10-31 03:30:00").value_or(0)) == "2027-10-31T02:30:00.000Z");
  CHECK_FALSE(read_moment("2027-10-31 02:30:00").has_value());
  CHECK_FALSE(read_moment("2027-03-28 02:30:00").has_value());
  ::setenv("TZ", previous.c_str(), 1);
  ::tzset();
}

TEST_CASE("input: secrets and PEM survive every encoding") {
  generator make;
  const auto pem = net::make_self_signed({{"example.org"}, {}});
  for (int round = 0; round < 100; ++round) {
    auto secret = " " + make.text();
    std::erase_if(secret, [](char c) { return c == '\0' || c == '\r' || c == '\n'; });
    CHECK(util::decode_secret(make.saved(secret + (round % 2 == 0 ? "\n" : "")), "it") == secret);
    const auto both =
        make.saved(make.below(2) == 0 ? pem.key + "\ufeff" + pem.cert : "subject=x\n" + pem.cert + pem.key);
    CHECK(net::certificates_only(both, "it") == pem.cert);
    CHECK_NOTHROW((void)net::make_api_context({both, both}));
  }
  CHECK_THROWS_AS((void)util::decode_secret({"a\0b\0", 4}, "it"), util::input_error);
  CHECK_THROWS_AS((void)util::decode_secret("\nsecret", "it"), util::input_error);
}

TEST_CASE("input: users' text stays one cell, and columns count display width") {
  output_options options;
  options.format = "text";
  options.no_header = true;
  CHECK(render(parse_json(R"({"a":"1\n2\t\u001b[m"})", "it"), options) == "1\\x0a2\\x09\\x1b[m\n");
  options.format = "table";
  options.truncate_length = 5;
  CHECK(render(parse_json(R"([{"a":"世界世界","b":1},{"a":"абвгд","b":2}])", "it"), options) ==
        "世界... | 1\nабвгд   | 2\n");
  CHECK(console::plain_text({console::text_line().add("世界").fit(3).add("|")}, false) == "世 |\n");
}

} // namespace holdfast::cli::input_test
