// A peer sends no further ahead than its reader takes in a moment.
// Requirements: PRE-05, C-09.
#include "net/tls/unread_limit.hpp"

#include "net/tls/tls_stream.hpp"

#include <boost/asio/io_context.hpp>
#include <doctest/doctest.h>

namespace holdfast::net {

using namespace std::chrono_literals;

TEST_CASE("PRE-05 the room of a reader that is held back shrinks to what it takes in 125 ms") {
  unread_limit limit;
  const unread_limit::instant start{1h};
  CHECK_FALSE(limit.read(start, 100'000, 2'000'000));
  CHECK_FALSE(limit.read(start + 100ms, 50'000, 1'950'000));
  CHECK(limit.read(start + 250ms, 50'000, 1'900'000) == 100'000);
  // Half a second later it has taken half as much in the same time.
  CHECK(limit.read(start + 750ms, 200'000, 1'700'000) == 50'000);
  // However slow it is, it keeps some room.
  CHECK(limit.read(start + 1750ms, 1'000, 1'699'000) == unread_limit::least);
}

TEST_CASE("the room of a reader that takes all there is belongs to the kernel") {
  unread_limit limit;
  const unread_limit::instant start{1h};
  CHECK_FALSE(limit.read(start, 1'000'000, 0));
  CHECK_FALSE(limit.read(start + 1s, 1'000'000, 0));             // it was never taken away
  CHECK(limit.read(start + 2s, 1'000, 500'000) == std::nullopt); // nothing was unread at one time
  CHECK(limit.read(start + 3s, 1'000, 500'000) == unread_limit::least);
  CHECK(limit.read(start + 4s, 500'000, 0) == unread_limit::kernels_own);
  CHECK_FALSE(limit.read(start + 5s, 500'000, 0));
}

TEST_CASE("a receive buffer grows again when its limit is lifted") {
  asio::io_context loop;
  const tcp::acceptor listener(loop, tcp::endpoint(asio::ip::address_v4::loopback(), 0));
  tls_stream stream{tcp::socket(loop)};
  stream.next_layer().connect(listener.local_endpoint());
  const auto buffer_with = [&stream](std::size_t limit) {
    stream.take_ahead(limit);
    tcp::socket::receive_buffer_size size;
    stream.next_layer().get_option(size);
    return size.value();
  };
  const int shrunken = buffer_with(unread_limit::least);
  CHECK(buffer_with(0) > shrunken);
}

} // namespace holdfast::net
