// Checks who carried the virtual address when. Pure; times are nanoseconds of the run's steady clock.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

namespace holdfast::chaos {

struct holder_sample {
  std::int64_t at = 0;
  std::vector<unsigned> holders;
};

/// From this time on a majority of the members is well, or is not. There is also one when something got worse
/// although a majority stayed well: the cluster then gets its time to answer anew.
struct health_change {
  std::int64_t at = 0;
  bool majority = false;
};

/// A host that stood still as a whole, with the guard of the address.
struct frozen_host {
  unsigned member = 0;
  std::int64_t from = 0;
  std::int64_t until = std::numeric_limits<std::int64_t>::max();
};

struct holder_record {
  std::vector<holder_sample> samples;
  std::vector<health_change> health;
  std::vector<frozen_host> frozen;
};

/// A time in which the same members carried the address, from one sample up to another.
struct holder_spell {
  std::int64_t from = 0;
  std::int64_t until = 0;
  std::vector<unsigned> holders;
};
[[nodiscard]] std::vector<holder_spell> spells_of(const std::vector<holder_sample>& samples);

/// Checks that there are never two holders. An address that a frozen host left behind is the kernel's to take
/// off, and the kernel has its time for that. One line a violation, at most 20.
[[nodiscard]] std::vector<std::string> check_one_holder(const holder_record& of);

/// Each time in which no running member carried the address although a majority was well.
struct address_gap {
  std::int64_t at = 0;
  std::int64_t length = 0;
};
[[nodiscard]] std::vector<address_gap> address_gaps(const holder_record& of);
/// Checks that no gap is longer than `longest`. One line a violation, at most 20.
[[nodiscard]] std::vector<std::string> check_address_gaps(const holder_record& of, std::int64_t longest);

/// Checks that the samples from `from` to `until` have no gap in which an address could come and go unseen.
/// One line a gap, at most 20.
[[nodiscard]] std::vector<std::string> check_watched(const std::vector<holder_sample>& samples,
                                                     std::int64_t from, std::int64_t until);

/// The longest time between two samples.
[[nodiscard]] std::int64_t longest_unwatched(const std::vector<holder_sample>& samples);

} // namespace holdfast::chaos
