#include "actors/protocol/inspection/actor_names.hpp"

#include <algorithm>

namespace holdfast::protocol {

std::string with_member_names(std::string_view text, const member_list& members) {
  constexpr std::size_t longest = 200;
  std::string out(text.substr(0, 4 * longest));
  for (const auto& member : members) {
    if (member.name.empty() || std::ranges::count(members, member.name, &msg::routed_member::name) != 1)
      continue;
    for (const auto* id : {&member.raft_id, &member.consensus_id})
      for (auto at = out.find(*id); !id->empty() && at != std::string::npos;
           at = out.find(*id, at + member.name.size()))
        out.replace(at, id->size(), member.name);
  }
  // Bidirectional controls in a user's text would reverse what follows it in a browser.
  for (const auto* control : {"\xE2\x80\xAA", "\xE2\x80\xAB", "\xE2\x80\xAD", "\xE2\x80\xAE", "\xE2\x81\xA6",
                              "\xE2\x81\xA7", "\xE2\x81\xA8"})
    for (auto at = out.find(control); at != std::string::npos; at = out.find(control, at))
      out.replace(at, 3, "?");
  if (out.size() <= longest)
    return out;
  auto end = longest;
  while (end > 0 && (static_cast<unsigned char>(out[end]) & 0xC0U) == 0x80U) // inside a UTF-8 sequence
    --end;
  return out.substr(0, end) + "...";
}

std::vector<runtime::card_ptr> find_actors(const runtime::actor_directory& directory,
                                           const member_list& members, std::string_view name) {
  auto cards = directory.cards();
  std::erase_if(cards, [&](const runtime::card_ptr& one) {
    return !name.empty() && one->name() != name && with_member_names(one->name(), members) != name;
  });
  return cards;
}

std::string no_such_actor(std::string_view name) {
  return "there is no actor " + with_member_names(name, {}) + ": `holdfast actors` lists them";
}

} // namespace holdfast::protocol
