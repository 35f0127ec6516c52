// What a key does. It changes the state of the screen, and may wish for something that only the program around it can do.
// Pure. No wish that changes the cluster comes of a console that is read-only, replays, or shows the past.
#pragma once

#include "tools/console/feed.hpp"
#include "tools/console/screens/frame.hpp"

namespace holdfast::cli::console {

/// Other keys are their bytes.
enum special_key : int {
  key_tab = '\t',
  key_enter = '\n',
  key_escape = 27,
  key_erase = 127,
  key_up = 256,
  key_down,
  key_left,
  key_right,
  key_page_up,
  key_page_down,
  key_home,
  key_end,
  key_resized, ///< the terminal was; it does nothing
};

struct wish {
  enum class kind : std::uint8_t { nothing, quit, pause, travel, save, trace, probe, change };
  kind what = kind::nothing;
  std::int64_t by_ms = 0; ///< travel
  command trace{};
  control change{};
};

[[nodiscard]] wish press(console_state& state, const model& seen, int key, int width, int height);

[[nodiscard]] command actor_command(std::string verb, const std::string& actor, const std::string& member,
                                    const std::string& filter = {});
/// What the screen needs each second beyond the samples.
[[nodiscard]] std::optional<command> refresh_of(const console_state& state, const model& seen);

/// The command that asks for the steps of one write.
[[nodiscard]] command trace_of_write(std::int64_t index);
inline const command why_waiting{"why", R"("Members":[])"};
inline const command trace_of_slow_writes{"trace", R"("Slow":true)"};

} // namespace holdfast::cli::console
