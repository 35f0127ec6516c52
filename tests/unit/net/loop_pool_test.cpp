#include "net/loop_pool.hpp"

#include <doctest/doctest.h>

#include <list>

namespace holdfast::net::test {

TEST_CASE("a further loop is worth its thread when the others are busy") {
  CHECK(loops_for(0, 8) == 1);
  CHECK(loops_for(0.6, 8) == 1);
  CHECK(loops_for(0.9, 8) == 2);
  CHECK(loops_for(1.9, 8) == 3);
  CHECK(loops_for(7.9, 8) == 8);
}

TEST_CASE("a lone connection stays on the first loop, and others go where fewest are") {
  boost::asio::io_context own{1};
  loop_pool pool(own, {.most = 3, .by_load = false});
  std::list<loop_pool::seat> seats;
  for (const std::size_t expected : {0U, 1U, 2U, 0U, 1U}) {
    REQUIRE(pool.choose() == expected);
    seats.emplace_back(pool, expected);
  }
  CHECK(&pool.context(0) == &own);
  CHECK(&pool.context(1) != &pool.context(2));
}

TEST_CASE("by load, a process with little to do keeps to one loop") {
  boost::asio::io_context own{1};
  loop_pool pool(own, {.most = 3, .by_load = true});
  const loop_pool::seat first(pool, 0);
  CHECK(pool.choose() == 0);
}

} // namespace holdfast::net::test
