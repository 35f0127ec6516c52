// Gives a client the bytes of a file: the active node tells which content has the name, this node sends it from its own
// disk, or through from a member that has it. Event loop only.
#pragma once

#include "actors/api/http/first_loop.hpp"
#include "actors/api/http/request_context.hpp"
#include "store/file_records.hpp"

#include <string>

namespace holdfast::api {

/// True when this node is no member of a cluster.
[[nodiscard]] bool stands_alone(const first_loop_services& shared);

/// Answers GET and HEAD of a file. `prefix`: msg::public_name. The right was checked before. Throws api_error before
/// anything was sent.
boost::asio::awaitable<void> send_file(request_context& ctx, std::string prefix, std::string path);

/// The file as the active node has it now, read with the client's permissions. Throws api_error 403, 404 or 503.
boost::asio::awaitable<msg::file_record> ask_for_name(request_context& ctx, const std::string& prefix,
                                                      const std::string& path);

} // namespace holdfast::api
