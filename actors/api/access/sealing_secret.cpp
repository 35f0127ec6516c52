#include "actors/api/access/sealing_secret.hpp"

#include "crypto/random.hpp"
#include "objects/access/identity.hpp"
#include "store/cluster_records.hpp"
#include "store/param_secret.hpp"
#include "store/system_secrets.hpp"

namespace holdfast::api {

boost::asio::awaitable<std::string> param_secret(request_context& ctx) {
  constexpr std::size_t size = 32;
  const auto view = co_await ctx.view();
  if (auto known = read_param_secret(*view); !known.empty())
    co_return known;
  auto tx = std::make_shared<msg::transaction>();
  const std::string prefix(secrets_prefix), key(msg::secure_param_secret);
  tx->preconditions.push_back({prefix, key, msg::expectation::absent, {}});
  tx->mutations.push_back({prefix, key, msg::secret_json(net::random_text(size))});
  tx->principal = "system";
  tx->time = ctx.shared.now();
  msg::transaction_ptr proposal = std::move(tx);
  co_await ctx.shared.store.write(std::move(proposal));
  const auto later = co_await ctx.view(); // whoever came first has made it
  auto made = read_param_secret(*later);
  if (made.empty())
    throw api_error(
        unavailable(ctx.head().method_name, "The secret for secure params is not available yet; try again"));
  co_return made;
}

} // namespace holdfast::api
