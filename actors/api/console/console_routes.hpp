// The console's stream, GET system/console (docs/reference/api/console-stream.md), and controls that are meant for another member.
// Event loop only.
// Requirements: LOG-05.
#pragma once

#include "actors/api/console/member_dialler.hpp"
#include "actors/api/events/log_ring.hpp"
#include "actors/protocol/inspection/report.hpp"
#include "actors/serving/write_book.hpp"
#include "actors/api/system/system_services.hpp"

#include <map>

namespace holdfast::api {

/// What all streams of one life of the API share. The references outlive the router.
struct console_services {
  system_services& system;
  write_book& writes;
  runtime::directory_ptr directory;
  std::shared_ptr<log_ring> ring; ///< may be null
  /// Waits that no actor knows of, because they lie between clients. May be empty.
  std::function<boost::asio::awaitable<std::vector<protocol::wait_chain>>(msg::view_ptr)> client_waits{};
  member_dialler members{};
  std::size_t open = 0; ///< streams, those that other members relay included
  std::map<std::string, std::size_t, std::less<>> open_by_user{}; ///< no entry is 0
  std::size_t histories = 0; ///< of the journal, under way for users who are no superusers
  std::chrono::steady_clock::time_point next_history{}; ///< … and when the next may begin
};

[[nodiscard]] boost::asio::awaitable<net::http_response> get_inspection(console_services& with);

/// system/console, system/console/probe and system/actors/inspection.
void add_console_routes(router& into, console_services& with);

/// True for a request with `?member=` that can be relayed, and for any other POST below system/ with it. That one is refused,
/// so that it does not act on the wrong member.
[[nodiscard]] bool names_a_member(const net::http_head& head);
/// Has that member answer, which judges the client's credential by itself. False, with nothing answered, when it is this one.
[[nodiscard]] boost::asio::awaitable<bool> answered_by_member(console_services& with,
                                                              net::http_exchange& exchange);

} // namespace holdfast::api
