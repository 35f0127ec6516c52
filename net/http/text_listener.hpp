// Gives one text to whoever asks for one path, over HTTP without TLS and without a password, as Prometheus expects of an
// exporter. Strangers cost a bounded part of the loop: it accepts 50 connections a second, holds 64 at most, answers one
// request on each, and cuts each after 10 s. All calls on the loop thread.
#pragma once

#include "net/address.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>

#include <functional>
#include <optional>
#include <string>

namespace holdfast::net {

struct offered_text {
  std::string path;
  std::string content_type;
  /// Nothing: there is none right now, and the answer is 503.
  std::function<boost::asio::awaitable<std::optional<std::string>>()> make;
};

/// Serves for as long as the executor runs, and returns the address bound. "::" takes IPv4 too. Throws std::runtime_error naming
/// the address and the reason.
net_address offer_text(const boost::asio::any_io_executor& executor, const net_address& where,
                       offered_text what);

} // namespace holdfast::net
