// Takes the body of a request and has its content named: the way of every upload, whatever it is for. Works on the member
// that the client speaks to. Event loop only.
//
// A body of at most msg::small_body bytes goes to the active inside the commit. A longer one is streamed into a landing,
// and the commit names it when a majority holds it.
#pragma once

#include "actors/api/files/commit_rules.hpp"
#include "actors/api/files/resumable.hpp"
#include "actors/api/http/request_context.hpp"
#include "actors/protocol/outcome_status.hpp"
#include "actors/serving/file_client.hpp"

#include <string>
#include <string_view>

namespace holdfast::api {

struct received_upload {
  std::string prefix; ///< msg::public_name
  std::string path;
  bool explode = false;
};

/// Answers the request of ctx. The right was checked before. Throws api_error before anything was sent.
boost::asio::awaitable<void> receive_upload(request_context& ctx, received_upload what);
/// The same for a request that goes on with an upload (PATCH).
boost::asio::awaitable<void> resume_upload(request_context& ctx, std::string id);

/// A refusal of the API itself, or of `transfer`.
struct file_failure {
  file_failure(unsigned code, std::string message) : status(code), text(std::move(message)) {}
  file_failure(const msg::file_refusal& why)
      : status(protocol::to_status(why.status)), text(why.text), root_failed(why.root_failed) {}

  unsigned status;
  std::string text;
  bool root_failed = false;
};

/// Why the room of files refused, as the client is told it.
[[nodiscard]] error_body file_error(const file_failure& why, std::string_view prefix, std::string_view path,
                                    std::string_view method);
/// Throws 501 while a member is of a version that keeps no files: a name there would show nothing.
void require_new_members(const request_context& ctx, std::string_view prefix, std::string_view path);
/// How far an upload of the asker is here. Throws 404 for one of another user, unless a superuser asks.
boost::asio::awaitable<msg::upload_state> find_upload(request_context& ctx, std::string id);
/// Has the active node do it (first_loop_services::ask_active); the answer is that of POST uploads/commit.
boost::asio::awaitable<net::http_response> commit_on_active(request_context& ctx, const file_commit& commit,
                                                            std::string key);

/// Streams what is in memory into a landing, for content that the API makes itself (job logs).
boost::asio::awaitable<msg::landed> keep_text(file_client& files, msg::upload_wish wish,
                                              std::string_view text);

} // namespace holdfast::api
