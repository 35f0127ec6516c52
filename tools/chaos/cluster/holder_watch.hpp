// Looks every 5 ms which members carry the virtual address. It is a process of its own, so that nothing that
// holds up the runner's thread can blind it, least of all a fault. Root.
#pragma once

#include "tools/chaos/checks/holders.hpp"
#include "util/unique_fd.hpp"

#include <memory>
#include <string>
#include <vector>

#include <sys/types.h>

namespace holdfast::chaos {

struct watch_page;

class holder_watch {
public:
  /// Forks: before this process has threads. A member that has any of the addresses is a holder. Throws std::runtime_error.
  explicit holder_watch(const std::string& address, std::vector<std::string> extra = {});
  ~holder_watch();
  holder_watch(const holder_watch&) = delete;
  holder_watch& operator=(const holder_watch&) = delete;

  /// From now on it looks into this member's network namespace, too. Throws std::runtime_error.
  void add(unsigned number, int space) const;

  /// All so far; times as those of now_ns().
  [[nodiscard]] std::vector<holder_sample> samples() const;

private:
  struct unmap {
    void operator()(watch_page* page) const;
  };
  std::unique_ptr<watch_page, unmap> page_; ///< shared with the process
  net::unique_fd to_;
  pid_t pid_ = -1;
};

} // namespace holdfast::chaos
