// Asks the actor `transfer`. Event loop only.
#pragma once

#include "actors/runtime/asker.hpp"
#include "actors/serving/file_client.hpp"

namespace holdfast::api {

class actor_file_client final : public file_client {
public:
  /// `files` is a relay.
  actor_file_client(runtime::asker& ask, msg::files_actor files) : ask_(ask), files_(std::move(files)) {}

  boost::asio::awaitable<msg::landing_result> receive(msg::upload_wish wish) override;
  boost::asio::awaitable<msg::upload_state> upload(std::string id) override;
  boost::asio::awaitable<msg::source_result> open_upload(std::string id) override;
  boost::asio::awaitable<msg::file_refusal> abandon(std::string id) override;
  boost::asio::awaitable<msg::source_result> open(msg::blob what, bool here) override;
  boost::asio::awaitable<std::uint64_t> may_send(std::string member, std::uint64_t wanted) override;
  boost::asio::awaitable<msg::unpacked_ptr> unpack(msg::unpack_wish wish) override;
  boost::asio::awaitable<bool> drawn(std::uint64_t index) override;
  boost::asio::awaitable<msg::files_status_ptr> status() override;
  boost::asio::awaitable<msg::file_refusal> control(msg::file_operation verb, std::string path) override;

private:
  runtime::asker& ask_;
  msg::files_actor files_;
};

} // namespace holdfast::api
