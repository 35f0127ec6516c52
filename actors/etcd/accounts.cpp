#include "actors/etcd/accounts.hpp"

#include "etcd/status.hpp"
#include "objects/access/etcd_names.hpp"
#include "objects/access/token_issuer.hpp"
#include "util/limit_values.hpp"
#include "util/wall_clock.hpp"

namespace holdfast::etcd {

namespace {

constexpr auto never_expires = std::numeric_limits<std::int64_t>::max();
/// etcd's own tokens last while they are used, so some clients log in only once. Patroni 3 demotes its primary if a
/// lease renewal is refused.
constexpr std::chrono::seconds token_lifetime = std::chrono::days(3650);
/// Longer than a full queue of password checks takes on a busy host.
constexpr std::chrono::seconds login_patience{30};

account_ptr account_of_token(const msg::object_view& view, const std::string& token) {
  const auto secrets = msg::read_system_secrets(view);
  if (secrets.base_token.empty())
    throw status(code::unavailable, "this member cannot verify tokens yet: try another one");
  const auto claims = net::open_token(secrets, token, msg::wall_ms() / 1000);
  if (!claims)
    throw status(errors::invalid_token);
  // Tokens of machines and of the cluster end by changes that the cache does not follow.
  const bool from_job =
      std::ranges::count(claims->grants, api::etcd_login_grant) != std::ssize(claims->grants);
  const auto who = api::identity_of(view, secrets, *claims);
  if (!who || from_job || !view.get(api::users_prefix, claims->user) ||
      !view.get(api::users_prefix, claims->grantor))
    throw status(errors::invalid_token);
  return std::make_shared<const account>(*who, claims->expires_s * 1000);
}

account_ptr account_of_name(const msg::object_view& view, const std::string& given) {
  const auto name = api::user_of_etcd_name(given);
  const auto user = api::read_user(view, name);
  if (!user)
    throw status(code::permission_denied, "the client certificate or --etcd-local-user names the user \"" +
                                              name.substr(0, 400) +
                                              "\", who does not exist: see holdfast users create --help");
  return std::make_shared<const account>(
      std::make_shared<const api::user_identity>(view, *user, api::restriction{}), never_expires);
}

status login_refusal(const msg::login_result& result) {
  if (result.status == msg::outcome::throttled || result.status == msg::outcome::unavailable)
    return {code::unavailable, result.advice};
  return result.advice.empty() ? errors::authentication_failed
                               : status(code::invalid_argument, result.advice);
}

} // namespace

bool account::has_expired() const {
  return expires_ms_ != never_expires && msg::wall_ms() >= expires_ms_;
}

account_ptr account_cache::identify(const store_state& state, const pb::Credentials& credentials) {
  if (credentials.system()) {
    static const auto system = std::make_shared<const account>(
        std::make_shared<const api::user_identity>("system", api::all_claims(), api::restriction{}),
        never_expires);
    return system;
  }
  if (std::exchange(valid_for_, state.accounts) != state.accounts ||
      by_token_.size() + by_name_.size() >= msg::limit_of::large_identities) {
    by_token_.clear();
    by_name_.clear();
  }
  auto& known = credentials.has_token() ? by_token_ : by_name_;
  const auto& key = credentials.has_token() ? credentials.token() : credentials.user();
  if (const auto found = known.find(key); found != known.end() && !found->second->has_expired())
    return found->second;
  auto made = (credentials.has_token() ? account_of_token : account_of_name)(state.keys.view(), key);
  known.insert_or_assign(key, made);
  return made;
}

boost::asio::awaitable<std::string> account_cache::issue_token(const etcd_parts& parts, state_ptr state,
                                                               const pb::AuthenticateRequest& request,
                                                               std::string peer) {
  // The token refers to the user's secret from before the check, so a password that changes meanwhile revokes it.
  const auto& view = state->keys.view();
  const auto name = api::user_of_etcd_name(request.name());
  const auto user = api::read_user(view, name);
  // Requests that have timed out stay in the mailbox of a suspended actor, so they count until they are destroyed.
  if (std::cmp_greater(pending_logins_.use_count(), msg::limit_of::waiting_work_in_all))
    throw status(errors::overloaded);
  const auto counted = std::make_shared<std::pair<msg::login_request, std::shared_ptr<void>>>(
      msg::login_request{name, request.password(), std::move(peer)}, pending_logins_);
  const msg::login_request_ptr login(counted, &counted->first);
  const auto asked = co_await parts.ask.ask(parts.logins, login_patience, msg::login_atom::value, login);
  const auto result = asked.value.value_or(msg::login_result{
      .advice =
          "the api actor of this member, which checks passwords, does not respond: try another member"});
  if (result.status != msg::outcome::done)
    throw login_refusal(result);
  if (!user)
    throw status(errors::authentication_failed);
  api::token_terms terms{{msg::wall_ms()}, token_lifetime.count()};
  terms.limits.scope = claim_scope;
  terms.grants.emplace_back(api::etcd_login_grant);
  try {
    co_return api::sign_token(view, api::user_identity(view, *user, {}), *user, std::move(terms));
  } catch (const api::api_error& error) {
    throw status(code::unavailable, error.body().messages.back());
  }
}

} // namespace holdfast::etcd
