// How a member's API is called, and what is noted of a write that went there.
#include "actors/api/forward/request_forwarder.hpp"

#include "actors/api/http/write_book.hpp"
#include "net/peer/peer_link.hpp"

#include <charconv>

#include <boost/asio/io_context.hpp>

namespace holdfast::api {

void configure_client(std::unique_ptr<net::http_client>& client, const boost::asio::any_io_executor& executor,
                      net::http_client_options options) {
  if (client)
    return client->reconfigure(std::move(options));
  auto& loop =
      static_cast<boost::asio::io_context&>(boost::asio::query(executor, boost::asio::execution::context));
  client = std::make_unique<net::http_client>(loop.get_executor(), std::move(options));
}

net::http_client_options options_for_members(const msg::routing_view& view) {
  net::http_client_options options;
  options.verify = net::verify_mode::cluster_roots;
  options.roots = view.credentials->roots;
  options.trust = view.credentials->trust;
  options.own = view.credentials->own;
  options.bind_ip = view.own_ip;
  options.connect_time = std::chrono::seconds(1);
  return options;
}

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
