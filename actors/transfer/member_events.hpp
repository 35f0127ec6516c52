// The events files.full and files.complete. Watchers are at the active member, so each member tells them of itself and of the others
// that it hears. Any thread.
#pragma once

#include "messages/files.hpp"
#include "messages/notice.hpp"

#include <string>

namespace holdfast::transfer {

/// An event of the type `files`; `object` is JSON. `watchers` may be null.
void tell_watchers(const msg::notice_sink_actor& watchers, const char* action, const std::string& key,
                   std::string object);
/// `member` is a ConsensusID.
void tell_full(const msg::notice_sink_actor& watchers, const std::string& member,
               const msg::files_state& now);
void tell_complete(const msg::notice_sink_actor& watchers, const std::string& member,
                   const msg::files_state& now);

} // namespace holdfast::transfer
