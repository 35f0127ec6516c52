// How the API asks the room of files. actor_file_client implements it over the actor `transfer`; tests keep files in
// memory. Event loop only. Never throws: a room that is silent or being restarted is a refusal (503).
#pragma once

#include "messages/files.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <string>
#include <string_view>

namespace holdfast::api {

class file_client {
public:
  virtual ~file_client() = default;

  // See msg::files_actor.
  virtual boost::asio::awaitable<msg::landing_result> receive(msg::upload_wish wish) = 0;
  virtual boost::asio::awaitable<msg::upload_state> upload(std::string id) = 0;
  virtual boost::asio::awaitable<msg::source_result> open_upload(std::string id) = 0;
  virtual boost::asio::awaitable<msg::file_refusal> abandon(std::string id) = 0;
  virtual boost::asio::awaitable<msg::source_result> open(msg::blob what, bool here) = 0;
  virtual boost::asio::awaitable<std::uint64_t> may_send(std::string /*member*/, std::uint64_t wanted) { co_return wanted; }
  virtual boost::asio::awaitable<msg::unpacked_ptr> unpack(msg::unpack_wish wish) = 0;
  virtual boost::asio::awaitable<bool> drawn(std::uint64_t index) = 0;
  /// Null: the room does not answer.
  virtual boost::asio::awaitable<msg::files_status_ptr> status() = 0;
  /// `pending` if the work takes longer than any client waits.
  virtual boost::asio::awaitable<msg::file_refusal> control(msg::file_operation verb, std::string path) = 0;
};

// The calls of landing and source as coroutines; they come back to the caller's executor.
[[nodiscard]] boost::asio::awaitable<msg::file_refusal> write_piece(msg::landing& to, std::string piece);
[[nodiscard]] boost::asio::awaitable<msg::file_refusal> pause_upload(msg::landing& to);
[[nodiscard]] boost::asio::awaitable<msg::landed> finish_upload(msg::landing& to);
[[nodiscard]] boost::asio::awaitable<msg::file_piece> read_piece(msg::source& from, std::uint64_t at,
                                                                 std::size_t most);

} // namespace holdfast::api
