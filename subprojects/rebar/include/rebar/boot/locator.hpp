// Decides what a path on the boot port stands for. Machines can choose parts of their own paths, so these come last
// and cannot replace a file that others boot from. Pure; one thread.
#pragma once

#include "rebar/boot/images.hpp"
#include "rebar/boot/path_index.hpp"

#include <atomic>
#include <chrono>
#include <variant>

namespace holdfast::api {

/// The path cannot be served until this ISO is unpacked.
struct pending_iso {
  std::string name;
};
/// std::monostate: there is no such file.
using boot_location = std::variant<std::monostate, msg::file_record, boot_template, pending_iso>;

/// An uploaded file or ISO. Any thread.
[[nodiscard]] std::optional<msg::file_record> find_replicated(const msg::object_view& view,
                                                              std::string_view path);

[[noreturn]] void refuse_boot_request(unsigned status, std::string message);

struct boot_client {
  std::string peer; ///< its IP address, or that of a load balancer
  msg::log_time now;
};

class boot_locator {
public:
  /// Once `stopped` is set, which outlives this, long calls throw api_error 503.
  explicit boot_locator(const std::atomic<bool>& stopped) : stopped_(&stopped) {}

  /// Throws api_error: 409 if the path is ambiguous, and 404 if it would be in an ISO that is not usable.
  [[nodiscard]] boot_location locate(const msg::view_ptr& view, const std::string& path,
                                     const boot_client& client);
  /// An empty file if `path` is a directory of an unpacked ISO.
  [[nodiscard]] boot_location locate_directory(const msg::view_ptr& view, const std::string& path);
  /// The iPXE script for the client with these addresses. Throws api_error 409.
  [[nodiscard]] boot_location script_for(const msg::view_ptr& view, const std::string& mac,
                                         const std::string& ip, const boot_client& client);
  /// Prepares for later calls, for about `span` of CPU time. True if nothing is left to do.
  bool prepare(const msg::view_ptr& view, std::chrono::milliseconds span);
  [[nodiscard]] path_failures take_failures() { return paths_.take_failures(); }

private:
  /// What a client has told the entry script about itself. Its lease may not be stored yet, or be another server's.
  struct reported_host {
    std::string mac;
    msg::log_time at;
    std::uint64_t index = 0; ///< of the log at that time
  };

  void advance(const msg::view_ptr& view);
  [[nodiscard]] std::optional<boot_template> machine_template(const std::string& path,
                                                              const boot_client& client);
  /// The hardware address of the host that uses `ip` now; empty if it is not known.
  [[nodiscard]] std::string host_at(std::string_view ip, const boot_client& client) const;
  [[nodiscard]] boot_location when_unpacked(boot_template file) const;
  /// Sets `defect` if an ISO that could have the file is not usable.
  [[nodiscard]] boot_location in_images(const std::string& path, std::string& defect) const;

  const std::atomic<bool>* stopped_;
  msg::view_ptr view_;
  path_index paths_;
  std::map<std::pair<std::string, std::string>, reported_host> reported_; ///< by peer and reported IP address
  std::multimap<std::string, boot_image, std::less<>> images_;            ///< by root
  std::map<std::string, needed_file> outside_roots_; ///< kernels and initrds such as ../wimboot, by path
};

} // namespace holdfast::api
