// A view is a list, something below it, and what Enter shows of one row. Each has a file of its own. Pure.
#pragma once

#include "tools/console/screens/table.hpp"
#include "tools/console/verdict.hpp"

namespace holdfast::cli::console {

/// What a view is drawn from.
struct scene {
  const model& seen;
  verdict judged;
  int width = 0;
  bool tree = false;
  bool traces = false; ///< an actor's page shows its trace instead of its inspection
  std::int64_t trace_id = 0; ///< lines of earlier traces are hidden
};

struct view {
  const char* name;  ///< on the command line
  const char* title; ///< on the screen
  const char* keys;  ///< for the last line
  const char* controls;
  table (*list)(const scene&);
  /// `chosen` may be null. What exceeds `room` is cut off.
  screen (*below)(const scene&, const row* chosen, int room);
  screen (*inside)(const scene&, const row&);
  int kept_below = 0;       ///< lines that a long list leaves to `below`, on a screen with twice as many
  bool newest_last = false; ///< the cursor follows the end of the list until it is moved
};

enum view_index : std::uint8_t {
  at_cluster,
  at_actors,
  at_writes,
  at_address,
  at_files,
  at_journal,
  at_findings,
  at_supervision,
  at_waits,
  at_links
};

extern const view cluster_view;
extern const view actors_view;
extern const view writes_view;
extern const view address_view;
extern const view files_view;
extern const view journal_view;
extern const view findings_view;
extern const view supervision_view;
extern const view waits_view;
extern const view links_view;

inline constexpr std::array<const view*, 10> views{&cluster_view,  &actors_view,      &writes_view, &address_view,
                                                   &files_view,    &journal_view,     &findings_view,
                                                   &supervision_view, &waits_view,    &links_view};

// What several views show.

/// A member's row with its name. That of one which does not answer is whole: it says why.
[[nodiscard]] row member_row(const scene& now, const member& one);
[[nodiscard]] cell number_cell(double amount, std::string (*form)(double), tone look = tone::plain);
/// The same with a dash for nothing, and for what was not measured.
[[nodiscard]] cell measured_cell(double amount, std::string (*form)(double));
/// A word at the left and its text beside it.
[[nodiscard]] screen labelled(const scene& now, std::string_view label, std::string_view words,
                              tone look = tone::plain);
/// The past of one of the `charted` numbers: that of `of`, or with null the highest of all members.
[[nodiscard]] text_line chart_line(const scene& now, const member* of, std::string_view label,
                                   std::string_view key, std::string (*form)(double));

/// The state of a link with its round trip and loss. `link` may be null.
[[nodiscard]] cell link_cell(const line* link);
/// The virtual address in a sentence; empty: there is none.
[[nodiscard]] cell address_summary(const scene& now);
/// One line for each member with a faulty part: what it cannot do, and why.
[[nodiscard]] screen fault_lines(const scene& now);
/// One line for each service, with its members by state.
[[nodiscard]] screen service_lines(const scene& now);
/// With its remedy, and nothing cut off.
[[nodiscard]] screen finding_lines(const scene& now, const line& finding);
/// The last `count` entries, one line each.
[[nodiscard]] screen journal_tail(const scene& now, int count);
[[nodiscard]] cell severity_sign(int gravity_of_finding);

} // namespace holdfast::cli::console
