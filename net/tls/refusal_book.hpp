// Whose certificates were refused on the links between members and on the members' calls. Each refusal is counted.
// Kept by name are those that only somebody with a key of this cluster can cause, for a stranger can cause as many
// others as he likes. Bounded. Any thread.
// Requirements: REM-07, TLS-11.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace holdfast::net {

enum class refusal : std::uint8_t {
  unknown_root, ///< signed by no root of this cluster: a stranger, or a member that was away for long
  dates,        ///< it was not renewed, or one of the two clocks is wrong
  wrong_key,    ///< signed by this cluster in the name of a member that has another key
  old_root,     ///< signed by a root that a removed member may know, for an id that is not known here
  own_unknown,  ///< the other way round: somebody does not know the root that signed this node's certificate
};
inline constexpr std::size_t refusal_kinds = 5;
/// As the metrics name it.
[[nodiscard]] std::string_view to_string(refusal why);

/// Somebody showed a certificate that he made with a key of this cluster.
struct misuse {
  refusal why = refusal::wrong_key;
  std::string node_id;    ///< the raft id that the certificate names; whoever made it chose it
  std::uint64_t root = 0; ///< number of the root that signed it
  std::string reason;     ///< for people
};

class refusal_book {
public:
  void count(refusal why) { ++counts_.at(static_cast<std::size_t>(why)); }
  /// Counts it, too.
  void note(misuse seen);
  /// Since the process began.
  [[nodiscard]] std::uint64_t count_of(refusal why) const {
    return counts_.at(static_cast<std::size_t>(why));
  }
  /// Those noted since the last call: one for each name of a member, and one for each old root.
  [[nodiscard]] std::vector<misuse> take();

private:
  static constexpr std::size_t most_noted =
      16; ///< between two calls of take(); further ones are counted alone
  std::array<std::atomic<std::uint64_t>, refusal_kinds> counts_{};
  std::mutex mutex_; ///< of noted_
  std::vector<misuse> noted_;
};

} // namespace holdfast::net
