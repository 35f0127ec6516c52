// Writes the response to Range or RangeStream in pieces, so that it is never in memory as a whole.
#pragma once

#include "etcd/codec.hpp"
#include "etcd/kv.hpp"

namespace holdfast::etcd {

class range_encoder {
public:
  struct options {
    encoding how = encoding::grpc;
    bool streamed = false; ///< each piece is a message of RangeStream
    bool keys_only = false;
  };
  struct piece {
    std::string bytes;
    std::optional<std::size_t> next; ///< nothing: it is the last
  };

  /// Throws status if the result is too large for one gRPC message.
  range_encoder(range_result result, pb::ResponseHeader header, options wanted);

  /// `first` is 0, or the `next` of the previous piece. Any thread.
  [[nodiscard]] piece piece_at(std::size_t first) const;
  /// Of the keys and values, as protobuf.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  /// Of this object, without the records that it shares with the store.
  [[nodiscard]] std::size_t memory() const { return result_.found.capacity() * sizeof(key_version); }

private:
  [[nodiscard]] std::string protobuf_piece(std::size_t first, std::size_t end, std::size_t size) const;
  [[nodiscard]] std::string json_piece(std::size_t first, std::size_t end) const;

  range_result result_;
  pb::ResponseHeader header_;
  options options_;
  std::size_t bytes_ = 0;
};

} // namespace holdfast::etcd
