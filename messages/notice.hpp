// What watchers of events are told though no object changed (contract §6): something happened on a member.
#pragma once

#include "store/transaction.hpp"

#include <caf/all.hpp>

#include <memory>
#include <string>
#include <variant>
#include <vector>

namespace holdfast::msg {

/// In order. Without any, the event has no object.
using notice_fields = std::vector<
    std::pair<std::string, std::variant<std::string, std::uint64_t, bool, std::vector<std::string>>>>;

struct notice {
  log_time time; ///< by the clock of the member where it happened
  std::string type;
  std::string action;
  std::string key;
  notice_fields object;
  bool local = false; ///< for this member's watchers only, also while it is passive
};
using notice_ptr = std::shared_ptr<const notice>;

} // namespace holdfast::msg

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::notice_ptr)

namespace holdfast::msg {

using notice_atom = caf::atom_constant<caf::atom("notice")>;

/// The actor that has the watchers. A notice that comes while this actor is being restarted is lost, as its
/// watchers are.
using notice_sink_actor = caf::typed_actor<caf::reacts_to<notice_atom, notice_ptr>>;

} // namespace holdfast::msg
