// Beast's parser of requests, which writes the head straight into an http_head. The texts of that head keep their memory from
// request to request. One parser a request; one thread at a time. Included by .cpp files only.
#pragma once

#include "net/http/http_exchange.hpp"

#include <boost/beast/http/basic_parser.hpp>

#include <cstddef>
#include <span>
#include <string_view>

namespace holdfast::net {

class request_parser final : public boost::beast::http::basic_parser<true> {
public:
  /// Fills all of `into` but the connection's ends, `path` and `query` (decode_target). Of more than `most_fields` fields it keeps
  /// one more than that. `into` is written until is_header_done(), and is of no use after an error.
  request_parser(http_head& into, std::size_t most_bytes, std::size_t most_fields);

  /// 10 or 11.
  [[nodiscard]] unsigned version() const { return version_; }
  [[nodiscard]] bool expects_continue() const { return expects_continue_; }
  /// What is wrong with the Transfer-Encoding, or empty. Only `chunked` tells where a body ends (RFC 9112 §6.3). A proxy in front
  /// may read other codings differently, and any coding in HTTP/1.0 (§6.1). Then the body of one client would become the request
  /// of another.
  [[nodiscard]] std::string_view coding_defect() const;

  /// Where put() writes the body. It is what is left of that afterwards; when it is empty, put() says need_buffer.
  std::span<std::byte> room;

private:
  using text = boost::beast::string_view;
  using failure = boost::system::error_code;

  void on_request_impl(boost::beast::http::verb verb, text method, text target, int version,
                       failure&) override;
  void on_field_impl(boost::beast::http::field known, text name, text value, failure&) override;
  void on_header_impl(failure&) override;
  std::size_t on_body_impl(text bytes, failure& ec) override;
  std::size_t on_chunk_body_impl(std::uint64_t, text bytes, failure& ec) override {
    return on_body_impl(bytes, ec);
  }
  void on_response_impl(int, text, int, failure&) override {}
  void on_body_init_impl(const boost::optional<std::uint64_t>&, failure&) override {}
  void on_chunk_header_impl(std::uint64_t, text, failure&) override {}
  void on_finish_impl(failure&) override {}

  http_head* head_; ///< null once it is whole: fields of a trailer are dropped
  std::size_t most_fields_;
  std::size_t fields_ = 0;
  std::size_t codings_ = 0;
  unsigned version_ = 11;
  bool coded_in_chunks_ = false;
  bool expects_continue_ = false;
};

} // namespace holdfast::net
