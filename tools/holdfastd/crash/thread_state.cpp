#include "tools/holdfastd/crash/thread_state.hpp"

#include "actors/runtime/actor_directory.hpp"
#include "actors/runtime/message_recorder.hpp"
#include "actors/runtime/running_actor.hpp"

#include <sys/prctl.h>
#include <unistd.h>
#include <unwind.h>

#include <chrono>

namespace holdfast::daemon {

namespace {

std::uintptr_t program_counter(const ucontext_t& context) {
#ifdef __x86_64__
  return static_cast<std::uintptr_t>(context.uc_mcontext.gregs[REG_RIP]);
#else
  return context.uc_mcontext.pc;
#endif
}

/// After a call through a bad pointer, only the caller has unwind information.
void step_back_to_caller(ucontext_t& context) {
#ifdef __x86_64__
  auto& registers = context.uc_mcontext.gregs;
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the stack pointer
  registers[REG_RIP] = *reinterpret_cast<const greg_t*>(registers[REG_RSP]) - 1;
  registers[REG_RSP] += 8;
#else
  context.uc_mcontext.pc = context.uc_mcontext.regs[30] - 4;
#endif
}

struct unwind_progress {
  thread_state& into;
  bool in_handler = true;
};

_Unwind_Reason_Code add_frame(_Unwind_Context* frame, void* argument) {
  auto& [into, in_handler] = *static_cast<unwind_progress*>(argument);
  int interrupted = 0;
  const auto address = _Unwind_GetIPInfo(frame, &interrupted);
  if (in_handler)
    in_handler = interrupted == 0; // the interrupted frame is recorded already
  else if (address != 0)
    into.frames[into.frame_count++] = interrupted != 0 ? address : address - 1;
  return into.frame_count < into.frames.size() ? _URC_NO_REASON : _URC_END_OF_STACK;
}

} // namespace

void capture_identity(thread_state& into) {
  into.id = ::gettid();
  ::prctl(PR_GET_NAME, into.name.data());
  const auto* card = runtime::this_thread_actors.current();
  if (card == nullptr)
    return;
  into.actor.word(card->name());
  const auto& recorder = card->recorder();
  std::array<char, 10> type{};
  if (const auto current = recorder.now(); current.number != 0) {
    into.message.word(runtime::word_text(current.word, type));
    const auto now_ns = std::chrono::steady_clock::now().time_since_epoch().count();
    into.running_ms = static_cast<std::uint64_t>(now_ns - current.began_ns) / 1'000'000;
  }
  const auto newest = recorder.count();
  const auto count = std::min<std::uint64_t>(newest, runtime::message_recorder::kept);
  for (auto number = newest - count + 1; number <= newest; ++number) {
    into.earlier.word(runtime::word_text(recorder.read(number).word, type));
    into.earlier.add(number < newest ? "," : "");
  }
}

// With glibc 2.35 and libgcc 12, the unwinder finds its tables through _dl_find_object, which takes no lock.
void capture_backtrace(thread_state& into, ucontext_t& context, std::optional<std::uintptr_t> fault_address) {
  into.frames[into.frame_count++] = program_counter(context);
  if (fault_address == program_counter(context)) {
    step_back_to_caller(context);
    into.frames[into.frame_count++] = program_counter(context);
  }
  unwind_progress progress{into};
  _Unwind_Backtrace(add_frame, &progress);
}

void prepare_unwinder() {
  _Unwind_Backtrace([](_Unwind_Context*, void*) { return _URC_NO_REASON; }, nullptr);
}

} // namespace holdfast::daemon
