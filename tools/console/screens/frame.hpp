// A whole screen as a function of the model, of what the person has chosen, and of the size. Pure.
#pragma once

#include "tools/console/screens/view.hpp"

namespace holdfast::cli::console {

/// Something that changes the cluster.
struct control {
  std::string verb; ///< kill, suspend, resume, revive; or transfer, of the active role
  std::string actor;
  std::string member; ///< ConsensusID; for transfer the successor, empty: the best one
  std::string why;
  bool force = false;
};

/// What the next key answers.
enum class asking : std::uint8_t { nothing, filter, consent, reason, trace_filter };

struct console_state {
  std::size_t shown = at_cluster;
  std::array<list_state, views.size()> lists;
  std::string member; ///< ConsensusID of the only one whose rows are shown; empty: all
  bool tree = false;
  bool inside = false; ///< of the chosen row
  bool help = false;
  int scrolled = 0; ///< lines of those two

  asking asks = asking::nothing;
  std::string question;
  control pending;
  std::string notice; ///< until the next key

  bool read_only = false;
  bool replays = false;
  bool paused = false;
  std::int64_t behind_ms = 0; ///< of the moment shown, behind the last one
  bool traces = false;        ///< see scene, as for the next one
  std::int64_t trace_id = 0;
  std::string trace_filter{};
  bool live = false; ///< at a terminal and connected, so that it can ask for waits
};

/// The list of the view that is shown, as the person sees it.
[[nodiscard]] table shown_list(const scene& now, const console_state& state);
/// The row of the cursor; null in an empty list.
[[nodiscard]] const row* chosen_row(const table& list, const console_state& state);
/// The help, or the inside of the chosen row; empty when neither is open.
[[nodiscard]] screen opened_page(const scene& now, const console_state& state, const row* chosen);

/// Lines that are not the view's: three above, one below.
inline constexpr int frame_lines = 4;

/// Exactly `height` lines of exactly `width` cells, for any size.
[[nodiscard]] screen draw(const model& seen, const console_state& state, int width, int height);
/// For a pipe: the head and all rows of the view, without cursor and keys.
[[nodiscard]] screen draw_whole(const model& seen, const console_state& state, int width);
/// What `holdfast status` prints. `etcd` describes that keyspace; empty: it is not shown.
[[nodiscard]] screen draw_status(const model& seen, int width, std::string_view etcd = {}, std::string_view space = {});

} // namespace holdfast::cli::console
