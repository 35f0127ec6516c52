// Gives out content that is on this disk, or in the log as a small body. Loop thread only.
//
// Content that was modified, or was not verified within a day, is hashed before its first byte is served. Holding back only the
// end would not protect ranges and resumed downloads.
#pragma once

#include "actors/transfer/blobs/blob_care.hpp"
#include "actors/transfer/transfer_part.hpp"

#include <memory>
#include <unordered_map>

namespace holdfast::transfer {

class sources : transfer_part {
public:
  sources(const transfer_tools& with, blob_care& care) : transfer_part(with), care_(care) {}

  /// 404: it is not whole here.
  boost::asio::awaitable<msg::source_result> open(msg::blob what);

private:
  struct open_blob;
  struct blob_check;
  class whole_source;

  boost::asio::awaitable<msg::file_piece> read(std::shared_ptr<open_blob> from, std::uint64_t at,
                                               std::size_t most);
  boost::asio::awaitable<msg::file_refusal> verdict(std::shared_ptr<open_blob> on);
  void begin_check(open_blob& of);

  blob_care& care_;
  std::unordered_map<msg::blob_id, std::weak_ptr<blob_check>> checks_; ///< under way
};

} // namespace holdfast::transfer
