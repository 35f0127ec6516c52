// What is noted of a write that went to another member.
#include "actors/api/forward/request_forwarder.hpp"

#include "actors/serving/write_book.hpp"

#include <charconv>

namespace holdfast::api {

void request_forwarder::note_forwarded(const net::http_head& head, const net::client_response& answer,
                                       clock::time_point read, clock::time_point sent) const {
  constexpr std::string_view root = "/api/v3/";
  const auto text = answer.header(written_at_header);
  std::uint64_t index = 0;
  std::from_chars(text.data(), text.data() + text.size(), index);
  if (index != 0 && config_.writes != nullptr)
    config_.writes->note(
        {index, read.time_since_epoch().count(), sent.time_since_epoch().count(), steady_ns(), true},
        head.method_name, std::string_view(head.path).substr(root.size()), {});
}

} // namespace holdfast::api
