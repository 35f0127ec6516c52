#include "dictionary.hpp"

#include <gotemplate/error.hpp>

#include <cassert>
#include <forward_list>
#include <memory_resource>
#include <vector>

namespace holdfast::gotemplate {

struct arena::storage {
  std::pmr::monotonic_buffer_resource blocks{std::pmr::new_delete_resource()};
  std::forward_list<dictionary> dictionaries;
  /// For lists built by `append`: the first unused slot, and the number of unused slots.
  std::map<const value*, std::size_t> spare_capacity;
  /// Last, so that their destructors can still read values.
  std::vector<std::unique_ptr<object>> objects;
};

arena::arena(std::size_t max_bytes) : storage_(std::make_unique<storage>()), max_bytes_(max_bytes) {}

arena::~arena() = default;

void arena::reserve(std::size_t bytes) {
  if (bytes > max_bytes_ - used_bytes_)
    throw error("values exceed the limit of " + std::to_string(max_bytes_) + " bytes", error_kind::limit);
  used_bytes_ += bytes;
}

void arena::release(std::size_t bytes) noexcept {
  assert(bytes <= used_bytes_);
  used_bytes_ -= bytes;
}

void* arena::allocate(std::size_t bytes, std::size_t alignment) {
  reserve(bytes);
  return storage_->blocks.allocate(bytes, alignment);
}

value arena::string(std::string_view text) {
  if (text.empty())
    return value::of_string({});
  auto* copy = static_cast<char*>(allocate(text.size(), 1));
  text.copy(copy, text.size());
  return value::of_string({copy, text.size()});
}

value arena::list(std::span<const value> items, type as) {
  if (items.empty())
    return value::of_list({}, as);
  auto* copy = static_cast<value*>(allocate(items.size_bytes(), alignof(value)));
  std::uninitialized_copy(items.begin(), items.end(), copy);
  return value::of_list({copy, items.size()}, as);
}

value arena::append(std::span<const value> items, value last) {
  const std::size_t size = items.size();
  // An unused slot is part of no list, so filling it changes no existing value.
  auto* first = const_cast<value*>(items.data());
  std::size_t spare = 0;
  if (const auto slot = storage_->spare_capacity.extract(first + size)) {
    spare = slot.mapped();
  } else {
    spare = size / 2 + 2;
    reserve(entry_bytes);
    first = static_cast<value*>(allocate((size + spare) * sizeof(value), alignof(value)));
    std::uninitialized_copy(items.begin(), items.end(), first);
  }
  std::construct_at(first + size, last);
  if (spare > 1)
    storage_->spare_capacity.emplace(first + size + 1, spare - 1);
  return value::of_list({first, size + 1});
}

value arena::dict(type as) {
  assert(as == type::dict || as == type::string_dict);
  reserve(entry_bytes);
  storage_->dictionaries.push_front({this, {}});
  return {as, &storage_->dictionaries.front()};
}

void arena::set(value target, std::string_view key, value item) {
  const dictionary* stored = target.as_dict();
  assert(stored != nullptr && stored->owner == this);
  const auto at = stored->entries.lower_bound(key);
  if (at != stored->entries.end() && at->first == key) {
    at->second = item;
    return;
  }
  reserve(entry_bytes);
  stored->entries.emplace_hint(at, string(key).as_string(), item);
}

value arena::adopt(std::unique_ptr<object> host) {
  reserve(4 * sizeof(void*)); // the slot in `objects` and allocator overhead
  return value::of_object(*storage_->objects.emplace_back(std::move(host)));
}

} // namespace holdfast::gotemplate
