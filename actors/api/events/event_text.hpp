// One event on the wire (contract §6): Time, Type, Action, Key, Principal, Object, Original. Pure.
#pragma once

#include "store/object_view.hpp"
#include "store/transaction.hpp"
#include "util/result.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace holdfast::api {

struct event {
  msg::log_time time;
  std::string type;
  std::string action;
  std::string key;
  std::string principal;
  std::string object = "null";   ///< JSON text
  std::string original = "null"; ///< JSON text
};

/// The event's JSON; stored texts are spliced, not decoded.
[[nodiscard]] std::string to_json(const event& e);

/// create, update or delete, as the contract names them.
[[nodiscard]] std::string_view action_word(msg::change::action what);
/// The event of one applied change; `blank`: without the `Secret` of the object.
[[nodiscard]] std::string to_json(const msg::change& change, bool blank = false);

/// True for types that only the server sends: every kind of object, and the server's own events. Clients had the type
/// `cluster` before the journal did, so only the journal's actions are reserved there.
[[nodiscard]] bool is_server_event(std::string_view type, std::string_view action);

/// The event in the body of POST events, at the time `now`. The caller sets the principal.
[[nodiscard]] msg::result<event> parse_event(std::string_view body, msg::log_time now);

} // namespace holdfast::api
