#include "objects/proposed/object_turns.hpp"

#include "objects/proposed/proposed_view.hpp"

#include <utility>

namespace holdfast::api {

object_turns::turn::turn(object_turns& table, std::vector<std::string> places)
    : table_(table), places_(std::move(places)) {
  for (const auto& place : places_)
    table_.holders_.emplace(place, this);
}

object_turns::turn::~turn() {
  for (const auto& place : places_)
    table_.holders_.erase(place);
  over_->complete();
}

std::vector<std::string> object_turns::places_of(const msg::transaction& tx) {
  std::vector<std::string> out;
  for (std::size_t i = 0; i < tx.mutations.size() && i < most_places; ++i)
    out.push_back(place_of(tx.mutations[i].prefix, tx.mutations[i].key));
  return out;
}

completion_ptr object_turns::taken(const std::vector<std::string>& places, const turn* own) const {
  for (const auto& place : places) {
    if (const auto found = holders_.find(place); found != holders_.end() && found->second != own)
      return found->second->over_;
  }
  return nullptr;
}

} // namespace holdfast::api
