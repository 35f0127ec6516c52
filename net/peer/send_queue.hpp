// The bytes that wait for a link's socket, in their order. Small frames are copied together, so that they leave in one write; large
// bodies are held as they are. Pure; one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace holdfast::net {

class send_queue {
public:
  using part = std::shared_ptr<const std::string>;

  void add(std::uint8_t type, std::uint8_t flags, std::string_view body);
  /// One frame, whose body is these parts; none may be empty.
  void add(std::uint8_t type, std::span<const part> body);

  /// What is to be written next; empty: nothing. It stays valid until sent(), whatever is added.
  [[nodiscard]] std::string_view next();
  /// So many bytes of next() have left.
  void sent(std::size_t bytes);
  /// Bytes.
  [[nodiscard]] std::size_t size() const { return size_; }

private:
  // They leave in this order.
  std::string writing_;
  std::deque<part> parts_;
  std::string gathered_;

  std::size_t written_ = 0; ///< of `writing_`; while that is empty, of the first part
  std::size_t size_ = 0;
};

[[nodiscard]] std::size_t size_of(std::span<const send_queue::part> body);

} // namespace holdfast::net
