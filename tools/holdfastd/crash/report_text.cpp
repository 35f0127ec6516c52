#include "tools/holdfastd/crash/report_text.hpp"

#include "tools/version/version.hpp"
#include "util/wall_clock.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstring>

namespace holdfast::daemon {

namespace {

/// A line must fit into an atomic write to a pipe.
constexpr std::size_t max_mangled_name = 1000;
constexpr std::size_t max_module_path = 300;

void describe_frame(crash_text& into, std::uintptr_t address, std::span<const loaded_module> modules) {
  const auto owner = std::ranges::find_if(
      modules, [address](const loaded_module& one) { return address >= one.begin && address < one.end; });
  if (owner == modules.end()) {
    into.add(" address=").address(address);
    return;
  }
  const auto offset = address - owner->bias;
  into.add(" module=").word(std::string_view(owner->path).substr(0, max_module_path));
  into.add(" offset=").address(offset);
  if (const auto name = owner->function_at(offset); !name.empty())
    into.add(" function=").word(name.substr(0, max_mangled_name));
}

} // namespace

void describe_crash(crash_text& into, const siginfo_t& signal, std::string_view exception,
                    std::string_view build_id) {
  into.add("event=crash signal=SIG").add(::sigabbrev_np(signal.si_signo));
  if (!sent_by_process(signal)) {
    into.add(" code=").number(static_cast<std::uint64_t>(signal.si_code));
    into.add(" address=").address(reinterpret_cast<std::uintptr_t>(signal.si_addr));
  } else if (signal.si_pid != ::getpid()) {
    into.add(" sender=").number(static_cast<std::uint64_t>(signal.si_pid));
  }
  if (!exception.empty())
    into.add(" exception=").word(exception.substr(0, max_mangled_name));
  into.add(" at_ms=").number(static_cast<std::uint64_t>(msg::wall_ms()));
  std::string_view commit = msg::version_with_commit();
  commit.remove_prefix(commit.find('(') + 1);
  into.add(" version=" HOLDFAST_VERSION " commit=").word(commit.substr(0, commit.find(')')));
  into.add(" build_id=").add(build_id.empty() ? "none" : build_id).add("\n");
}

void describe_thread(crash_text& into, const thread_state& thread, std::span<const loaded_module> modules) {
  into.add("event=crash_thread thread=").word(thread.name.data());
  into.add(" id=").number(static_cast<std::uint64_t>(thread.id));
  if (!thread.actor.view().empty())
    into.add(" actor=").add(thread.actor.view());
  if (!thread.message.view().empty())
    into.add(" message=").add(thread.message.view()).add(" running_ms=").number(thread.running_ms);
  if (!thread.earlier.view().empty())
    into.add(" earlier=").add(thread.earlier.view());
  into.add("\n");
  for (std::size_t number = 0; number < thread.frame_count; ++number) {
    into.add("event=crash_frame n=").number(number);
    describe_frame(into, thread.frames[number], modules);
    into.add("\n");
  }
}

} // namespace holdfast::daemon
