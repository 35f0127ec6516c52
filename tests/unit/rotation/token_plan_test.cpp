// When the cluster's token is replaced, and how long the one before still opens the API.
#include "actors/rotation/token_plan.hpp"
#include "crypto/api_token.hpp"

#include <doctest/doctest.h>

using namespace holdfast;
using namespace holdfast::rotation;
using namespace std::chrono_literals;

namespace {

const msg::system_secrets behind_tokens{std::string(32, 'b'), std::string(32, 'g')};
constexpr wall_time first_day{std::chrono::hours(24 * 20'000)};

bool opens(const std::string& token, wall_time at) {
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(at.time_since_epoch()).count();
  return static_cast<bool>(net::open_token(behind_tokens, token, seconds));
}

msg::token_record next(const msg::token_record& present, wall_time now) {
  const auto found = next_token(present, behind_tokens, 24h, now);
  REQUIRE(found);
  return *found;
}

} // namespace

TEST_CASE("TOK-02 TOK-03 a token is replaced each day, and works for a day more") {
  const auto first = next({}, first_day);
  CHECK_FALSE(next_token(first, behind_tokens, 24h, first_day + 23h));
  const auto second = next(first, first_day + 24h);
  CHECK(second.current != first.current);
  CHECK(second.holder == first.holder); // else the earlier one would end at once
  CHECK(opens(first.current, first_day + 47h));
  CHECK_FALSE(opens(first.current, first_day + 49h));
}

TEST_CASE("a token of release 0.1.0 is replaced, and nodes that were introduced with it still get in") {
  msg::token_record old;
  old.current = "0123456789abcdef";
  const auto now = next(old, first_day);
  CHECK(now.previous == old.current);
  CHECK(opens(now.current, first_day));
}

TEST_CASE("a token that a clock made which was a year ahead is replaced once the clock is right") {
  const auto ahead = next({}, first_day + 365 * 24h);
  CHECK(next_token(ahead, behind_tokens, 24h, first_day));
}

TEST_CASE("no token is made while nothing can sign it") {
  CHECK_FALSE(next_token({}, {}, 24h, first_day));
}

TEST_CASE("a token falls due when it is replaced, also after the period was made longer") {
  const auto first = next({}, first_day);
  for (const auto rotation : {1h, 24h, 100h}) {
    const auto due = token_due_at(first.current, behind_tokens, rotation, first_day);
    CHECK_FALSE(next_token(first, behind_tokens, rotation, due - 1s));
    CHECK(next_token(first, behind_tokens, rotation, due));
  }
  CHECK(token_due_at("no token", behind_tokens, 24h, first_day) == first_day);
}
