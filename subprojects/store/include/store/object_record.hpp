// One stored object, and the handle that keeps it alive. Counter, revision and text share one block of memory, and a handle
// is one pointer, because a store holds millions of both (architecture §11). A record never changes. Handles of one record
// may be copied and dropped on different threads; one handle is used by one thread at a time, as a std::shared_ptr is.
#pragma once

#include "store/transaction.hpp"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <new>
#include <span>
#include <string_view>
#include <utility>

namespace holdfast::msg {

class object_record {
public:
  /// Compact JSON exactly as it was put, without a zero byte at its end. Valid as long as a handle of this record lives.
  const std::string_view json;
  const revision rev;

  /// Positions in `json`, if the store has recorded any (store/derived/outline.hpp). They follow this header in memory.
  [[nodiscard]] std::span<const std::uint32_t> offsets() const noexcept {
    const auto* first = reinterpret_cast<const std::uint32_t*>(this + 1);
    return {first,
            static_cast<std::size_t>(json.data() - reinterpret_cast<const char*>(first)) / sizeof(*first)};
  }

private:
  friend class object_ref;
  object_record(std::string_view text, revision at) noexcept : json(text), rev(at) {}
  std::atomic<std::size_t> handles_{1};
};

class object_ref {
public:
  object_ref() noexcept = default;
  object_ref(std::nullptr_t) noexcept {}
  /// A new record with a copy of `json`: one allocation. Throws std::bad_alloc.
  object_ref(std::string_view json, revision rev, std::span<const std::uint32_t> offsets = {})
      : object_ref({}, json, rev, offsets) {}
  /// The same for a text in two parts.
  object_ref(std::string_view head, std::string_view tail, revision rev, std::span<const std::uint32_t> offsets = {}) {
    const auto size = head.size() + tail.size();
    void* block = ::operator new(sizeof(object_record) + offsets.size_bytes() + size);
    auto* after_header = reinterpret_cast<std::uint32_t*>(static_cast<object_record*>(block) + 1);
    char* text = reinterpret_cast<char*>(std::copy(offsets.begin(), offsets.end(), after_header));
    tail.copy(text + head.copy(text, head.size()), tail.size());
    record_ = new (block) object_record({text, size}, rev);
  }
  object_ref(const object_ref& other) noexcept : record_(other.record_) {
    if (record_ != nullptr)
      record_->handles_.fetch_add(1, std::memory_order_relaxed);
  }
  object_ref(object_ref&& other) noexcept : record_(std::exchange(other.record_, nullptr)) {}
  object_ref& operator=(object_ref other) noexcept {
    std::swap(record_, other.record_);
    return *this;
  }
  ~object_ref() {
    if (record_ != nullptr && record_->handles_.fetch_sub(1, std::memory_order_acq_rel) == 1)
      free_record(record_);
  }

  [[nodiscard]] const object_record* get() const noexcept { return record_; }
  const object_record* operator->() const noexcept { return record_; }
  const object_record& operator*() const noexcept { return *record_; }
  explicit operator bool() const noexcept { return record_ != nullptr; }
  /// The same record, not the same text.
  friend bool operator==(const object_ref&, const object_ref&) = default;

  /// Whether no other handle holds the record: no store, view or answer.
  [[nodiscard]] bool sole() const noexcept {
    return record_ != nullptr && record_->handles_.load(std::memory_order_acquire) == 1;
  }

private:
  /// Not inlined: g++ 12 knows nothing of the counter, and would warn of a use after this wherever two handles end.
  [[gnu::noinline]] static void free_record(object_record* record) noexcept {
    record->~object_record();
    ::operator delete(record);
  }

  object_record* record_ = nullptr;
};

} // namespace holdfast::msg
