#include "tools/holdfast/backup/source_position.hpp"

#include "util/http_status.hpp"
#include "util/json_text.hpp"
#include "util/wall_clock.hpp"

#include <algorithm>

namespace holdfast::cli {

namespace {

/// Release 0.2.0 lacks the route. A linearizable read proves the quorum, and the members report their indexes.
source_position position_from_peers(session& server, bool local) {
  source_position out;
  out.time_ms = static_cast<std::uint64_t>(msg::wall_ms());
  if (local)
    return out;
  static_cast<void>(server.get("profiles", {{"limit", "1"}}));
  const auto peers = server.members();
  for (const auto& peer : peers.GetArray())
    out.index = std::max(out.index, msg::number_at(peer, "LastArtifactCommitHandled"));
  out.confirmed = true;
  return out;
}

source_position request_position(session& server, bool local) {
  request ask;
  ask.path = "system/backup/position";
  if (local)
    ask.parameters = {{"consistency", "local"}};
  const auto response = server.call_any(std::move(ask));
  if (response.status == http_status::not_found)
    return position_from_peers(server, local);
  if (response.status == http_status::service_unavailable)
    throw failure{server.endpoint() + " cannot confirm that it is current (" + error_text(response) +
                  "). Name another member with --from, or copy what this one has with --allow-stale"};
  rapidjson::Document doc;
  if (http_status::is_error(response.status) || !msg::parse_object(response.body, doc) ||
      !doc.HasMember("Secrets"))
    throw failure{server.endpoint() + ": " + error_text(response)};
  return {.confirmed = msg::flag_at(doc, "Confirmed"),
          .alone = msg::flag_at(doc, "Alone"),
          .index = msg::number_at(doc, "Index"),
          .time_ms = msg::number_at(doc, "Time"),
          .dissolved = msg::number_at(doc, "Dissolved"),
          .ha_id = msg::text_at(doc, "HaID"),
          .epoch = {msg::number_at(doc, "Epoch"), msg::text_at(doc, "Node")},
          .secrets = msg::json_of(doc["Secrets"])};
}

} // namespace

source_position ask_position(session& server, bool allow_stale) {
  try {
    return request_position(server, false);
  } catch (const failure&) {
    if (!allow_stale)
      throw;
  }
  return request_position(server, true);
}

} // namespace holdfast::cli
