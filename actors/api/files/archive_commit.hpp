// Publishes an uploaded archive together with its files. Event loop only.
#pragma once

#include "actors/api/files/commit_rules.hpp"
#include "actors/api/http/request_context.hpp"

namespace holdfast::api {

/// `archive` is the commit of the archive alone. Nothing is published unless the whole archive could be read and its names
/// fit into the tree. `key` is the idempotency key. Returns the client's response, or throws api_error.
boost::asio::awaitable<net::http_response> commit_archive(request_context& ctx, const file_commit& archive,
                                                          const std::string& key);

} // namespace holdfast::api
