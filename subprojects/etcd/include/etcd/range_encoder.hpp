// Writes the response to Range or RangeStream in pieces, so that it is never in memory as a whole. A large response keeps
// only the positions of its keys, so that a slow reader holds nothing that the store has released.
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
    std::size_t kept_bytes = SIZE_MAX; ///< the versions are kept if they take no more
  };
  struct piece {
    std::string bytes;
    std::optional<std::size_t> next; ///< nothing: it is the last
  };

  /// Throws status if the result is too large for one gRPC message.
  range_encoder(range_result result, pb::ResponseHeader header, options wanted);

  /// `first` is 0, or the `next` of the previous piece. `keys` is the keyspace of the result or a later one. Throws status if
  /// that no longer has a version that the piece needs. Any thread.
  [[nodiscard]] piece piece_at(std::size_t first, const keyspace& keys) const;
  /// Of this object and the versions that it keeps.
  [[nodiscard]] std::size_t memory() const { return kept_bytes_ + positions_.capacity() * sizeof(position); }

private:
  using versions = std::span<const key_version>;
  [[nodiscard]] key_version version_in(const keyspace& keys, std::size_t at) const;
  [[nodiscard]] std::string protobuf_piece(versions some, bool first, bool last, std::size_t size) const;
  [[nodiscard]] std::string json_piece(versions some, bool first, bool last) const;

  range_result result_;             ///< `found` is empty if the versions are not kept
  std::vector<position> positions_; ///< otherwise this is
  pb::ResponseHeader header_;
  options options_;
  std::size_t bytes_ = 0; ///< of the keys and values, as protobuf
  std::size_t kept_bytes_ = 0;
};

} // namespace holdfast::etcd
