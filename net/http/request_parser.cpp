#include "net/http/request_parser.hpp"

#include <boost/beast/core/string.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/rfc7230.hpp>

#include <algorithm>
#include <utility>

namespace holdfast::net {

namespace http = boost::beast::http;

namespace {

http_method method_of(http::verb verb) {
  switch (verb) {
  case http::verb::get:
    return http_method::get;
  case http::verb::head:
    return http_method::head;
  case http::verb::post:
    return http_method::post;
  case http::verb::put:
    return http_method::put;
  case http::verb::patch:
    return http_method::patch;
  case http::verb::delete_:
    return http_method::del;
  default:
    return http_method::other;
  }
}

/// A long text does not leave its memory to the next request.
void set_text(std::string& into, boost::beast::string_view text) {
  constexpr std::size_t kept_capacity = 512;
  if (into.capacity() > std::max(kept_capacity, 2 * text.size()))
    std::string().swap(into);
  into.assign(text.data(), text.size());
}

bool lists_token(const http_head& head, std::string_view name, boost::beast::string_view token) {
  const auto value = head.header(name);
  return !value.empty() && http::token_list({value.data(), value.size()}).exists(token);
}

} // namespace

request_parser::request_parser(http_head& into, std::size_t most_bytes, std::size_t most_fields)
    : head_(&into), most_fields_(most_fields) {
  header_limit(static_cast<std::uint32_t>(most_bytes));
  body_limit(boost::none);
}

void request_parser::on_request_impl(http::verb verb, text method, text target, int version, failure&) {
  head_->method = method_of(verb);
  set_text(head_->method_name, method);
  set_text(head_->target, target);
  version_ = static_cast<unsigned>(version);
}

void request_parser::on_field_impl(http::field known, text name, text value, failure&) {
  if (head_ == nullptr || fields_ > most_fields_)
    return;
  if (known == http::field::transfer_encoding) {
    ++codings_;
    coded_in_chunks_ = boost::beast::iequals(value, "chunked");
  }
  auto& fields = head_->headers;
  auto& [own_name, own_value] = fields_ < fields.size() ? fields[fields_] : fields.emplace_back();
  ++fields_;
  set_text(own_name, name);
  set_text(own_value, value);
  for (char& c : own_name)
    if (c >= 'A' && c <= 'Z')
      c = static_cast<char>(c - 'A' + 'a');
}

void request_parser::on_header_impl(failure&) {
  auto& head = *std::exchange(head_, nullptr);
  head.headers.resize(fields_);
  head.content_length.reset();
  if (const auto length = content_length())
    head.content_length = *length;
  head.wants_websocket = version_ >= 11 && head.method == http_method::get && // RFC 6455 §4.2.1
                         lists_token(head, "upgrade", "websocket") &&
                         lists_token(head, "connection", "upgrade");
  const auto expect = head.header("expect");
  expects_continue_ = version_ >= 11 && boost::beast::iequals({expect.data(), expect.size()}, "100-continue");
}

std::size_t request_parser::on_body_impl(text bytes, failure& ec) {
  const auto taken = std::min(bytes.size(), room.size());
  std::ranges::copy(std::as_bytes(std::span(bytes.data(), taken)), room.begin());
  room = room.subspan(taken);
  ec = taken < bytes.size() ? failure(http::error::need_buffer) : failure();
  return taken;
}

std::string_view request_parser::coding_defect() const {
  if (codings_ == 0)
    return {};
  if (version_ < 11)
    return "Transfer-Encoding does not exist in HTTP/1.0";
  return codings_ == 1 && coded_in_chunks_ ? std::string_view()
                                           : "the only supported Transfer-Encoding is a single chunked";
}

} // namespace holdfast::net
