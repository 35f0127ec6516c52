// Virtual time, and random numbers that follow from the seed.
#include "tools/chaos/simulation/preload/current_thread.hpp"

#include <openssl/evp.h>
#include <sys/random.h>
#include <sys/time.h>

#include <cerrno>
#include <span>

namespace holdfast::chaos::simulation {

namespace {

/// So that a loop that waits for the clock ends.
constexpr std::int64_t cost_of_reading = 200;
constexpr std::int64_t longest_seconds = 4'000'000'000;

timespec as_timespec(std::int64_t time) {
  return {time / second, time % second};
}

} // namespace

std::int64_t deadline_after(const timespec* span) {
  return span == nullptr || span->tv_sec > longest_seconds
             ? never
             : shared->now + span->tv_sec * second + span->tv_nsec;
}

std::int64_t deadline_at(const timespec* at) {
  if (at == nullptr || at->tv_sec > longest_seconds)
    return never;
  const auto time = at->tv_sec * second + at->tv_nsec;
  return time < wall_offset / 2 ? time : time - wall_offset - own_host().clock_offset;
}

timespec wall_time() {
  return as_timespec(shared->now + wall_offset + own_host().clock_offset);
}

extern "C" {

int clock_gettime(clockid_t clock, timespec* at) {
  // jemalloc reads the coarse clock at a rate that depends on the addresses it returns.
  if (is_scheduled() && clock != CLOCK_MONOTONIC_COARSE)
    shared->now += cost_of_reading;
  const bool is_cpu_time = clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID;
  *at = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE
            ? wall_time()
            : as_timespec(is_cpu_time ? shared->now / 100 : shared->now);
  return 0;
}

int gettimeofday(timeval* at, void*) {
  const auto now = wall_time();
  *at = {now.tv_sec, now.tv_nsec / microsecond};
  return 0;
}

time_t time(time_t* at) {
  const auto now = wall_time().tv_sec;
  if (at != nullptr)
    *at = now;
  return now;
}

int clock_nanosleep(clockid_t, int flags, const timespec* time, timespec*) {
  sleep_until(flags == TIMER_ABSTIME ? deadline_at(time) : deadline_after(time));
  return 0;
}

int nanosleep(const timespec* span, timespec*) {
  sleep_until(deadline_after(span));
  return 0;
}

/// Asio then passes its next deadline to epoll_wait().
int timerfd_create(int, int) {
  errno = ENOSYS;
  return -1;
}

ssize_t getrandom(void* buffer, size_t size, unsigned) {
  for (auto& byte : std::span(static_cast<std::uint8_t*>(buffer), size))
    byte = static_cast<std::uint8_t>(shared->entropy.next());
  return static_cast<ssize_t>(size);
}

int getentropy(void* buffer, size_t size) {
  return getrandom(buffer, size, 0) < 0 ? -1 : 0;
}

/// A password hash takes virtual time instead of the processor's, of which it would use a seventh.
int EVP_PBE_scrypt(const char* password, size_t password_size, const unsigned char* salt, size_t salt_size,
                   uint64_t, uint64_t r, uint64_t p, uint64_t most_memory, unsigned char* key,
                   size_t key_size) {
  sleep_until(shared->now + 30 * millisecond);
  return HOLDFAST_REAL(EVP_PBE_scrypt)(password, password_size, salt, salt_size, 2, r, p, most_memory, key,
                                       key_size);
}

/// std::random_device, which would read the processor's generator.
unsigned random_device_value(void*) asm("_ZNSt13random_device9_M_getvalEv");
unsigned random_device_value(void*) {
  return static_cast<unsigned>(shared->entropy.next());
}

} // extern "C"

} // namespace holdfast::chaos::simulation
