// The events files.full, files.complete and files.bad. Watchers are at the active member, so each member tells them of itself and of the others
// that it hears. Any thread.
#pragma once

#include "actors/transfer/file_table.hpp"
#include "messages/files.hpp"
#include "messages/notice.hpp"

#include <string>

namespace holdfast::transfer {

// `member` is a ConsensusID; `watchers` may be null.
void tell_full(const msg::notice_sink_actor& watchers, const std::string& member,
               const msg::files_state& now);
void tell_complete(const msg::notice_sink_actor& watchers, const std::string& member,
                   const msg::files_state& now);
/// On the thread of `names`.
void tell_bad(const msg::notice_sink_actor& watchers, const std::string& member, const msg::blob_id& id,
              const file_table& names);

/// `placed` with the content, else `removed`. `path` is below the file root: "isos/a.iso".
void tell_tree_change(const msg::notice_sink_actor& watchers, const std::string& member,
                      const std::string& path, const std::optional<msg::blob>& content);

} // namespace holdfast::transfer
