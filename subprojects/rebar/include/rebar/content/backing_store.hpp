// The writable data of the whole store as if it were a content pack (contract §5.2), made in steps. Pure; one
// owner.
#pragma once

#include "objects/kinds.hpp"
#include "store/object_view.hpp"

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

namespace holdfast::api {

class identity;

/// Walks the writable objects of every prefix, prefix by prefix, in key order.
class writable_walk {
public:
  explicit writable_walk(msg::view_ptr view) : view_(std::move(view)) {}
  /// Looks at up to so many objects and hands the writable ones out. True when all were seen.
  bool step(std::size_t objects,
            const std::function<void(const kind& desc, std::string_view key, std::string_view json)>& visit);

private:
  msg::view_ptr view_;
  std::size_t prefix_ = 0;
  std::string next_key_;
};

/// Counts of GET contents.
class backing_counts {
public:
  explicit backing_counts(msg::view_ptr view) : walk_(std::move(view)) {}
  bool step(std::size_t objects);
  /// The ContentSummary, once step() said true.
  [[nodiscard]] std::string summary() const;

private:
  void close();

  writable_walk walk_;
  std::string counts_;
  const kind* current_ = nullptr;
  std::size_t count_ = 0;
};

/// Text of GET contents/BackingStore: of all objects those that the asker may get.
class backing_text {
public:
  /// `asker` outlives this.
  backing_text(msg::view_ptr view, const identity& asker) : walk_(std::move(view)), asker_(asker) {}
  bool step(std::size_t objects);
  /// The Content, once step() said true.
  [[nodiscard]] std::string take();

private:
  void add(const kind& desc, std::string_view key, std::string_view text);

  writable_walk walk_;
  const identity& asker_;
  std::string sections_;
  const kind* current_ = nullptr;
};

} // namespace holdfast::api
