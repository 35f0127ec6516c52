// The proposed version of the store, as one plan sees it: a committed view with the writes that are under way on top
// (architecture §5). What such a write puts has a provisional revision. The view notes each proposed object that it shows, so
// that its owner knows what the plan rests on. Pure: one thread at a time, which may be a worker.
#pragma once

#include "objects/proposed/completion.hpp"
#include "store/object_view.hpp"
#include "store/transaction.hpp"

#include <boost/container/small_vector.hpp>
#include <fmt/format.h>
#include <pmap/map.hpp>
#include <pmap/shared_string.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::api {

/// A write from its proposal on. Views read `tx` alone, which never changes; the rest belongs to proposed_writes.
struct proposed_write {
  struct version {
    std::weak_ptr<proposed_write> write;
    std::size_t mutation = 0;
  };

  msg::transaction_ptr tx;
  completion answered;
  std::uint64_t index = 0;                              ///< where it was applied; 0: it was not, or not yet
  bool withdrawn = false;                               ///< it failed, or was planned over one that did
  boost::container::small_vector<version, 1> replaced;  ///< by each mutation
  std::vector<std::weak_ptr<proposed_write>> followers; ///< were planned over it

  /// It may still be applied, for all that is known.
  [[nodiscard]] bool open() const { return index == 0 && !withdrawn; }
};
using proposed_write_ptr = std::shared_ptr<proposed_write>;

/// The newest proposed version of an object.
struct proposed_object {
  proposed_write_ptr write;
  std::size_t mutation = 0;

  [[nodiscard]] const msg::mutation& change() const { return write->tx->mutations[mutation]; }
  [[nodiscard]] msg::revision rev() const { return msg::provisional_revision(write->tx->proposal); }
};
/// By place_of().
using proposed_table = pmap::map<pmap::shared_string, proposed_object>;

/// One text for prefix and key, which sorts as the pair does.
[[nodiscard]] std::string place_of(std::string_view prefix, std::string_view key);

/// The same text for a look-up. One of ordinary length needs no allocation.
class sought_place {
public:
  sought_place(std::string_view prefix, std::string_view key);
  [[nodiscard]] std::string_view text() const { return {text_.data(), text_.size()}; }

private:
  fmt::basic_memory_buffer<char, 128> text_;
};

class proposed_view final : public msg::object_view {
public:
  struct shown_object {
    proposed_object source;
    msg::object_ref record; ///< null: it is deleted
  };
  using shown_objects = std::map<std::string, shown_object, std::less<>>;

  proposed_view(msg::view_ptr committed, proposed_table proposed)
      : committed_(std::move(committed)), proposed_(std::move(proposed)) {}

  [[nodiscard]] msg::object_ref get(std::string_view prefix, std::string_view key) const override;
  void scan(std::string_view prefix, std::string_view from,
            const std::function<bool(std::string_view key, const msg::object_ref&)>& visit) const override;
  /// Every proposed object is newer than `since`, which is a log index.
  void
  scan_newer(std::string_view prefix, std::string_view from, msg::revision since,
             const std::function<bool(std::string_view key, const msg::object_ref&)>& visit) const override;
  /// This and the next cost a step for each proposed object of the prefix.
  [[nodiscard]] std::size_t count(std::string_view prefix) const override;
  [[nodiscard]] msg::revision last_change(std::string_view prefix) const override;
  /// Of the committed view, so that a plan which asks for a sum rests on none of the writes to its other parts.
  [[nodiscard]] std::uint64_t sum(std::string_view prefix) const override { return committed_->sum(prefix); }
  /// Of the committed view.
  [[nodiscard]] std::uint64_t applied_index() const override { return committed_->applied_index(); }

  /// The proposed objects that a call has told of so far, by place_of().
  [[nodiscard]] const shown_objects& shown() const { return shown_; }
  /// A prefix was scanned or counted. No precondition says what that found, so the plan relies on seeing all writes under way.
  [[nodiscard]] bool searched() const { return searched_; }

private:
  using visitor = std::function<bool(std::string_view key, const msg::object_ref&)>;
  /// Without `since`, all committed objects are visited.
  void merged_scan(std::string_view prefix, std::string_view from, std::optional<msg::revision> since,
                   const visitor& visit) const;
  [[nodiscard]] const msg::object_ref& show(const proposed_object& object) const;
  [[nodiscard]] const proposed_object* first_from(std::string_view prefix, std::string_view from) const;
  [[nodiscard]] const proposed_object* after(const proposed_object& object) const;

  msg::view_ptr committed_;
  proposed_table proposed_;
  mutable bool searched_ = false;
  mutable shown_objects shown_; ///< also keeps their records alive, as a view of the store does
};

} // namespace holdfast::api
