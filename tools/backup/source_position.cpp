#include "tools/backup/source_position.hpp"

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
  const auto response = call_for_backup(server, std::move(ask));
  if (response.status == http_status::not_found)
    return position_from_peers(server, local);
  if (response.status == http_status::service_unavailable)
    throw failure{server.endpoint() + " cannot confirm that it is current (" + error_text(response) +
                  "). Name another member with --from, or copy what this one has with --allow-stale"};
  auto position = json::decode<source_position>(response.body);
  if (http_status::is_error(response.status) || !position)
    throw failure{server.endpoint() + ": " + error_text(response)};
  return std::move(*position);
}

} // namespace

reply call_for_backup(session& server, request what) {
  reply response;
  try {
    response = server.call_any(std::move(what));
  } catch (const failure& error) {
    if (server.password_refused())
      throw credentials_refused{error.what()};
    throw;
  }
  if (response.status != http_status::unauthorized && response.status != http_status::forbidden)
    return response;
  if (cause_of(response) != error_cause::invalid_token)
    throw credentials_refused{server.endpoint() + ": " + error_text(response) +
                              ". The backup's account needs the permission system:backup"};
  if (server.config().token.empty()) // the next session logs in again
    return response;
  throw credentials_refused{server.endpoint() + " refused the backup's token (" + error_text(response) +
                            "). It has expired, or was revoked by a change of its user's password or by a "
                            "restore: create a new one with holdfast users token"};
}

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
