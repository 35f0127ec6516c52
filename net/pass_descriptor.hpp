// How a process hands an open file to another one, over a Unix socket (SCM_RIGHTS, unix(7)). Any thread.
#pragma once

#include "util/unique_fd.hpp"

#include <sys/socket.h>
#include <sys/uio.h>

#include <array>
#include <cstddef>
#include <cstring>
#include <span>

namespace holdfast::net {

/// Sends `text` and with it a descriptor, of which the receiver gets one of its own. Answers as sendmsg(2).
inline ssize_t send_descriptor(int socket, std::span<const std::byte> text, int descriptor, int flags) {
  iovec part{const_cast<std::byte*>(text.data()), text.size()};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> space{};
  msghdr message{};
  message.msg_iov = &part;
  message.msg_iovlen = 1;
  message.msg_control = space.data();
  message.msg_controllen = space.size();
  auto* head = CMSG_FIRSTHDR(&message);
  head->cmsg_level = SOL_SOCKET;
  head->cmsg_type = SCM_RIGHTS;
  head->cmsg_len = CMSG_LEN(sizeof(int));
  std::memcpy(CMSG_DATA(head), &descriptor, sizeof descriptor);
  return ::sendmsg(socket, &message, flags);
}

struct received_descriptor {
  ssize_t size = 0;     ///< as recvmsg(2) answers, with errno
  unique_fd descriptor; ///< not valid: none came
};

/// Reads one message into `text`.
inline received_descriptor receive_descriptor(int socket, std::span<std::byte> text, int flags) {
  iovec part{text.data(), text.size()};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> space{};
  msghdr message{};
  message.msg_iov = &part;
  message.msg_iovlen = 1;
  message.msg_control = space.data();
  message.msg_controllen = space.size();
  received_descriptor out;
  out.size = ::recvmsg(socket, &message, flags | MSG_CMSG_CLOEXEC);
  const auto* head = out.size > 0 ? CMSG_FIRSTHDR(&message) : nullptr;
  if (head == nullptr || head->cmsg_type != SCM_RIGHTS)
    return out;
  int descriptor = -1;
  std::memcpy(&descriptor, CMSG_DATA(head), sizeof descriptor);
  out.descriptor = unique_fd(descriptor);
  return out;
}

} // namespace holdfast::net
