// Makes RapidJSON throw std::bad_alloc where it would use a null pointer, and bounds the JSON memory of one request.
// Included before every file, through json_assert.hpp.
#pragma once

#include <malloc.h>

#include <cstddef>
#include <cstdlib>
#include <new>

namespace holdfast::msg {

/// While it exists, limits the bytes that RapidJSON holds on this thread. A tree can be eight times as large as its text.
/// Waiting for malloc to fail is not enough: the kernel may kill the process first, or the failure may hit the log.
class json_memory_budget {
public:
  explicit json_memory_budget(std::size_t bytes) : left_(bytes), outer_(current_) { current_ = this; }
  ~json_memory_budget() { current_ = outer_; }
  json_memory_budget(const json_memory_budget&) = delete;
  json_memory_budget& operator=(const json_memory_budget&) = delete;

  /// As realloc(). When it throws, `block` is still valid.
  static void* resize(void* block, std::size_t size) {
    const auto available = current_ ? current_->left_ + ::malloc_usable_size(block) : size;
    void* resized = size <= available ? std::realloc(block, size) : nullptr;
    if (resized == nullptr)
      throw std::bad_alloc();
    if (current_) {
      const auto taken = ::malloc_usable_size(resized);
      current_->left_ = available > taken ? available - taken : 0;
    }
    return resized;
  }

  static void release(void* block) noexcept {
    if (current_)
      current_->left_ += ::malloc_usable_size(block);
    std::free(block);
  }

private:
  static inline thread_local json_memory_budget* current_ = nullptr;
  std::size_t left_;
  json_memory_budget* outer_;
};

} // namespace holdfast::msg

// RapidJSON 1.1 has no RAPIDJSON_MALLOC. Its allocator calls std::malloc, for which name lookup finds these first.
namespace rapidjson::std {

using namespace ::std;

inline void* malloc(size_t size) {
  return holdfast::msg::json_memory_budget::resize(nullptr, size);
}

inline void* realloc(void* block, size_t size) {
  return holdfast::msg::json_memory_budget::resize(block, size);
}

inline void free(void* block) noexcept {
  holdfast::msg::json_memory_budget::release(block);
}

} // namespace rapidjson::std
