#include "actors/serving/member_client.hpp"

#include "net/peer/peer_link.hpp"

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

} // namespace holdfast::api
