// What the guard asks of the kernel again and again, on a thread of its own: that the address stays, and
// whether link and address are as the guard believes.
//
// Changes of addresses and questions about links need a lock that the whole kernel shares (rtnl). A process
// that resets a card or removes many links holds that lock for seconds. Meanwhile the guard's own thread must
// answer the daemon and keep deadlines, so this thread does the waiting. All calls on the guard's thread;
// none but stop_renewing() waits.
#pragma once

#include "actors/vip/guard/netlink.hpp"
#include "util/unique_fd.hpp"

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace holdfast::vip {

class kernel_watch {
public:
  struct subject {
    std::string interface;
    vip_address address;
    /// Only the script knows where it puts the address, so the link needs no address in the same network.
    bool by_script = false;
    bool operator==(const subject&) const = default;
  };
  /// As of some moment ago: changes since then are not in it.
  struct sight {
    std::optional<link_info> link; ///< nothing: the kernel gave no answer
    std::optional<bool> stands;    ///< the address, on any link
    std::vector<mac_address> macs; ///< of all links of this server
    int renewal_error = 0;         ///< errno of a renewal that was refused
  };

  /// Throws std::system_error when the kernel gives no socket.
  kernel_watch();
  /// Waits for what is under way.
  ~kernel_watch();
  kernel_watch(const kernel_watch&) = delete;
  kernel_watch& operator=(const kernel_watch&) = delete;

  /// Looks at these from now on, at once and every two seconds; or at nothing.
  void look_at(std::optional<subject> what);
  /// Looks once more soon, however often this is called: a container host changes links all the time.
  void look_soon();
  /// Sets the lifetime of the address anew.
  void renew(int index, const vip_address& address, std::uint32_t lifetime_s);
  /// Call before the address is taken off: a renewal would put it back. Waits for a renewal that is under
  /// way; none follows before renew().
  void stop_renewing();

  /// Readable when there is something to take.
  [[nodiscard]] int fd() const { return news_.get(); }
  [[nodiscard]] sight take();

private:
  struct renewal {
    int index = 0;
    vip_address address;
    std::uint32_t lifetime_s = 0;
  };
  void run();
  void perform(std::unique_lock<std::mutex>& lock, const renewal& what);
  void look(std::unique_lock<std::mutex>& lock, const subject& what);
  void tell();

  net::unique_fd news_; ///< eventfd
  std::mutex mutex_;
  std::condition_variable wake_;
  std::condition_variable idle_;
  std::optional<subject> subject_;
  std::chrono::steady_clock::time_point look_due_;
  std::chrono::steady_clock::time_point looked_at_;
  std::optional<renewal> renewal_;
  bool renewing_ = false;
  bool ending_ = false;
  sight seen_;
  netlink kernel_; ///< the thread's alone
  std::thread thread_;
};

} // namespace holdfast::vip
