// Handlers and exchanges that the tests of the HTTP server share.
#pragma once

#include "net_fixture.hpp"

#include <fstream>

namespace holdfast::net::test {

inline asio::awaitable<void> echo(std::shared_ptr<http_exchange> exchange) {
  const auto body = co_await exchange->read_body(1024 * 1024);
  if (!body)
    co_return;
  http_response response;
  response.body = exchange->head().method_name + " " + exchange->head().path + " " + *body + "\n";
  co_await exchange->respond(std::move(response));
}

inline http_response worded(unsigned status, std::string_view message, const http_head* head) {
  http_response response;
  response.status = status;
  response.body = "{\"Code\":" + std::to_string(status) + ",\"Text\":\"" + std::string(message) +
                  "\",\"Key\":\"" + (head != nullptr ? head->target : "") + "\"}";
  return response;
}

/// Sends the bytes on a fresh connection and returns everything that comes back until the server closes.
inline std::string talk(server_fixture& fixture, std::string bytes) {
  std::string answer;
  within(fixture.io, [&]() -> asio::awaitable<void> {
    raw_client client(fixture.io, fixture.at);
    co_await client.connect();
    co_await client.write(bytes);
    answer = co_await client.read_all();
  });
  return answer;
}

inline long resident_kilobytes() {
  std::ifstream in("/proc/self/statm");
  long total = 0;
  long resident = 0;
  in >> total >> resident;
  return resident * 4;
}

} // namespace holdfast::net::test
