// How a stream begins: what the sink has against what the source has. Pure. Requirements: SYN-05, SYN-11.
#pragma once

#include "store/standby_records.hpp"
#include "store/stream_frame.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace holdfast::standby {

/// The source's log as far as the sink's last entry goes.
struct source_facts {
  std::string ha_id;
  msg::fence_record fence;
  std::uint64_t first = 0; ///< oldest entry that can be had
  std::uint64_t last = 0;
  /// Chain value at hello::last; nothing where this log no longer has that entry, or does not have it yet.
  std::optional<std::uint32_t> chain;
};

struct stream_start {
  enum class kind : std::uint8_t {
    go_on,  ///< entries after hello::last
    base,   ///< a base, then the entries after it
    fork,   ///< the sink holds entries of another line: it gives them up itself, then comes again
    fenced, ///< the sink has seen a higher epoch: this node is no source any more
    refuse, ///< `why` says it; both HaIDs are named
  };
  kind what = kind::refuse;
  std::string why;
};
[[nodiscard]] stream_start plan_stream(const msg::stream::hello& from, const source_facts& here);

} // namespace holdfast::standby
