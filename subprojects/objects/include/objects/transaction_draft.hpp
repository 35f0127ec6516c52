// One transaction in the making: a view with the changes made so far on top, and the preconditions that make
// the result safe to apply later (architecture §5). Every key that was looked at before it is written goes in
// with exactly the revision that was seen. Pure: one owner.
#pragma once

#include "store/object_view.hpp"
#include "store/transaction.hpp"

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace holdfast::api {

class transaction_draft {
public:
  explicit transaction_draft(msg::view_ptr base) : base_(std::move(base)) {}

  /// JSON text of the object as it will be, or nothing. Valid until the next put or remove of the same key.
  [[nodiscard]] std::optional<std::string_view> get(std::string_view prefix, std::string_view key) const;
  [[nodiscard]] bool exists(std::string_view prefix, std::string_view key) const {
    return get(prefix, key).has_value();
  }
  /// Visits the prefix as it will be, in no particular order.
  void scan(std::string_view prefix,
            const std::function<void(std::string_view key, std::string_view json)>& visit) const;

  void put(std::string_view prefix, std::string_view key, std::string json);
  void remove(std::string_view prefix, std::string_view key);
  /// Makes the transaction fail when the object has changed since the view, although it is not written.
  void expect_unchanged(std::string_view prefix, std::string_view key);
  /// The same, but any revision will do: only whether the object exists counts.
  void expect_presence(std::string_view prefix, std::string_view key);

  /// Drops a put that leaves the object as it is in the view.
  void forget_if_unchanged(std::string_view prefix, std::string_view key);
  /// Visits what was put (true) or removed (false) so far. The visitor must not change the draft.
  void each_change(
      const std::function<void(std::string_view prefix, std::string_view key, bool present)>& visit) const;
  /// Visits the keys of one prefix that were put so far and begin with `head`, in order.
  void each_put(std::string_view prefix, std::string_view head,
                const std::function<void(std::string_view key)>& visit) const;

  [[nodiscard]] const msg::object_view& base() const { return *base_; }
  [[nodiscard]] transaction_draft without_changes() const { return transaction_draft(base_); }
  [[nodiscard]] std::size_t changes() const { return changed_.size(); }
  /// Upper bounds of the transaction's preconditions and of its encoded size.
  [[nodiscard]] std::size_t operations() const { return changed_.size() + expected_.size(); }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] bool is_changed(std::string_view prefix, std::string_view key) const {
    return changed_.contains(full_key(prefix, key));
  }
  /// For the response to the write: a consequence that its client may not expect.
  void warn(std::string text) { warnings_.push_back(std::move(text)); }
  [[nodiscard]] const std::vector<std::string>& warnings() const { return warnings_; }
  /// The transaction: preconditions and mutations in key order. Principal, time and answer are left unset.
  [[nodiscard]] msg::transaction take();

private:
  using full_key = std::pair<std::string, std::string>;
  [[nodiscard]] msg::precondition as_seen(const full_key& key, msg::expectation of_present) const;

  void count_key(std::string_view prefix, std::string_view key);

  msg::view_ptr base_;
  std::size_t bytes_ = 0;
  std::map<full_key, std::optional<std::string>, std::less<>> changed_;
  std::map<full_key, msg::expectation> expected_; ///< for objects that exist; absent ones must stay absent
  std::vector<std::string> warnings_;
};

} // namespace holdfast::api
