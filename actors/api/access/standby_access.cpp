#include "actors/api/access/standby_access.hpp"

#include "store/cluster_records.hpp"
#include "util/base64.hpp"

namespace holdfast::api {

using boost::asio::awaitable;

namespace {

bool is_registered(const msg::object_view& view, const std::string& public_key) {
  bool found = false;
  view.scan(msg::cluster_prefix, msg::standby_keys, [&](std::string_view key, const msg::object_ref& stored) {
    if (!key.starts_with(msg::standby_keys))
      return false;
    const auto record = msg::parse_standby(stored->json);
    found = record && record->public_key == public_key;
    return !found;
  });
  return found;
}

} // namespace

awaitable<msg::view_ptr> stored_view(request_context& ctx) {
  auto read = co_await ctx.shared.store.read(msg::consistency::local);
  if (!read.view)
    throw api_error(unavailable(ctx.head().method_name, read.reason));
  co_return std::move(read.view);
}

awaitable<bool> comes_from_standby(request_context& ctx) {
  if (ctx.head().peer_key.empty())
    co_return false;
  const auto view = co_await stored_view(ctx);
  co_return is_registered(*view, net::to_base64(ctx.head().peer_key));
}

} // namespace holdfast::api
