#include "tools/runner/service_check.hpp"

#include <fmt/format.h>
#include <netdb.h>
#include <sys/socket.h>

#include <array>

namespace holdfast::cli {

namespace {

constexpr std::chrono::seconds check_limit{2};

std::string probe_socket(const socket_check& check) {
  const auto place = net::to_string(check.address);
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (::getaddrinfo(check.address.address.c_str(), std::to_string(check.address.port).c_str(), &hints,
                    &found) != 0)
    return place + " is not an address";
  const std::shared_ptr<addrinfo> address(found, ::freeaddrinfo);
  const net::unique_fd connection(::socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const timeval limit{check_limit.count(), 0};
  for (const int option : {SO_SNDTIMEO, SO_RCVTIMEO})
    ::setsockopt(connection.get(), SOL_SOCKET, option, &limit, sizeof limit);
  if (::connect(connection.get(), address->ai_addr, address->ai_addrlen) != 0)
    return fmt::format("{}: {}", place,
                       std::generic_category().message(errno == EINPROGRESS ? ETIMEDOUT : errno));
  if (check.path.empty())
    return {};
  const auto head =
      fmt::format("GET {} HTTP/1.1\r\nHost: {}\r\nConnection: close\r\n\r\n", check.path, place);
  std::string start = "HTTP/1.1 NNN";
  if (::send(connection.get(), head.data(), head.size(), MSG_NOSIGNAL) < 0 ||
      ::recv(connection.get(), start.data(), start.size(), MSG_WAITALL) != std::ssize(start) ||
      !start.starts_with("HTTP/"))
    return place + " sent no HTTP response";
  std::array<char, 4096> rest{};
  ::recv(connection.get(), rest.data(), rest.size(), MSG_DONTWAIT); // unread data would reset the connection
  const auto status = start.substr(start.size() - 3);
  return status.starts_with('2') || status.starts_with('3')
             ? ""
             : fmt::format("{}{} returned status {}", place, check.path, status);
}

std::string check_once(const service_context& service, pid_t fence) {
  try {
    if (service.definition.check_socket)
      return probe_socket(*service.definition.check_socket);
    auto command = service.command(service.definition.check_command, service.config_link());
    command.joins = fence; // so that it sees the program, and PID files mean the same
    const auto outcome = run_helper(std::move(command), check_limit);
    return outcome.substr(0, outcome.find(": ")); // its output may quote a sealed file
  } catch (const std::exception& error) {
    return error.what();
  }
}

} // namespace

service_check::service_check(const service_context& service, pid_t fence) {
  if (!service.definition.check_socket && service.definition.check_command.empty())
    return;
  thread_ =
      periodic_thread([this, &service, fence, counts_from = boot_now() + service.definition.start_timeout] {
        const auto began = boot_now();
        auto next = results_.get();
        next.error = check_once(service, fence);
        if (next.error.empty())
          next = {began, 0, ""};
        const bool starting = next.passed_at.count() == 0 && began < counts_from;
        next.failures += next.error.empty() || starting ? 0 : 1;
        results_.set(next);
        return std::chrono::milliseconds(starting ? 200 : 1000);
      });
}

check_results service_check::results() const {
  return thread_.joinable() ? results_.get() : check_results{boot_now(), 0, ""};
}

} // namespace holdfast::cli
