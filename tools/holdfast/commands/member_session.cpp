#include "tools/holdfast/commands/member_session.hpp"

#include "tools/holdfast/client/json_access.hpp"

#include <utility>

namespace holdfast::cli {

const value& member_among(context& c, const value& peers, const std::string& word) {
  auto id = word.empty() ? std::string() : id_of_name(peers, word);
  if (word.empty()) {
    const document own = c.server().get("system/consensus/id");
    id = own.IsString() ? own.GetString() : "";
  }
  for (const auto& peer : peers.GetArray()) {
    if (text(peer, "ConsensusID") == (id.empty() ? word : id))
      return peer;
  }
  throw failure{(word.empty() ? c.server().endpoint() : word) +
                " is not a member of the cluster: holdfast ha peers lists them"};
}

std::string name_of_member(const value& peer) {
  return text(peer, text(peer, "Name").empty() ? "ConsensusID" : "Name");
}

std::unique_ptr<session> session_with(context& c, const value& peer, std::chrono::seconds limit) {
  settings there = c.server().settings_for(peer);
  there.time_limit = limit;
  return std::make_unique<session>(std::move(there), c.make_transport());
}

namespace {

/// Empty while no server responds.
std::string active_member_id(context& c) {
  request what;
  what.path = "system/consensus/active";
  what.limit = std::chrono::seconds(1);
  try {
    const auto id = parse_json(c.server().call(std::move(what)).body, "the response");
    return id.IsString() ? id.GetString() : "";
  } catch (const failure&) {
    return {};
  }
}

} // namespace

void change_role(context& c, const std::string& path, const std::string& body) {
  request what;
  what.method = "POST";
  what.path = path;
  what.body = body;
  const reply response = c.server().call(std::move(what));
  const document result = response.body.empty() ? document{} : parse_json(response.body, "the response");
  // A pair names no successor: nobody holds its virtual IP until a standby is promoted.
  const bool pending = !response.header("x-holdfast-pending").empty() && result.IsString();
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  for (bool moved = !pending; !moved; moved = active_member_id(c) == result.GetString()) {
    if (std::chrono::steady_clock::now() > deadline)
      throw failure{"the switchover was accepted, but " + std::string(result.GetString()) +
                    " has not become active: see holdfast status and holdfast journal"};
    c.server().pause(std::chrono::milliseconds(100));
  }
  c.print(result);
}

} // namespace holdfast::cli
