#include "actors/protocol/standby_json.hpp"

#include "util/json_text.hpp"

#include <vector>

namespace holdfast::protocol {

namespace {

std::uint64_t not_negative(std::int64_t value) {
  return value < 0 ? 0 : static_cast<std::uint64_t>(value);
}

std::string row_json(const msg::stream_row& row) {
  return msg::json_object()
      .text("Id", row.node)
      .text("Name", row.name)
      .text("Address", row.address)
      .text("Purpose", to_string(row.purpose))
      .text("State", to_string(row.state))
      .flag("Electable", row.electable)
      .number("OnDisk", row.on_disk)
      .number("Applied", row.applied)
      .number("Files", row.files)
      .number("LagBytes", row.lag_bytes)
      .number("LagMs", not_negative(row.lag_ms))
      .number("SilentMs", not_negative(row.silent_ms))
      .take();
}

std::string begun_json(const msg::begun_epoch& begun) {
  return msg::json_object()
      .number("Epoch", begun.which.number)
      .text("Node", begun.which.node)
      .number("Index", begun.index)
      .take();
}

} // namespace

std::string to_json(const msg::standby_status& status) {
  std::vector<std::string> before;
  for (const auto& one : status.fence.before)
    before.push_back(begun_json(one));
  std::vector<std::string> streams;
  for (const auto& one : status.streams)
    streams.push_back(row_json(one));
  const auto copy =
      msg::json_object().number("Bytes", status.first_copy_bytes).number("Of", status.first_copy_of).take();
  return msg::json_object()
      .flag("Paired", status.paired)
      .text("Role", to_string(status.role))
      .text("State", to_string(status.state))
      .number("Epoch", status.fence.now.which.number)
      .text("Node", status.fence.now.which.node)
      .number("Index", status.fence.now.index)
      .flag("Forced", status.fence.forced)
      .raw("Before", msg::json_list(before))
      .number("SeenEpoch", status.seen.number)
      .text("SeenNode", status.seen.node)
      .text("ActiveId", status.active_id)
      .text("ActiveUrl", status.active_url)
      .flag("Alone", status.alone)
      .raw("FirstCopy", copy)
      .number("Diverged", status.diverged_files)
      .text("Trouble", status.trouble)
      .raw("Streams", msg::json_list(streams))
      .take();
}

} // namespace holdfast::protocol
