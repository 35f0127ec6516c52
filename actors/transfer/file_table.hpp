// Which names refer to which content, and what of it is here. Made from the store's view alone, so a restart finds the
// same. Pure; one thread. Each call is O(log n) unless it says otherwise; about 150 bytes a name.
// Requirements: PRE-06, PRE-07, STA-08.
#pragma once

#include "messages/files.hpp"
#include "store/file_records.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::transfer {

class file_table {
public:
  struct name {
    std::string prefix;
    std::string key;
    msg::revision rev;
    bool operator==(const name&) const = default;
  };
  struct wanted {
    msg::blob what;
    msg::revision first; ///< lowest revision of its names; 1 for all parts of a job's log but the last one
  };

  file_table();
  ~file_table();
  file_table(file_table&&) noexcept;
  file_table& operator=(file_table&&) noexcept;

  /// Takes every name as that view has it. What is held stays known. O(n).
  void read(const msg::object_view& view);
  /// One name was written, or written anew. `blobs`: msg::blobs_named_by() of its object; none: a directory.
  void put(name one, std::vector<msg::blob> blobs);
  void remove(std::string_view prefix, std::string_view key);

  /// This content is whole on this disk, or in the log as a small body.
  void note_held(const msg::blob_id& id);
  /// It is not (any more): never arrived, rotten, or swept.
  void note_absent(const msg::blob_id& id);

  /// No member has this content. handled() ignores it, because waiting for it would block votes and failover for ever.
  void note_lost(const msg::blob_id& id);
  /// Forgets lost content unless `still_lost` holds for it.
  void keep_lost(const std::function<bool(const msg::blob_id&)>& still_lost);
  [[nodiscard]] bool is_lost(const msg::blob_id& id) const;

  [[nodiscard]] bool is_held(const msg::blob_id& id) const;
  [[nodiscard]] bool is_named(const msg::blob_id& id) const;
  [[nodiscard]] std::vector<name> names_of(const msg::blob_id& id) const;
  /// What names refer to and is not here, lowest revision first; at most `most`.
  [[nodiscard]] std::vector<wanted> missing(std::size_t most) const;
  /// `applied` if nothing is missing; else one less than the lowest revision of a name whose content is. `applied` must
  /// not be beyond the view that the table was made from.
  [[nodiscard]] std::uint64_t handled(std::uint64_t applied) const;
  /// Fills names, bytes, missing and missing_bytes. O(1).
  void count(msg::files_state& into) const;

private:
  struct state;
  std::unique_ptr<state> state_;
};

} // namespace holdfast::transfer
