#include "objects/text/stored_array.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::api {

void stored_array::add_part(msg::object_ref object, std::size_t start, std::size_t size, bool continues) {
  bytes_ += size + (continues ? 0 : 1);
  elements_.push_back({std::move(object), static_cast<std::uint32_t>(start),
                       static_cast<std::uint32_t>(size) & 0x7fffffffU, continues});
}

void stored_array::add(msg::object_ref object) {
  const auto size = object->json.size();
  add_part(std::move(object), 0, size, false);
}

void stored_array::add(std::string_view before, msg::object_ref object, std::string_view kept,
                       std::string_view after) {
  const auto start = static_cast<std::size_t>(kept.data() - object->json.data());
  add_part({before, {}}, 0, before.size(), false);
  add_part(std::move(object), start, kept.size(), true);
  add_part({after, {}}, 0, after.size(), true);
}

void stored_array::add(msg::object_ref object, std::string_view shown) {
  const auto stored = object->json;
  const auto alike = static_cast<std::size_t>(std::ranges::mismatch(shown, stored).in1 - shown.begin());
  const bool most_stays = shown.size() <= stored.size() && stored.size() <= 2 * shown.size();
  if (!most_stays || !stored.ends_with(shown.substr(alike)))
    return add(msg::object_ref(shown, object->rev));
  add_part(object, 0, alike, false);
  add_part(std::move(object), alike + stored.size() - shown.size(), shown.size() - alike, true);
}

std::string stored_array::next(std::size_t most) {
  const auto wanted = std::min(most, size() - given_);
  std::string out;
  out.reserve(wanted);
  while (out.size() < wanted && at_ < elements_.size()) {
    auto& one = elements_[at_];
    const auto text = one.object->json.substr(one.start, one.size);
    const std::string_view lead = at_ == 0 ? "[" : one.continues ? "" : ",";
    const auto before = out.size();
    auto skip = within_;
    for (const auto part : {lead, text}) {
      const auto skipped = std::min(skip, part.size());
      skip -= skipped;
      out += part.substr(skipped, wanted - out.size());
    }
    within_ += out.size() - before;
    if (within_ == lead.size() + text.size()) {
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
