// Reads stored content for downloads. While several clients fetch the same content, as when a rack boots, they
// share chunks in memory, which the kernel sends without a copy. Event loop only.
#pragma once

#include "messages/files.hpp"
#include "net/http/http_exchange.hpp"

#include <map>

namespace holdfast::api {

class content_cache {
public:
  /// One range of one blob. The cache outlives it.
  class download {
  public:
    download(content_cache& cache, msg::blob content, msg::source_ptr source, std::uint64_t from,
             std::uint64_t length, bool encrypted);
    ~download();
    download(const download&) = delete;
    download& operator=(const download&) = delete;

    /// Throws api_error 503 if the content cannot be read. Must not be called after the end.
    boost::asio::awaitable<net::body_part> next();

  private:
    content_cache& cache_;
    msg::blob content_;
    msg::source_ptr source_;
    std::uint64_t at_;
    std::uint64_t end_;
    bool shares_chunks_; ///< a short range is not worth reading a whole chunk, and TLS needs a copy
  };

private:
  struct chunk;
  using chunk_key = std::pair<msg::blob_id, std::uint64_t>; ///< with the chunk's offset

  /// Null if there is no room for it, or another download failed to read it.
  boost::asio::awaitable<std::shared_ptr<chunk>> chunk_at(msg::blob content, msg::source& source,
                                                          std::uint64_t offset);
  bool make_room();

  std::map<msg::blob_id, std::size_t> readers_;
  std::map<chunk_key, std::shared_ptr<chunk>> chunks_;
  std::size_t downloads_ = 0;
  std::uint64_t uses_ = 0;
};

} // namespace holdfast::api
