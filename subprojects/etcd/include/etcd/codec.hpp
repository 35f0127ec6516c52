// The two encodings of etcd's messages: gRPC, and the JSON of its gateway. Errors are thrown as status.
#pragma once

#include "etcd/status.hpp"

#include <google/protobuf/message.h>

#include <optional>
#include <string>

namespace holdfast::etcd {

enum class encoding : std::uint8_t { grpc, json };

/// Where the first message of a request body lies.
struct message_span {
  std::size_t begin = 0;
  std::size_t end = 0;
};
/// Nothing if more bytes are needed, or if a complete body has no further message. A JSON body is a series of objects,
/// and is read only when it is complete. `limit` applies to a gRPC message or a JSON body.
[[nodiscard]] std::optional<message_span> find_message(std::string_view body, bool complete, encoding how,
                                                       std::size_t limit);

void decode(std::string_view bytes, encoding how, google::protobuf::Message& into);
/// With gRPC's length prefix. The JSON of a stream is wrapped in {"result": ...} and ends its line.
[[nodiscard]] std::string encode(const google::protobuf::Message& message, encoding how, bool in_stream);

[[nodiscard]] unsigned http_status_of(code number);
[[nodiscard]] std::string json_error(const status& error, bool in_stream);
/// The value of the trailer grpc-message.
[[nodiscard]] std::string grpc_message_of(const status& error);

} // namespace holdfast::etcd
