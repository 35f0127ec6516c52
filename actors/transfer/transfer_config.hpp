// What the daemon gives the room of files to work with.
#pragma once

#include "actors/runtime/asker.hpp"
#include "actors/runtime/bulk_pace.hpp"
#include "actors/runtime/shared/apply_gate.hpp"
#include "actors/transfer/file_worker.hpp"
#include "messages/files.hpp"
#include "messages/notice.hpp"
#include "util/file_systems.hpp"

#include <boost/asio/any_io_executor.hpp>

#include <cstdint>
#include <memory>
#include <string>

namespace holdfast::transfer {

struct transfer_config {
  boost::asio::any_io_executor executor;
  runtime::asker* ask = nullptr;    ///< outlives the loop
  msg::replay_actor replay;         ///< relays, as the next three
  msg::files_judge_actor consensus; ///< hears of files_fitness
  msg::files_links_actor links;
  msg::notice_sink_actor watchers;
  std::string file_root;         ///< holds files/, isos/ and .holdfast/
  std::string plugin_root;       ///< copies of plugin providers
  std::uint64_t files_limit = 0; ///< bytes of distinct content; 0: none
  msg::apply_gate_ptr gate;      ///< of the process; null: no standby is to hold anything
  std::shared_ptr<runtime::bulk_pace> pace;
  std::shared_ptr<file_worker> worker; ///< one for all lives of the actor
  /// Held as long as work is under way: the end of the loop waits for its release.
  std::shared_ptr<void> life;
  /// See disk_room::log_reserve. Any thread; may be empty.
  std::function<std::uint64_t(util::volume files, std::uint64_t free_bytes)> log_reserve{};
};

} // namespace holdfast::transfer
