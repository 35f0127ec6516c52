// A whole state on its way between two actors that know its type. Apart from the other messages, so that programs without
// actors read bases too.
#pragma once

#include <memory>

namespace holdfast::msg {

/// A state read from a base. Only the room that made it looks inside.
class state_image {
public:
  virtual ~state_image() = default;
};
using state_image_ptr = std::shared_ptr<state_image>;

} // namespace holdfast::msg
