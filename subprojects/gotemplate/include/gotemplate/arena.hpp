// The owner of values. It frees them all at once, so cycles cannot leak and deep nesting needs no recursion.
#pragma once

#include <gotemplate/object.hpp>

#include <memory>

namespace holdfast::gotemplate {

/// Each context has an arena. The host can also fill one with data for many contexts: templates never modify
/// it, so threads may share it once the host has stopped writing. Allocation throws `error` at the limit.
class arena {
public:
  explicit arena(std::size_t max_bytes = SIZE_MAX);
  arena(const arena&) = delete;
  arena& operator=(const arena&) = delete;
  ~arena();

  /// Copies the text.
  [[nodiscard]] value string(std::string_view text);
  /// Copies the handles, but not what they refer to.
  [[nodiscard]] value list(std::span<const value> items, type as = type::list);
  /// Returns a longer list and leaves the given one unchanged. Repeated appends take amortized constant time.
  [[nodiscard]] value append(std::span<const value> items, value last);
  [[nodiscard]] value dict(type as = type::dict);
  /// Inserts or replaces an entry, and copies the key. The dictionary must belong to this arena.
  void set(value target, std::string_view key, value item);

  /// Constructs a host object that lives as long as the arena. Memory that it allocates itself is not counted.
  template <class Object, class... Arguments>
  [[nodiscard]] value make(Arguments&&... args) {
    reserve(sizeof(Object));
    return adopt(std::make_unique<Object>(std::forward<Arguments>(args)...));
  }

  /// Decodes as Go does into `any`: all numbers become float64.
  [[nodiscard]] value from_json(std::string_view text, std::size_t max_depth = 100);

  /// Counts memory that is held elsewhere against the limit.
  void reserve(std::size_t bytes);
  void release(std::size_t bytes) noexcept;
  [[nodiscard]] std::size_t used_bytes() const noexcept { return used_bytes_; }

private:
  struct storage;

  value adopt(std::unique_ptr<object> host);
  void* allocate(std::size_t bytes, std::size_t alignment);

  std::unique_ptr<storage> storage_;
  std::size_t max_bytes_;
  std::size_t used_bytes_ = 0;
};

} // namespace holdfast::gotemplate
