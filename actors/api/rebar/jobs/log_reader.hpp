// Gives out a long log piece by piece, so that no more than 256 KiB of its parts are in memory. Event loop only.
#pragma once

#include "actors/serving/file_client.hpp"
#include "rebar/jobs/log_parts.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <string>
#include <vector>

namespace holdfast::api {

class log_reader {
public:
  /// `heading`, the parts, `rest`. `files` outlives the reader.
  log_reader(file_client& files, std::string job, std::string heading, std::vector<log_extent> parts,
             std::string rest);

  /// Of what is not skipped. Call both before next().
  [[nodiscard]] std::uint64_t size() const;
  void skip(std::uint64_t bytes);
  /// The next bytes; empty: the end, or a part that cannot be read: then less than size() came. The first call throws
  /// api_error for such a part, since the client can still be told.
  boost::asio::awaitable<std::string> next();

private:
  boost::asio::awaitable<std::string> next_of_parts();

  file_client& files_;
  std::string job_;
  std::string heading_;
  std::vector<log_extent> parts_;
  std::string rest_;
  msg::source_ptr open_; ///< of parts_[part_]
  std::size_t part_ = 0;
  std::uint64_t at_ = 0; ///< within that part
  bool started_ = false;
};

} // namespace holdfast::api
