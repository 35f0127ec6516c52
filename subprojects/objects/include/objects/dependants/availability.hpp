// Availability is stored in each object. While a change has dependants that are not rewritten yet, readers compute it
// instead, so that the change appears atomic. Pure; one owner.
#pragma once

#include "objects/object_shape.hpp"
#include "objects/query/projection.hpp"
#include "objects/validation.hpp"

#include <map>

namespace holdfast::api {

/// One row for each object whose dependants may still store an outdated availability. The key is its ref_head(), and the
/// value a revalidation_mode. Log format 3.
inline constexpr std::string_view revalidation_prefix = "_revalidate";

enum class revalidation_mode : std::uint8_t {
  changed = 1, ///< rewrite the dependants whose availability differs
  /// Also rewrite those older than the row. The object changed twice, so a client may have read a state that was never
  /// stored, and be waiting for the event that ends it.
  all = 2,
};

/// O(1). Unlike a count, the sum makes a plan depend on no uncommitted write.
[[nodiscard]] inline bool revalidation_pending(const msg::object_view& view) {
  return view.sum(revalidation_prefix) != 0;
}

/// Sets Validated, Available and Errors.
[[nodiscard]] server_fields with_verdict(server_fields fields, const verdict& result);

/// Corrects the availability of stored objects of one kind as they are read.
class availability {
public:
  availability(const transaction_draft& draft, const kind& desc);
  availability(msg::view_ptr view, const kind& desc)
      : availability(transaction_draft(std::move(view)), desc) {}

  [[nodiscard]] bool may_be_stale() const { return may_be_stale_; }
  [[nodiscard]] bool affects(const projection& read) const {
    return may_be_stale_ &&
           (read.has_field("Available") || read.has_field("Validated") || read.has_field("Errors"));
  }
  /// `object` has all its fields, but needs no params. Does nothing unless may_be_stale().
  void refresh(json::document& object) const;
  [[nodiscard]] std::string refreshed_text(const msg::object_record& object) const;

private:
  struct cached_verdict {
    std::string key; ///< of the object that its messages name
    verdict result;
  };

  [[nodiscard]] verdict verdict_of(const json::value& object) const;

  mutable std::map<std::string, cached_verdict> by_references_;
  transaction_draft stored_;
  const kind& desc_;
  bool may_be_stale_;
};

} // namespace holdfast::api
