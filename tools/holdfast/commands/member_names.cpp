// Finds the member that a word of the command line names.
#include "store/entry_kinds.hpp"
#include "tools/client/documents/json_access.hpp"
#include "tools/holdfast/commands/commands.hpp"

#include <fmt/format.h>

namespace holdfast::cli {

std::string id_of_name(const value& peers, const std::string& name) {
  std::vector<std::string> ids;
  if (peers.IsArray() && !name.empty()) {
    for (const auto& peer : peers.GetArray()) {
      if (text(peer, "Name") == name)
        ids.push_back(text(peer, "ConsensusID"));
    }
  }
  if (ids.size() > 1)
    throw failure{fmt::format("{} members are called {}: name one by its ConsensusID, {}", ids.size(), name,
                              fmt::join(ids, " or "))};
  return ids.empty() ? std::string{} : ids.front();
}

std::string member_id(context& c, const std::string& word) {
  if (msg::parse_node_uid(word))
    return word;
  const auto id = id_of_name(c.server().members(), word);
  return id.empty() ? word : id;
}

} // namespace holdfast::cli
