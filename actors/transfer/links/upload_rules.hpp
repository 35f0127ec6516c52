// When enough members hold something, and how far a client may be ahead of them. Pure.
// Requirements: PRE-06, STA-09.
#pragma once

#include "messages/files.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace holdfast::transfer {

/// True when a majority of the voters is among the holders. Never while the voters are changing. A node that is alone is
/// a majority.
[[nodiscard]] bool is_majority(const std::vector<std::string>& holders, const msg::files_setup& setup);

/// For inspections: the raft ID of another voter that is not among `holders`, if possible a connected one. Empty: none.
[[nodiscard]] std::string awaited_voter(const std::vector<std::string>& holders, const msg::files_setup& setup);

/// The member that receives an upload is ahead of the copy that completes the majority by no more than that copy took in
/// a quarter of a second and six round trips, 192 KiB at least and 64 MiB at most. So the wait after the last byte is short,
/// and a distant copy can still double its rate with each round trip.
/// Copies that are half as fast as that one or faster stay within 64 MiB too: an upload can go on at any of them.
class upload_window {
public:
  using instant = std::chrono::steady_clock::time_point;
  static constexpr std::uint64_t least = std::uint64_t{192} << 10;
  static constexpr std::uint64_t most = std::uint64_t{64} << 20;
  static constexpr std::chrono::seconds patience{30};
  static constexpr std::uint64_t no_limit = ~std::uint64_t{0};

  /// `self` holds everything that arrived.
  upload_window(std::string self, instant now);
  /// A member, or this one, has that much now.
  void took(const std::string& member, std::uint64_t bytes, instant now);
  /// The client may be read as long as no more than that has arrived. `no_limit`: this member is a majority by itself.
  [[nodiscard]] std::uint64_t
  may_reach(const msg::files_setup& setup, instant now,
            const std::map<std::string, std::chrono::microseconds>& round_trips = {}) const;
  /// Bytes of the copy that completes the majority; 0: none that is known does.
  [[nodiscard]] std::uint64_t majority_has(const msg::files_setup& setup) const;
  /// Raft ids of the members that copied some of it within the last 2 s.
  [[nodiscard]] std::vector<std::string> furthest_first(instant now) const;
  /// How many members have all that arrived, or still copy and lack no more than twice the most. This one counts too.
  [[nodiscard]] std::size_t holders(std::uint64_t arrived, instant now) const;
  /// True when nothing moved within `patience`, though the copy that completes the majority lacks some of what arrived.
  [[nodiscard]] bool is_hopeless(const msg::files_setup& setup, std::uint64_t arrived, instant now) const;

private:
  struct copy {
    std::string member;
    std::uint64_t bytes = 0;
    std::uint64_t before = 0;      ///< when the half second began
    std::uint64_t half_second = 0; ///< taken in the last whole one
    instant since;
  };
  /// The copy that completes the majority; null: this member is one by itself, or no such copy was heard of (then
  /// `enough` is false).
  [[nodiscard]] const copy* completing(const msg::files_setup& setup, bool& enough) const;

  std::string self_;
  std::vector<copy> copies_;
  instant moved_;
};

} // namespace holdfast::transfer
