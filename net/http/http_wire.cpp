#include "net/http/http_wire.hpp"

#include "util/base64.hpp"
#include "util/http_status.hpp"

#include <boost/beast/core/buffers_range.hpp>
#include <boost/beast/http/chunk_encode.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/message.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ctime>

namespace holdfast::net {

namespace beast = boost::beast;
namespace http = boost::beast::http;

namespace {

beast::string_view view(std::string_view text) {
  return {text.data(), text.size()};
}

template <class Buffers>
void append_buffers(std::string& out, const Buffers& buffers) {
  for (const boost::asio::const_buffer buffer : beast::buffers_range_ref(buffers))
    out.append(static_cast<const char*>(buffer.data()), buffer.size());
}

/// `start`: the status of an answer, or the method of a request.
template <class Message, class Start>
void serialise(std::string& out, const Message& message, Start start) {
  http::fields::writer head(message, message.version(), start);
  append_buffers(out, head.get());
}

template <class Message>
void set_header(Message& message, const std::string& name, const std::string& value) {
  if (value.find_first_of(std::string_view("\r\n\0", 3)) == std::string::npos) {
    message.insert(name, value);
    return;
  }
  std::string clean = value;
  for (char& c : clean)
    if (c == '\r' || c == '\n' || c == '\0')
      c = ' ';
  message.insert(name, clean);
}

void append_field(std::string& out, std::string_view name, std::string_view value) {
  const auto begin = std::ssize(out);
  out.append(name).append(": ").append(value);
  const auto breaks_line = [](char c) { return c == '\r' || c == '\n' || c == '\0'; };
  std::replace_if(out.begin() + begin, out.end(), breaks_line, ' ');
  out += "\r\n";
}

void append_status(std::string& out, const answer_head& head) {
  const auto known = http::obsolete_reason(http::int_to_status(head.status));
  const auto reason = head.status == http_status::upload_resumption_supported // Beast does not know it
                          ? std::string_view("Upload Resumption Supported")
                          : std::string_view(known.data(), known.size());
  out.append(head.version < 11 ? "HTTP/1.0 " : "HTTP/1.1 ").append(std::to_string(head.status));
  out.append(1, ' ').append(reason).append("\r\n");
}

} // namespace

// RFC 9112 §4 and §5. Beast's list of fields would cost each answer an allocation a field.
void append_head(std::string& out, const answer_head& head) {
  append_status(out, head);
  if (!head.date.empty()) {
    append_field(out, "Date", head.date);
    append_field(out, "Server", "holdfast"); // clients then know that a write may be repeated under its key
  }
  // An answer without a body says its type as well, because the existing client refuses a success that does
  // not (rest contract §0.3). Only 304 leaves it out: it speaks of what the client already has.
  if (!head.content_type.empty() && !http_status::is_interim(head.status) &&
      head.status != http_status::not_modified)
    append_field(out, "Content-Type", head.content_type);
  const bool chunked = head.framing == body_framing::chunked;
  bool own_length = false;
  if (head.headers != nullptr)
    for (const auto& [name, value] : *head.headers) {
      const bool length = beast::iequals(name, "content-length");
      own_length = own_length || length;
      if ((!length || !chunked) && name != "Connection") // head.close decides that
        append_field(out, name, value);
    }
  if (head.framing == body_framing::sized && !own_length)
    append_field(out, "Content-Length", std::to_string(head.length));
  else if (chunked)
    append_field(out, "Transfer-Encoding", "chunked");
  if (head.close)
    append_field(out, "Connection", "close");
  else if (head.version < 11)
    append_field(out, "Connection", "keep-alive");
  out += "\r\n";
}

void append_request(std::string& out, const request_line& line) {
  http::request<http::empty_body> message;
  message.version(11);
  message.method_string(view(line.method));
  message.target(view(line.target));
  message.set(http::field::host, view(line.host));
  for (const auto& [name, value] : *line.headers)
    set_header(message, name, value);
  if (line.length)
    message.content_length(*line.length);
  else if (line.chunked)
    message.chunked(true);
  if (line.asks_first)
    message.set(http::field::expect, "100-continue");
  serialise(out, message, message.method());
}

void append_chunk(std::string& out, std::string_view body) {
  // Else the line end after the body would move all of it once more.
  constexpr std::size_t longest_frame = 20;
  out.reserve(out.size() + body.size() + longest_frame);
  if (body.empty())
    append_buffers(out, http::make_chunk_last());
  else
    append_buffers(out, http::make_chunk(boost::asio::const_buffer(body.data(), body.size())));
}

void append_chunk_head(std::string& out, std::size_t size) {
  append_buffers(out, http::chunk_header(size));
}

void append_chunk_end(std::string& out) {
  append_buffers(out, http::chunk_crlf());
}

void append_continue(std::string& out) {
  http::response<http::empty_body> message;
  message.version(11);
  message.result(http::status::continue_);
  serialise(out, message, message.result_int());
}

void append_upgrade(std::string& out, const std::string& accept) {
  http::response<http::empty_body> message;
  message.version(11);
  message.result(http::status::switching_protocols);
  message.set(http::field::upgrade, "websocket");
  message.set(http::field::connection, "upgrade");
  message.set(http::field::sec_websocket_accept, accept);
  serialise(out, message, message.result_int());
}

std::string_view upgrade_defect(const http_head& head) {
  constexpr std::size_t key_bytes = 16;
  if (head.header("sec-websocket-version") != "13")
    return "only WebSocket version 13 is supported";
  const auto key = from_base64(head.header("sec-websocket-key"));
  return key && key->size() == key_bytes ? std::string_view()
                                         : "Sec-WebSocket-Key must be 16 bytes in base64";
}

std::string http_date() {
  static constexpr std::array<const char*, 7> days{"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
  static constexpr std::array<const char*, 12> months{"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                                      "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  const std::time_t now = std::time(nullptr);
  std::tm parts{};
  gmtime_r(&now, &parts);
  return fmt::format("{}, {:02} {} {:04} {:02}:{:02}:{:02} GMT",
                     days.at(static_cast<std::size_t>(parts.tm_wday)), parts.tm_mday,
                     months.at(static_cast<std::size_t>(parts.tm_mon)), parts.tm_year + 1900, parts.tm_hour,
                     parts.tm_min, parts.tm_sec);
}

} // namespace holdfast::net
