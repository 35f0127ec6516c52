// The journals of all members as one. The order depends on the entries alone, not on how they came: by the time at which
// they happened, then by member and number. Pure.
#pragma once

#include "tools/console/line.hpp"

#include <cstddef>
#include <set>
#include <tuple>
#include <utility>

namespace holdfast::cli::console {

class merged_journal {
public:
  using place = std::tuple<std::int64_t, std::string, std::int64_t>; ///< AtMs, Node, Entry

  /// Keeps the latest `most` entries.
  explicit merged_journal(std::size_t most) : most_{most} {}

  /// False when it has the entry already.
  bool add(const line_ptr& entry) {
    if (!known_.emplace(entry->text("Node"), entry->whole("Entry")).second)
      return false;
    entries_.emplace(place{entry->whole("AtMs"), entry->text("Node"), entry->whole("Entry")}, entry);
    if (entries_.size() > most_) {
      const place& oldest = entries_.begin()->first;
      known_.erase({std::get<1>(oldest), std::get<2>(oldest)});
      entries_.erase(entries_.begin());
    }
    return true;
  }

  [[nodiscard]] const std::map<place, line_ptr>& entries() const { return entries_; }

private:
  std::size_t most_;
  std::map<place, line_ptr> entries_;
  std::set<std::pair<std::string, std::int64_t>> known_;
};

} // namespace holdfast::cli::console
