// The bodies of the calls that members make to each other over HTTPS. They are compatible back to release 0.1.0. Pure.
#pragma once

#include "messages/cluster_calls.hpp"

namespace holdfast::protocol {

[[nodiscard]] std::string encode_request(const msg::member_request& request);
/// Nothing if the body is not a JSON object.
[[nodiscard]] std::optional<msg::member_request> decode_request(std::string_view body);
[[nodiscard]] msg::cluster_answer decode_response(const msg::member_request& request, unsigned status,
                                                  std::string_view body);
/// Always has a message.
[[nodiscard]] msg::cluster_answer decode_error(unsigned status, std::string_view body);

[[nodiscard]] std::string encode_admission(const msg::admit_node& call);
/// A malformed body gives a call without a record.
[[nodiscard]] msg::admit_node decode_admission(std::string_view body);

} // namespace holdfast::protocol
