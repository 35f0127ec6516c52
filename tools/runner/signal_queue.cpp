#include "tools/runner/signal_queue.hpp"

#include <atomic>
#include <bit>
#include <csignal>

namespace holdfast::cli {

namespace {

std::atomic<unsigned> caught_signals{0};
std::atomic<bool> interrupted{false};

bool is_ignored(int number) noexcept {
  struct sigaction action {};
  return ::sigaction(number, nullptr, &action) == 0 && action.sa_handler == SIG_IGN;
}

const bool sigpipe_ignored_before_main = is_ignored(SIGPIPE);

void record_signal(int number, siginfo_t*, void*) {
  caught_signals |= 1U << static_cast<unsigned>(number);
}

void record_unless_from_terminal(int number, siginfo_t* info, void* context) {
  if (number == SIGINT)
    interrupted = true;
  if (info->si_code != SI_KERNEL || number == SIGHUP) // a hang-up may go to the session leader alone
    record_signal(number, info, context);
}

} // namespace

void catch_signals(std::initializer_list<int> numbers, bool from_terminal) {
  for (const int number : numbers) {
    if (is_ignored(number))
      continue;
    struct sigaction action {};
    action.sa_sigaction = from_terminal ? record_signal : record_unless_from_terminal;
    action.sa_flags = SA_SIGINFO | SA_RESTART;
    ::sigaction(number, &action, nullptr);
  }
}

bool inherited_ignored_sigpipe() {
  return sigpipe_ignored_before_main;
}

bool was_interrupted() {
  return interrupted;
}

int take_signal() {
  const unsigned bit = std::bit_floor(caught_signals.load());
  caught_signals &= ~bit;
  return bit == 0 ? 0 : std::countr_zero(bit);
}

} // namespace holdfast::cli
