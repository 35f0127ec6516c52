// What readers see of the object store: an immutable root taken in O(1). Holding one costs no lock and delays
// no writer; dropping it frees what nobody else holds. Any thread may read a view.
#pragma once

#include "store/object_record.hpp"
#include "store/transaction.hpp"

#include <charconv>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::msg {

/// What an object adds to object_view::sum(): the number that its text begins with, or 0 without one below 2^64.
[[nodiscard]] inline std::uint64_t number_of(const object_record& object) noexcept {
  std::uint64_t out = 0;
  std::from_chars(object.json.data(), object.json.data() + object.json.size(), out);
  return out;
}

class object_view {
public:
  virtual ~object_view() = default;

  /// The object, or null. O(log n).
  [[nodiscard]] virtual object_ref get(std::string_view prefix, std::string_view key) const = 0;

  /// Visits a prefix in key order, starting at the first key >= from, until the visitor returns false.
  virtual void scan(std::string_view prefix, std::string_view from,
                    const std::function<bool(std::string_view key, const object_ref&)>& visit) const = 0;

  /// As scan(), but only the objects with a revision above `since`. O(log n) for each of them in a view of the store; others walk.
  virtual void scan_newer(std::string_view prefix, std::string_view from, revision since,
                          const std::function<bool(std::string_view key, const object_ref&)>& visit) const {
    scan(prefix, from,
         [&](std::string_view key, const object_ref& object) { return object->rev <= since || visit(key, object); });
  }

  /// Number of objects under a prefix. O(1).
  [[nodiscard]] virtual std::size_t count(std::string_view prefix) const = 0;

  /// The key that has `position` keys before it; empty: there is none. O(log n) in a view of the store; others walk.
  [[nodiscard]] virtual std::string key_at(std::string_view prefix, std::size_t position) const {
    std::string out;
    scan(prefix, {}, [&](std::string_view key, const object_ref&) {
      if (position == 0)
        out = key;
      return position-- > 0;
    });
    return out;
  }

  /// Sum of number_of() over a prefix, modulo 2^64: for a counter that is kept in parts. O(1) in a view of the store; others walk.
  [[nodiscard]] virtual std::uint64_t sum(std::string_view prefix) const {
    std::uint64_t out = 0;
    scan(prefix, {}, [&out](std::string_view, const object_ref& object) {
      out += number_of(*object);
      return true;
    });
    return out;
  }

  /// Largest revision ever applied under a prefix, deletes included (0: never touched). Lets list caches and
  /// long polls tell "nothing changed" without a scan.
  [[nodiscard]] virtual revision last_change(std::string_view prefix) const = 0;

  /// Log index this view stands at.
  [[nodiscard]] virtual std::uint64_t applied_index() const = 0;

  /// Views with the same lineage come from one sequence of entries, so equal revisions mean equal objects. It changes when a
  /// store is loaded, because a restore uses revisions again. 0: nothing derived from this view may be cached.
  [[nodiscard]] virtual std::uint64_t lineage() const { return 0; }

  /// The memory of all records that were ever put in this lineage. Keeping an older view costs at most the difference.
  [[nodiscard]] virtual std::uint64_t bytes_added() const { return 0; }
};
using view_ptr = std::shared_ptr<const object_view>;

/// One applied change, in log order; what events are made of.
struct change {
  enum class action : std::uint8_t { create, update, remove };
  action what = action::create;
  std::string prefix;
  std::string key;
  std::string principal;
  log_time time;
  object_ref object;   ///< after; for remove, the object as it was
  object_ref original; ///< before; null for create
};
using changes_ptr = std::shared_ptr<const std::vector<change>>;

} // namespace holdfast::msg
