// Turns an archive that is here into files that a majority holds. Every member unpacks its own copy, so that what is in the
// archive does not travel once more. Loop thread only.
#pragma once

#include "actors/transfer/links/transfer_links.hpp"

#include <chrono>
#include <map>
#include <vector>

namespace holdfast::transfer {

class unpacker : transfer_part {
public:
  unpacker(const transfer_tools& with, transfer_links& links) : transfer_part(with), links_(links) {}

  /// One archive at a time; others wait.
  boost::asio::awaitable<msg::unpacked> unpack(msg::unpack_wish_ptr wish);
  /// `unpack` of a member: the same here, without an answer. What came out is told when the member asks for it.
  void take(const frames::unpack& order);

private:
  /// Frees the space and inodes that a refused archive took.
  boost::asio::awaitable<void> withdraw(std::map<msg::blob_id, std::uint64_t> added);
  using instant = std::chrono::steady_clock::time_point;

  boost::asio::awaitable<msg::unpacked> take_apart(msg::blob archive, instant until);
  boost::asio::awaitable<void> follow(msg::blob archive);
  boost::asio::awaitable<bool> arrives(msg::blob archive);
  boost::asio::awaitable<void> note_held(const std::vector<msg::unpacked_file>& files);
  boost::asio::awaitable<void> rest(std::chrono::milliseconds span) const;

  transfer_links& links_;
  bool busy_ = false;
  std::map<msg::blob_id, instant> followed_; ///< archives that members ordered lately, and when
  std::size_t following_ = 0;                ///< of these, not unpacked yet
};

} // namespace holdfast::transfer
