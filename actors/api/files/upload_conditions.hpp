// Carries the conditions of an upload from its first request to its commit. Event loop only.
//
// Any member may finish a resumable upload, also after a restart. So its options are part of its id:
//
//   18 random characters · "-" · x (explode) or p · a (absent), e (exists), n (no condition), or m and a SHA-256 in base64url
//
// An upload without options has an id of 24 random characters.
#pragma once

#include "actors/api/http/preconditions.hpp"
#include "actors/api/http/request_context.hpp"

namespace holdfast::api {

struct upload_options {
  preconditions conditions{}; ///< entity tags only
  bool explode = false;
};

/// The request's conditions in a form that a commit and an upload id can hold. Lists and dates are evaluated now, and
/// become the condition that the file stays as it is. Throws api_error 412 if they are already known to fail.
boost::asio::awaitable<preconditions>
resolve_upload_conditions(request_context& ctx, const std::string& prefix, const std::string& path);

[[nodiscard]] std::string make_upload_id(const upload_options& options);
[[nodiscard]] upload_options options_of_upload(std::string_view id);

} // namespace holdfast::api
