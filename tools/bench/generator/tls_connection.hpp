// One TLS connection of the load generator. It believes any certificate: the servers are the bench's own.
#pragma once

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <system_error>

namespace holdfast::bench {

/// Owns a file descriptor. Throws std::system_error when the call that should have made it failed.
class descriptor {
public:
  explicit descriptor(int number) : number_(number) {
    if (number < 0)
      throw std::system_error(errno, std::generic_category(), "no file descriptor");
  }
  descriptor(const descriptor&) = delete;
  descriptor& operator=(const descriptor&) = delete;
  ~descriptor() { close(number_); }

  [[nodiscard]] int get() const { return number_; }

private:
  int number_;
};

/// Every failure throws, also the end of the connection. For one thread.
class tls_connection {
public:
  /// Blocks until the handshake is made. `greets`: the server sends a line in plain text before it, as NATS does.
  tls_connection(SSL_CTX* context, const std::string& ipv4, std::uint16_t port, bool greets)
      : socket_(socket(AF_INET, SOCK_STREAM, 0)), tls_(SSL_new(context), SSL_free) {
    const int on = 1;
    const timeval patience{10, 0};
    setsockopt(fd(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    setsockopt(fd(), SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    const sockaddr_in place{AF_INET, htons(port), {inet_addr(ipv4.c_str())}, {}};
    if (connect(fd(), reinterpret_cast<const sockaddr*>(&place), sizeof place) != 0)
      throw std::system_error(errno, std::generic_category(), "cannot connect to " + ipv4);
    for (char letter = 0; greets && letter != '\n';)
      if (read(fd(), &letter, 1) != 1)
        throw std::runtime_error("no greeting from " + ipv4);
    if (!tls_ || SSL_set_fd(tls_.get(), fd()) != 1 || SSL_connect(tls_.get()) != 1)
      throw std::runtime_error("no TLS handshake with " + ipv4 + " within 10 s");
    fcntl(fd(), F_SETFL, O_NONBLOCK);
  }

  [[nodiscard]] int fd() const { return socket_.get(); }

  /// Sends and empties `out`. Requests are small and each waits for its answer, so the socket has room.
  void send(std::string& out) {
    if (!out.empty() && SSL_write(tls_.get(), out.data(), static_cast<int>(out.size())) <= 0)
      throw std::runtime_error("the server takes no more");
    out.clear();
  }

  /// Appends what one read of the socket brings.
  void receive(std::string& in) {
    std::array<char, 16384> record;
    do {
      const int size = SSL_read(tls_.get(), record.data(), record.size());
      if (size <= 0 && SSL_get_error(tls_.get(), size) == SSL_ERROR_WANT_READ)
        return;
      if (size <= 0)
        throw std::runtime_error("the server ended a connection");
      in.append(record.data(), static_cast<std::size_t>(size));
    } while (SSL_has_pending(tls_.get()) == 1);
  }

private:
  descriptor socket_;
  std::unique_ptr<SSL, decltype(&SSL_free)> tls_;
};

} // namespace holdfast::bench
