// Preloaded into a daemon, it counts the allocations of all threads in the file that HOLDFAST_COUNTS names: two numbers of 64 bits
// in the host's order. The first counts all; the second the aligned ones, which are Asio's: frames of coroutines, and handlers.
#include <fcntl.h>
#include <jemalloc/jemalloc.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <cstdlib>

namespace {

std::atomic<std::uint64_t>* counts = nullptr;

[[gnu::constructor]] void open_counts() {
  const char* path = std::getenv("HOLDFAST_COUNTS");
  const int file = path != nullptr ? ::open(path, O_RDWR | O_CLOEXEC) : -1;
  void* at = ::mmap(nullptr, 2 * sizeof(*counts), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  ::close(file);
  if (at != MAP_FAILED)
    counts = static_cast<std::atomic<std::uint64_t>*>(at);
}

void count(int which) {
  if (counts != nullptr)
    counts[which].fetch_add(1, std::memory_order_relaxed);
}

void* take(std::size_t bytes, int flags = 0) {
  count(0);
  return ::mallocx(std::max<std::size_t>(bytes, 1), flags);
}

} // namespace

extern "C" void* malloc(std::size_t bytes) noexcept {
  return take(bytes);
}
extern "C" void* calloc(std::size_t number, std::size_t bytes) noexcept {
  return take(number * bytes, MALLOCX_ZERO);
}
extern "C" void* realloc(void* old, std::size_t bytes) noexcept {
  if (old == nullptr)
    return take(bytes);
  count(0);
  return ::rallocx(old, std::max<std::size_t>(bytes, 1), 0);
}
extern "C" void* aligned_alloc(std::size_t alignment, std::size_t bytes) noexcept {
  count(1);
  return take(bytes, __builtin_ctzl(alignment));
}
// NOLINTBEGIN(misc-new-delete-overloads): jemalloc's own operator delete frees these
void* operator new(std::size_t bytes) {
  return take(bytes);
}
void* operator new[](std::size_t bytes) {
  return take(bytes);
}
// NOLINTEND(misc-new-delete-overloads)
