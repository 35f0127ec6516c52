#include "actors/rotation/token_plan.hpp"

#include "crypto/api_token.hpp"
#include "crypto/random.hpp"

namespace holdfast::rotation {

namespace {

constexpr std::size_t holder_size = 32;

std::int64_t seconds_at(wall_time at) {
  return std::chrono::duration_cast<std::chrono::seconds>(at.time_since_epoch()).count();
}

std::string make_token(const msg::system_secrets& secrets, const std::string& holder,
                       std::chrono::seconds rotation, wall_time now) {
  net::token_claims claims;
  claims.user = net::cluster_holder;
  claims.grantor = net::cluster_holder;
  claims.issued_s = seconds_at(now);
  claims.expires_s = seconds_at(now + 2 * rotation);
  claims.user_ref = net::secret_reference(secrets, net::cluster_holder, holder);
  claims.grantor_ref = net::grantor_reference(secrets, net::cluster_holder, holder);
  return net::issue_token(secrets, claims);
}

/// A token that this clock made, not long ago. One of version 0.1.0 is none.
bool will_do(const std::string& token, const msg::system_secrets& secrets, std::chrono::seconds rotation,
             wall_time now) {
  const auto claims = net::open_token(secrets, token, seconds_at(now));
  if (!claims)
    return false;
  const auto age = std::chrono::seconds(seconds_at(now) - claims->issued_s);
  return age < rotation && age > -rotation;
}

} // namespace

wall_time token_due_at(const std::string& token, const msg::system_secrets& secrets, std::chrono::seconds rotation,
                       wall_time now) {
  const auto claims = net::open_token(secrets, token, seconds_at(now));
  if (!claims)
    return now;
  return wall_time(std::min(std::chrono::seconds(claims->issued_s) + rotation, std::chrono::seconds(claims->expires_s)));
}

msg::token_record fresh_token(const msg::system_secrets& secrets, std::chrono::seconds rotation,
                              wall_time now) {
  msg::token_record out;
  out.holder = net::random_text(holder_size);
  out.current = make_token(secrets, out.holder, rotation, now);
  return out;
}

std::optional<msg::token_record> next_token(const msg::token_record& present,
                                            const msg::system_secrets& secrets, std::chrono::seconds rotation,
                                            wall_time now) {
  if (secrets.base_token.empty()) // the API has not made the first ones yet
    return std::nullopt;
  if (present.holder.empty() || present.current.empty()) {
    auto out = fresh_token(secrets, rotation, now);
    out.previous = present.current; // nodes that were introduced with it
    out.previous_until_ms = static_cast<std::uint64_t>(seconds_at(now + rotation)) * 1000;
    return out;
  }
  if (will_do(present.current, secrets, rotation, now))
    return std::nullopt;
  msg::token_record out = present;
  out.current = make_token(secrets, present.holder, rotation, now);
  out.previous = present.current;
  out.previous_until_ms = static_cast<std::uint64_t>(seconds_at(now + rotation)) * 1000;
  return out;
}

} // namespace holdfast::rotation
