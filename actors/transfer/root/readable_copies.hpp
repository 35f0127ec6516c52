// Serves content from a failed file root that can still be read, such as one that was remounted read-only. It is the last resort
// when no other member can serve. Content is hashed before it is served, and nothing is written. Loop thread only.
#pragma once

#include "actors/transfer/transfer_config.hpp"

#include <boost/asio/awaitable.hpp>

#include <memory>

namespace holdfast::transfer {

class readable_copies {
public:
  readable_copies();

  /// `from` is null if the content cannot be read or has another digest. The source keeps only its own file open.
  boost::asio::awaitable<msg::source_result> open(const transfer_config& config, msg::blob_id id);

private:
  struct verified_files;
  std::shared_ptr<verified_files> verified_;
};

} // namespace holdfast::transfer
