#include "etcd/codec.hpp"

#include "json_request.hpp"
#include "util/json_text.hpp"
#include "util/work_meter.hpp"

#include <fmt/format.h>
#include <google/protobuf/util/json_util.h>

namespace holdfast::etcd {

namespace {

constexpr std::size_t grpc_prefix_size = 5;
/// protobuf cannot be interrupted, so its work is announced beforehand.
constexpr std::uint64_t json_units_per_byte = 4;

[[noreturn]] void refuse_size(std::size_t size, std::size_t limit) {
  status error;
  error.number = code::resource_exhausted;
  error.message = fmt::format("grpc: received message larger than max ({} vs. {})", size, limit);
  throw std::move(error);
}

std::optional<message_span> find_grpc_message(std::string_view body, bool complete, std::size_t limit) {
  if (body.size() >= grpc_prefix_size) {
    if (body[0] != 0)
      throw status(code::unimplemented, "compressed messages are not supported: turn compression off");
    std::size_t size = 0;
    for (const char byte : body.substr(1, 4))
      size = size << 8U | static_cast<unsigned char>(byte);
    if (size > limit)
      refuse_size(size, limit);
    if (body.size() - grpc_prefix_size >= size)
      return message_span{grpc_prefix_size, grpc_prefix_size + size};
  }
  if (complete && !body.empty())
    throw status(code::internal, "the request ends inside a message");
  return std::nullopt;
}

/// Only finds the end of the object; decode() checks its content.
std::optional<message_span> find_json_message(std::string_view body) {
  const auto begin = body.find_first_not_of(" \t\r\n");
  if (begin == std::string_view::npos)
    return std::nullopt;
  std::size_t depth = 0;
  bool in_string = false;
  for (auto at = begin; at < body.size() && body[begin] == '{'; ++at) {
    if (in_string && body[at] == '\\')
      ++at;
    else if (body[at] == '"')
      in_string = !in_string;
    else if (!in_string && body[at] == '{')
      ++depth;
    else if (!in_string && body[at] == '}' && --depth == 0)
      return message_span{begin, at + 1};
  }
  throw status(code::invalid_argument, "the request body is not a complete JSON object");
}

} // namespace

std::optional<message_span> find_message(std::string_view body, bool complete, encoding how,
                                         std::size_t limit) {
  if (how == encoding::grpc)
    return find_grpc_message(body, complete, limit);
  if (body.size() > limit)
    refuse_size(body.size(), limit);
  return complete ? find_json_message(body) : std::nullopt;
}

void decode(std::string_view bytes, encoding how, google::protobuf::Message& into) {
  if (how == encoding::json)
    return read_json_request(bytes, into);
  msg::work_meter::spend(bytes.size()); // two bytes may be a message that is allocated
  if (!into.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    throw status(code::internal, "the request is not a valid protobuf message, or is nested too deeply");
}

std::string encode(const google::protobuf::Message& message, encoding how, bool in_stream) {
  const auto size = message.ByteSizeLong();
  std::string out;
  if (how == encoding::json) {
    msg::work_meter::spend(size * json_units_per_byte);
    google::protobuf::util::JsonPrintOptions options;
    options.preserve_proto_field_names = true;
    if (!google::protobuf::util::MessageToJsonString(message, &out, options).ok())
      throw status(code::internal, "the response cannot be written as JSON");
    return in_stream ? "{\"result\":" + out + "}\n" : out;
  }
  msg::work_meter::spend(size / 16);
  out.resize(grpc_prefix_size + size);
  for (std::size_t at = 1; at < grpc_prefix_size; ++at)
    out[at] = static_cast<char>(size >> (8 * (grpc_prefix_size - 1 - at)));
  message.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(out.data() + grpc_prefix_size));
  return out;
}

unsigned http_status_of(code number) {
  switch (number) {
  case code::ok:
    return 200;
  case code::invalid_argument:
  case code::out_of_range:
    return 400;
  case code::unauthenticated:
    return 401;
  case code::permission_denied:
    return 403;
  case code::not_found:
    return 404;
  case code::deadline_exceeded:
    return 408;
  case code::failed_precondition:
    return 412;
  case code::resource_exhausted:
    return 429;
  case code::unimplemented:
    return 501;
  case code::unavailable:
    return 503;
  default:
    return 500;
  }
}

std::string json_error(const status& error, bool in_stream) {
  const auto number = static_cast<unsigned>(error.number);
  const auto text = msg::json_string(error.message);
  if (!in_stream)
    return fmt::format(R"({{"error":{0},"message":{0},"code":{1}}})", text, number);
  return fmt::format(R"({{"error":{{"grpc_code":{},"http_code":{},"message":{}}}}})", number,
                     http_status_of(error.number), text) +
         '\n';
}

std::string grpc_message_of(const status& error) {
  std::string out;
  for (const char byte : error.message) {
    if (byte >= ' ' && byte <= '~' && byte != '%')
      out += byte;
    else
      out += fmt::format("%{:02X}", static_cast<unsigned char>(byte));
  }
  return out;
}

} // namespace holdfast::etcd
