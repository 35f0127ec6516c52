// Long polls (contract §3.7): a read of one object that waits until the object differs from what the reader
// has. The request holds no thread. It sleeps on a timer, and a change of that object, the client's leaving or its time
// limit ends the sleep.
#pragma once

#include "actors/api/http/request_context.hpp"
#include "objects/kinds.hpp"

namespace holdfast::api {

struct object_state {
  msg::view_ptr view;
  msg::object_ref object; ///< null: does not exist
  std::string key;        ///< as stored
  bool unchanged = false; ///< still what If-None-Match names: answer 304
};

/// Looks the object up at the consistency the request asks for. With If-None-Match and `Prefer: wait=` it
/// waits until the tag differs; an empty If-None-Match with a wait means "until it exists". May throw
/// api_error.
[[nodiscard]] boost::asio::awaitable<object_state> await_change(request_context& ctx, const kind& desc,
                                                                std::string asked);

} // namespace holdfast::api
