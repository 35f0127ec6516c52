#include "actors/protocol/standby_json.hpp"

#include "util/json_fields.hpp"

namespace holdfast::protocol {

namespace {

std::uint64_t not_negative(std::int64_t value) {
  return value < 0 ? 0 : static_cast<std::uint64_t>(value);
}

msg::epoch_report epoch_of(const msg::begun_epoch& begun) {
  return {begun.which.number, begun.which.node, begun.index};
}

} // namespace

msg::pair_report report_of(const msg::standby_status& status) {
  const bool is_source = status.paired && status.role == msg::standby_role::active; // it follows nobody
  msg::pair_report out{.paired = status.paired,
                       .role = std::string(to_string(status.role)),
                       .state = std::string(is_source ? "Up" : to_string(status.state)),
                       .now = epoch_of(status.fence.now),
                       .forced = status.fence.forced,
                       .seen_epoch = status.seen.number,
                       .seen_node = status.seen.node,
                       .active_id = status.active_id,
                       .active_url = status.active_url,
                       .alone = status.alone,
                       .first_copy = {status.first_copy_bytes, status.first_copy_of},
                       .diverged = status.diverged_files,
                       .trouble = status.trouble};
  for (const auto& one : status.fence.before)
    out.before.push_back(epoch_of(one));
  for (const auto& row : status.streams)
    out.streams.push_back({.id = row.node,
                           .name = row.name,
                           .address = row.address,
                           .purpose = std::string(to_string(row.purpose)),
                           .state = std::string(to_string(row.state)),
                           .electable = row.electable,
                           .on_disk = row.on_disk,
                           .applied = row.applied,
                           .files = row.files,
                           .lag_bytes = row.lag_bytes,
                           .lag_ms = not_negative(row.lag_ms),
                           .silent_ms = not_negative(row.silent_ms)});
  return out;
}

std::string to_json(const msg::standby_status& status) {
  return json::encode(report_of(status));
}

} // namespace holdfast::protocol
