// Reads the log for readers of objects that go on where they were. Any account may cause that, and the log's writer syncs nothing
// while it reads: so one reader at a time is served, in small pieces. Event loop only.
#pragma once

#include "actors/api/events/missed_keys.hpp"
#include "actors/api/http/request_context.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <functional>
#include <utility>

namespace holdfast::api {

class log_reading {
public:
  /// Synced entries from an index on, about so many bytes; null when the log does not answer.
  using entry_source =
      std::function<boost::asio::awaitable<msg::log_piece_ptr>(std::uint64_t from, std::uint64_t bytes)>;

  explicit log_reading(entry_source entries) : entries_(std::move(entries)) {}

  /// Fills `into`. False: the reader has to begin anew, also when it was not its turn within 5 s.
  boost::asio::awaitable<bool> find_missed(request_context& ctx, missed_keys& into);

private:
  entry_source entries_;
  bool busy_ = false;
};

} // namespace holdfast::api
