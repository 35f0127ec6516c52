#include "actors/api/text/stored_array.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::api {

void stored_array::add(msg::object_ref object) {
  bytes_ += object->json.size();
  elements_.push_back({std::move(object)});
}

void stored_array::add(msg::object_ref object, std::string_view shown) {
  const auto stored = object->json;
  const auto alike = static_cast<std::size_t>(std::ranges::mismatch(shown, stored).in1 - shown.begin());
  const bool most_stays = shown.size() <= stored.size() && stored.size() <= 2 * shown.size();
  if (!most_stays || !stored.ends_with(shown.substr(alike)))
    return add(msg::object_ref(shown, object->rev));
  bytes_ += shown.size();
  elements_.push_back({std::move(object), static_cast<std::uint32_t>(alike),
                       static_cast<std::uint32_t>(stored.size() - shown.size())});
}

std::string stored_array::next(std::size_t most) {
  const auto wanted = std::min(most, size() - given_);
  std::string out;
  out.reserve(wanted);
  while (out.size() < wanted && at_ < elements_.size()) {
    auto& one = elements_[at_];
    const auto text = one.object->json;
    const auto before = out.size();
    auto skip = within_;
    for (const auto part : {std::string_view(at_ == 0 ? "[" : ","), text.substr(0, one.cut_at),
                            text.substr(one.cut_at + one.cut)}) {
      const auto skipped = std::min(skip, part.size());
      skip -= skipped;
      out += part.substr(skipped, wanted - out.size());
    }
    within_ += out.size() - before;
    if (within_ == 1 + text.size() - one.cut) {
      one.object = nullptr;
      within_ = 0;
      ++at_;
    }
  }
  while (out.size() < wanted)
    out += given_ + out.size() == 0 ? '[' : ']';
  given_ += out.size();
  return out;
}

} // namespace holdfast::api
