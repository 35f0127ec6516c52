#include "bare_server.hpp"

#include "tls_connection.hpp"

#include <openssl/err.h>
#include <sys/epoll.h>

#include <cstdlib>
#include <map>
#include <span>
#include <string_view>

namespace holdfast::bench {
namespace {

constexpr std::string_view response = "HTTP/1.1 200 OK\r\nContent-Length: 64\r\n\r\n"
                                      "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

void check(bool succeeded, const char* call) {
  if (!succeeded)
    throw std::system_error(errno, std::generic_category(), call);
}

/// The size of the first request with its body, or npos while its head is incomplete.
std::size_t request_size(const std::string& in) {
  constexpr std::string_view head_end = "\r\n\r\n";
  constexpr std::string_view length_field = "\r\nContent-Length:";
  const auto head = in.find(head_end);
  if (head == std::string::npos)
    return head;
  const auto field = std::string_view(in).substr(0, head).find(length_field);
  const auto body =
      field == std::string::npos ? 0 : std::strtoul(&in[field + length_field.size()], nullptr, 10);
  return head + head_end.size() + body;
}

class client {
public:
  client(SSL_CTX* context, int fd) : socket_(fd), tls_(SSL_new(context), SSL_free) {
    if (!tls_ || SSL_set_fd(tls_.get(), fd) != 1)
      throw std::runtime_error("cannot create a TLS session");
    SSL_set_accept_state(tls_.get());
  }

  /// Reads the socket once and responds to each complete request. False when the connection is over.
  /// Clients wait for each response, so the socket always has space for it.
  bool serve(std::span<char> record) {
    do {
      const int size = SSL_read(tls_.get(), record.data(), static_cast<int>(record.size()));
      if (size <= 0)
        return SSL_get_error(tls_.get(), size) == SSL_ERROR_WANT_READ;
      in_.append(record.data(), static_cast<std::size_t>(size));
      for (auto end = request_size(in_); end <= in_.size(); end = request_size(in_)) {
        in_.erase(0, end);
        if (SSL_write(tls_.get(), response.data(), response.size()) <= 0)
          return false;
      }
    } while (SSL_has_pending(tls_.get()) == 1);
    return true;
  }

private:
  descriptor socket_;
  std::unique_ptr<SSL, decltype(&SSL_free)> tls_;
  std::string in_;
};

void watch(const descriptor& poll, int fd) {
  epoll_event wanted{.events = EPOLLIN, .data = {.fd = fd}};
  check(epoll_ctl(poll.get(), EPOLL_CTL_ADD, fd, &wanted) == 0, "epoll_ctl");
}

} // namespace

void serve_bare(const std::string& ipv4, std::uint16_t port, const std::string& certificate,
                const std::string& key) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_server_method()),
                                                                  SSL_CTX_free);
  if (!context || SSL_CTX_use_certificate_chain_file(context.get(), certificate.c_str()) != 1 ||
      SSL_CTX_use_PrivateKey_file(context.get(), key.c_str(), SSL_FILETYPE_PEM) != 1)
    throw std::runtime_error("cannot load " + certificate + " and " + key);
  SSL_CTX_set_read_ahead(context.get(), 1);

  const descriptor listener(socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0));
  const int on = 1;
  setsockopt(listener.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on); // accepted sockets inherit it
  const sockaddr_in place{AF_INET, htons(port), {inet_addr(ipv4.c_str())}, {}};
  check(bind(listener.get(), reinterpret_cast<const sockaddr*>(&place), sizeof place) == 0, "bind");
  check(listen(listener.get(), SOMAXCONN) == 0, "listen");
  const descriptor poll(epoll_create1(0));
  watch(poll, listener.get());

  std::map<int, client> clients;
  std::array<epoll_event, 64> events{};
  std::array<char, 16384> record{};
  for (;;) {
    const int count = epoll_wait(poll.get(), events.data(), events.size(), -1);
    check(count >= 0 || errno == EINTR, "epoll_wait");
    for (int at = 0; at < count; ++at) {
      const int fd = events[static_cast<std::size_t>(at)].data.fd;
      if (fd != listener.get()) {
        if (!clients.at(fd).serve(record)) {
          clients.erase(fd);
          ERR_clear_error(); // SSL_get_error would blame the next client for it
        }
      } else if (const int accepted = accept4(fd, nullptr, nullptr, SOCK_NONBLOCK); accepted >= 0) {
        clients.try_emplace(accepted, context.get(), accepted);
        watch(poll, accepted);
      }
    }
  }
}

} // namespace holdfast::bench
