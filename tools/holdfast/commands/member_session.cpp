#include "tools/holdfast/commands/member_session.hpp"

#include "tools/holdfast/doctor/health_fields.hpp"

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

} // namespace holdfast::cli
