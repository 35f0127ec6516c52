#pragma once

// The status codes that the server sends and the clients judge, under the names of RFC 9110 §15. The names of
// 429 and 431 are those of RFC 6585, the name of 507 is that of RFC 4918, the name of 104 is that of
// draft-ietf-httpbis-resumable-upload.

namespace holdfast::http_status {

inline constexpr unsigned continue_sending = 100;
inline constexpr unsigned switching_protocols = 101;
inline constexpr unsigned upload_resumption_supported = 104;
inline constexpr unsigned ok = 200;
inline constexpr unsigned created = 201;
inline constexpr unsigned accepted = 202;
inline constexpr unsigned no_content = 204;
inline constexpr unsigned partial_content = 206;
inline constexpr unsigned not_modified = 304;
inline constexpr unsigned bad_request = 400;
inline constexpr unsigned unauthorized = 401;
inline constexpr unsigned forbidden = 403;
inline constexpr unsigned not_found = 404;
inline constexpr unsigned method_not_allowed = 405;
inline constexpr unsigned not_acceptable = 406;
inline constexpr unsigned request_timeout = 408;
inline constexpr unsigned conflict = 409;
inline constexpr unsigned precondition_failed = 412;
inline constexpr unsigned content_too_large = 413;
inline constexpr unsigned range_not_satisfiable = 416;
inline constexpr unsigned unprocessable_content = 422;
inline constexpr unsigned precondition_required = 428;
inline constexpr unsigned too_many_requests = 429;
inline constexpr unsigned request_header_fields_too_large = 431;
inline constexpr unsigned internal_server_error = 500;
inline constexpr unsigned not_implemented = 501;
inline constexpr unsigned service_unavailable = 503;
inline constexpr unsigned gateway_timeout = 504;
inline constexpr unsigned http_version_not_supported = 505;
inline constexpr unsigned insufficient_storage = 507;

/// 1xx: an interim answer; the final one follows.
[[nodiscard]] constexpr bool is_interim(unsigned status) {
  return status < 200;
}
/// 2xx: the request was done.
[[nodiscard]] constexpr bool is_success(unsigned status) {
  return status >= 200 && status < 300;
}
/// 4xx: the server refused the request.
[[nodiscard]] constexpr bool is_client_error(unsigned status) {
  return status >= 400 && status < 500;
}
/// 5xx: the server failed.
[[nodiscard]] constexpr bool is_server_error(unsigned status) {
  return status >= 500;
}
/// 4xx and 5xx.
[[nodiscard]] constexpr bool is_error(unsigned status) {
  return status >= 400;
}

} // namespace holdfast::http_status
