#include "actors/standby/standby_part.hpp"

#include "actors/runtime/counting_actor.hpp"
#include "actors/runtime/tasks.hpp"
#include "crypto/random.hpp"
#include "util/base64.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <utility>

namespace holdfast::standby {

void standby_part::begin(const char* what, std::function<boost::asio::awaitable<void>()> work) const {
  const auto life = life_.lock();
  if (!life || facts_.closed)
    return;
  runtime::spawn(config_.executor, what, [life, work = std::move(work)] { return work(); });
}

msg::standby_record standby_part::own_record() const {
  const auto key = config_.member_key.public_raw();
  return {config_.name, config_.ha_state()->api_url, net::to_base64(key), msg::stream_purpose::standby};
}

void standby_part::tell(const std::string& action, const std::string& node, msg::notice_fields object) const {
  auto notice = std::make_shared<msg::notice>();
  notice->time = msg::log_time{msg::wall_ms()};
  notice->type = "standby";
  notice->action = action;
  notice->key = node;
  notice->object = std::move(object);
  caf::anon_send(config_.watchers, msg::notice_atom::value, msg::notice_ptr(std::move(notice)));
}

presence standby_part::own_presence() const {
  static const auto process = net::random_hex(16);
  const auto state = config_.ha_state();
  const bool active = facts_.paired ? facts_.role.role == msg::standby_role::active && facts_.conflict.empty()
                                    : !state->passive;
  const bool established = !state->roots.empty() && (facts_.role.complete || state->consensus_enabled);
  return {process, state->consensus_id, facts_.role.own, active, established, facts_.serving_since_ms};
}

} // namespace holdfast::standby
