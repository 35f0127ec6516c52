#include "net_fixture.hpp"
#include "tests/unit/timing.hpp"

#include <openssl/ssl.h>

#include <ctime>
#include <vector>

namespace holdfast::net::test {
namespace {

/// What a client says first, with the most expensive key exchange that servers take.
std::string client_hello() {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()),
                                                                  SSL_CTX_free);
  const std::unique_ptr<SSL, decltype(&SSL_free)> ssl(SSL_new(context.get()), SSL_free);
  REQUIRE(SSL_set1_groups_list(ssl.get(), "P-384") == 1);
  BIO* out = BIO_new(BIO_s_mem());
  SSL_set_bio(ssl.get(), BIO_new(BIO_s_mem()), out); // both belong to it now
  SSL_connect(ssl.get());
  char* data = nullptr;
  const auto size = BIO_get_mem_data(out, &data);
  return {data, static_cast<std::size_t>(size)};
}

/// CPU time of this thread: what others do on this machine does not count.
double busy_seconds() {
  timespec now{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return static_cast<double>(now.tv_sec) + static_cast<double>(now.tv_nsec) * 1e-9;
}

} // namespace

TEST_CASE("a client that has given up before its turn gets no key exchange") {
  server_fixture fixture([](std::shared_ptr<http_exchange>) -> asio::awaitable<void> { co_return; });
  tcp::socket client(fixture.io);
  client.connect(to_endpoint(fixture.at));
  asio::write(client, asio::buffer(client_hello()));
  client.shutdown(tcp::socket::shutdown_send);
  until(fixture.io, [&] { return fixture.server->stats().handshakes_failed == 1; });
  error_code ec;
  CHECK(client.available(ec) == 0);
}

TEST_CASE("many handshakes at once: the loop looks at its timers and other sockets between them") {
  server_fixture fixture([](std::shared_ptr<http_exchange>) -> asio::awaitable<void> { co_return; });
  const std::string hello = client_hello();
  std::vector<tcp::socket> clients;
  for (int i = 0; i < 64; ++i)
    clients.emplace_back(fixture.io).connect(to_endpoint(fixture.at));
  until(fixture.io, [&] { return fixture.server->stats().handshaking == clients.size(); });
  for (auto& client : clients)
    asio::write(client, asio::buffer(hello));
  const double began = busy_seconds();
  double last = began;
  double longest = 0;
  std::ptrdiff_t answered = 0;
  std::ptrdiff_t most_in_a_turn = 0;
  const auto count_answers = [&] {
    error_code ignored;
    const auto total = std::count_if(clients.begin(), clients.end(),
                                     [&](tcp::socket& one) { return one.available(ignored) > 0; });
    most_in_a_turn = std::max(most_in_a_turn, total - answered);
    answered = total;
  };
  bool over = false;
  asio::steady_timer timer(fixture.io);
  const std::function<void()> look = [&] {
    timer.expires_after(0ms);
    timer.async_wait([&](const error_code& ended) {
      if (ended || over)
        return;
      longest = std::max(longest, busy_seconds() - last);
      count_answers();
      last = busy_seconds();
      look();
    });
  };
  look();
  error_code ec;
  until(fixture.io, [&] {
    return std::all_of(clients.begin(), clients.end(),
                       [&](tcp::socket& one) { return one.available(ec) > 0; });
  });
  longest = std::max(longest, busy_seconds() - last);
  const double all = busy_seconds() - began;
  count_answers();
  over = true;
  fixture.io.poll(); // the timer's last call
  CHECK(most_in_a_turn <= 8);
  timing::figure("CPU time of the longest turn during 64 handshakes", longest * 1s, all / 8 * 1s);
}

TEST_CASE("handshakes get a share of a loop that other connections keep busy") {
  server_fixture fixture([](std::shared_ptr<http_exchange>) -> asio::awaitable<void> { co_return; });
  const std::string hello = client_hello();
  std::vector<tcp::socket> clients;
  for (int i = 0; i < 64; ++i)
    clients.emplace_back(fixture.io).connect(to_endpoint(fixture.at));
  until(fixture.io, [&] { return fixture.server->stats().handshaking == clients.size(); });
  for (auto& client : clients)
    asio::write(client, asio::buffer(hello));
  int turns = 0;
  bool over = false;
  const std::function<void()> work = [&] {
    error_code ec;
    over = std::ranges::all_of(clients, [&](tcp::socket& one) { return one.available(ec) > 0; });
    if (over || ++turns > 32)
      return;
    for (const double end = busy_seconds() + 0.04; busy_seconds() < end;)
      ;
    asio::post(fixture.io, work);
  };
  asio::post(fixture.io, work);
  until(fixture.io, [&] { return over || turns > 32; });
  CHECK(over);
}

} // namespace holdfast::net::test
