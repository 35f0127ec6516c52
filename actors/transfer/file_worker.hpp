// Threads for all that files cost the disk and the processor: reading, writing, hashing. The event loop does none of it.
// Two threads do bulk work; one is kept for what somebody waits for, so that a look-up never stands behind a copy. Two
// more wait for the disk behind copies and at their end, so that the next bytes are written and hashed meanwhile.
// One opens and probes the file root, so that a probe never waits behind other work.
#pragma once

#include "actors/runtime/inspection/waits.hpp"
#include "actors/runtime/tasks.hpp"
#include "actors/transfer/root/mount_record.hpp"

#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <exception>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <type_traits>
#include <utility>

namespace holdfast::transfer {

enum class work_lane : std::uint8_t { urgent, bulk, syncing, probe };

struct root_state;

/// Any thread. Destroying it waits for the work under way; work that has not begun is dropped, and whoever waits for it
/// is destroyed with the loop.
class file_worker {
public:
  file_worker() = default;
  ~file_worker();
  file_worker(const file_worker&) = delete;
  file_worker& operator=(const file_worker&) = delete;

  /// Runs `work` on a thread of that lane and comes back to the caller's executor with what it returned, which must not
  /// be void. Throws what it throws. Work of one lane begins in the order of the calls; but for urgent work it may overlap.
  template <class Work>
  boost::asio::awaitable<std::invoke_result_t<Work&>> run(work_lane lane, Work work) {
    runtime::note_wait("the disk of the file root", true);
    return runtime::offload(pool(lane).get_executor(), std::move(work));
  }

  /// The same for work that nobody waits for. It must not throw.
  void begin(work_lane lane, std::function<void()> work) { boost::asio::post(pool(lane), std::move(work)); }

  /// Later work runs on new threads, because a hung disk holds the present ones. They finish their work if it responds again.
  void replace_threads();

  /// Held by the life of the room that uses the disk; the next life waits until it is released. Loop thread only.
  std::weak_ptr<void> user;
  std::shared_ptr<root_state> root; ///< null until file_service needs it
  /// Of the plugin root and the two folders of the tree, which may be on disks of their own. One update of the tree uses them
  /// at a time.
  mount_record plugin_mounts;
  mount_record files_mounts;
  mount_record isos_mounts;

private:
  struct lanes {
    boost::asio::thread_pool urgent{1};
    boost::asio::thread_pool bulk{2};
    boost::asio::thread_pool syncing{2}; ///< a sync of the log waits behind what these have given the disk
    boost::asio::thread_pool probe{1};
  };

  [[nodiscard]] boost::asio::thread_pool& pool(work_lane lane);

  std::mutex mutex_;
  std::list<lanes> lanes_ = std::list<lanes>(1); ///< the last are in use
};

} // namespace holdfast::transfer
