#include "tools/console/screens/frame.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::cli::console {

namespace {

constexpr std::pair<const char*, const char*> key_help[] = {
    {"1-8  Tab", "switch view; also the left and right arrows"},
    {"Up Down", "move; also PgUp, PgDn, Home, End"},
    {"Enter", "show row details; Esc goes back and clears filter and sort"},
    {"/", "filter rows by text"},
    {"s  S", "sort by the next column; reverse the order"},
    {"m", "cycle through the members, then show all"},
    {"T", "show each member's actors as a tree"},
    {"t", "trace an actor's messages; in Writes, send a probe"},
    {"p", "pause or resume"},
    {"[  ]", "step 5 s back or forward; { and } step a minute"},
    {"w", "save the screen to a file in the current directory"},
    {"h", "transfer the active role to the selected or best member"},
    {"k  z  r", "kill, suspend, resume or revive the selected actor"},
    {"q", "quit"},
    {"", "h, k, z and r ask for confirmation."},
    {"Signs", "!! error   ! warning   i note   direct: the relay does not reach it"},
};

/// The gravest comes first, so that a narrow screen still has it.
text_line head_line(const scene& now) {
  const auto& judged = now.judged;
  const auto& name = now.seen.hello().text("Cluster");
  text_line out{" " + shortened(name.empty() ? "holdfast" : name, std::max(now.width / 8, 8)), tone::strong};
  if (!now.seen.lost().empty())
    return out.add("   NO STREAM, trying all members; last " + now.seen.lost(), tone::bad);
  if (judged.answering == 0 && !now.seen.complete())
    return out.add("   waiting for the first sample", tone::faint);
  if (!judged.stands.empty() && now.seen.complete())
    out.add("   WRITES UNAVAILABLE: " + judged.stands, tone::bad);
  out.add(fmt::format("   {}/{} up", judged.answering + judged.without_api, judged.members),
          judged.answering == judged.members ? tone::good : tone::warning);
  if (judged.stands.empty() && judged.active == nullptr) {
    out.add("   standby of a pair: local status only");
  } else if (judged.stands.empty()) {
    out.add(judged.may_fail > 0 ? fmt::format("   failure tolerance {}", judged.may_fail)
                                : "   failure tolerance 0",
            judged.may_fail > 0 || judged.members == 1 ? tone::plain : tone::warning);
    out.add("   active ").add(shortened(judged.active->name, now.width / 5), tone::strong);
    if (const auto since_ms = or_empty(judged.active->node).whole("ActiveSinceMs"); since_ms > 0)
      out.add(" for " + as_span(now.seen.now_ms() - since_ms));
  }
  const auto clock = "  " + as_time(now.seen.now_ms());
  return out.cells() + cells_of(clock) < now.width ? out.fit(now.width - cells_of(clock) - 1).add(clock)
                                                   : out;
}

text_line tab_line(const scene& now, std::size_t shown, bool live) {
  const bool has_all = live || shown >= at_waits;
  const int room_for_all_titles = has_all ? 112 : 94;
  const int room_for_titles = shown >= at_supervision ? room_for_all_titles : 78;
  text_line out;
  for (std::size_t i = 0; i < (has_all ? views.size() : std::size_t{at_waits}); ++i) {
    auto title = fmt::format("{}", (i + 1) % 10);
    if (now.width >= (i >= at_supervision ? room_for_all_titles : room_for_titles) || i == shown)
      title += std::string{" "} + views[i]->title;
    const bool calls = i == at_findings && now.judged.needing_attention > 0;
    title += calls ? fmt::format("({})", now.judged.needing_attention) : "";
    out.add(i == shown ? "[" + title + "]" : " " + title + " ", i == shown ? tone::chosen
                                                                : calls    ? tone::warning
                                                                           : tone::plain);
  }
  return out;
}

/// All that makes this screen differ from the plain, live one.
text_line mode_line(const scene& now, const console_state& state, const table& list) {
  const auto& chosen = state.lists[state.shown];
  std::vector<std::string> modes;
  if (state.replays)
    modes.push_back(state.behind_ms == 0 ? "REPLAY finished"
                                         : fmt::format("REPLAY, {} left", as_span(state.behind_ms)));
  if (state.paused)
    modes.push_back(state.replays ? "PAUSED" : fmt::format("PAUSED, {} ago", as_span(state.behind_ms)));
  if (!state.replays &&
      (state.read_only || (!now.seen.members().empty() && !now.seen.hello().flag("MayControl"))))
    modes.emplace_back("read-only");
  if (!state.member.empty())
    modes.push_back("only " + shortened(now.seen.name_of(state.member), now.width / 5));
  if (!chosen.filter.empty())
    modes.push_back("/" + chosen.filter);
  if (state.inside && state.traces && !state.trace_filter.empty())
    modes.push_back("trace /" + state.trace_filter);
  if (chosen.sort && *chosen.sort < list.columns.size())
    modes.push_back(
        fmt::format("by {}{}", list.columns[*chosen.sort].title, chosen.held.empty() ? "" : ", held"));
  if (chosen.reversed)
    modes.emplace_back("reversed");
  if (now.seen.dropped() > 0)
    modes.push_back(fmt::format("{} samples dropped", now.seen.dropped()));
  return rule(fmt::format("{}", fmt::join(modes, " ── ")), now.width);
}

screen foot_lines(const scene& now, const console_state& state) {
  screen out;
  if (state.asks == asking::filter || state.asks == asking::trace_filter) {
    const auto& typed = state.asks == asking::filter ? state.lists[state.shown].filter : state.trace_filter;
    return {text_line{" /" + typed + "_"}.add("   Enter applies, Esc cancels", tone::faint)};
  }
  if (state.asks != asking::nothing) {
    out = {rule("", now.width)};
    append(out, wrapped(text_line{" "}, state.question, now.width, tone::warning));
    if (state.asks == asking::consent)
      out.emplace_back(" y confirms, any other key cancels", tone::strong);
    else
      append(out, wrapped(text_line{" Why? ", tone::strong},
                          state.pending.why + "_  (Enter confirms, Esc cancels)", now.width));
    return out;
  }
  if (!state.notice.empty())
    return wrapped(text_line{" "}, state.notice, now.width, tone::strong);
  const view& shown = *views[state.shown];
  const bool controls = !state.read_only && !state.replays && now.seen.hello().flag("MayControl");
  const std::string last = "  ? help  q quit";
  std::string keys = state.help || state.inside ? " Esc back" : "";
  for (const char* more : {state.help || (state.inside && state.shown != at_actors) ? "" : shown.keys,
                           controls && !state.help ? shown.controls : "",
                           state.live && state.shown == at_cluster ? "9 waits" : "", "/ filter", "s sort", "p pause",
                           "[ ] time", "m member", "w write"}) {
    if (*more != '\0' && cells_of(keys) + cells_of(more) + cells_of(last) + 2 <= now.width)
      keys += (keys.empty() ? " " : "  ") + std::string{more};
  }
  return {text_line{keys + last, tone::faint}};
}

screen body_lines(const scene& now, const console_state& state, const table& list, int room) {
  const view& shown = *views[state.shown];
  const row* chosen = chosen_row(list, state);
  if (auto page = opened_page(now, state, chosen); !page.empty()) {
    const auto hidden = std::max<std::ptrdiff_t>(std::ssize(page) - room, 0);
    page.erase(page.begin(), page.begin() + std::min<std::ptrdiff_t>(state.scrolled, hidden));
    return page;
  }
  auto out = lay_out(list, chosen, now.width, room >= 2 * shown.kept_below ? room - shown.kept_below : room);
  if (const int left = room - static_cast<int>(out.size()); left > 1)
    append(out, shown.below(now, chosen, left));
  return out;
}

screen fitted(screen lines, int width) {
  for (auto& one : lines)
    one.fit(width);
  return lines;
}

} // namespace

table shown_list(const scene& now, const console_state& state) {
  auto out = views[state.shown]->list(now);
  arrange(out, state.lists[state.shown], state.member);
  return out;
}

const row* chosen_row(const table& list, const console_state& state) {
  const auto& chosen = state.lists[state.shown];
  for (const auto& one : list.rows) {
    if (one.key == chosen.chosen)
      return &one;
  }
  if (list.rows.empty())
    return nullptr;
  return views[state.shown]->newest_last && !chosen.reversed && !chosen.sort ? &list.rows.back()
                                                                             : &list.rows.front();
}

screen opened_page(const scene& now, const console_state& state, const row* chosen) {
  screen out;
  if (state.help) {
    if (state.live)
      append(out, labelled(now, "9  0", "show what is waiting, and why; show the links between members"));
    for (const auto& [keys, meaning] : key_help)
      append(out, labelled(now, keys, meaning));
  } else if (state.inside) {
    if (chosen == nullptr || chosen->key != state.lists[state.shown].chosen)
      return {text_line{" this row is no longer available; Esc goes back", tone::faint}};
    out = views[state.shown]->inside(now, *chosen);
  }
  return out;
}

screen draw(const model& seen, const console_state& state, int width, int height) {
  const scene now{seen, judge(seen), width, state.tree, state.traces, state.paused ? 0 : state.trace_id};
  const auto list = shown_list(now, state);
  const auto foot = foot_lines(now, state);
  screen out{head_line(now), tab_line(now, state.shown, state.live), mode_line(now, state, list)};
  append(out, body_lines(now, state, list, std::max(height - frame_lines, 1)));
  // A question covers the end of the view, whose rows stay where they are. It is the last to be cut off.
  out.resize(static_cast<std::size_t>(std::max<std::ptrdiff_t>(height - std::ssize(foot), 1)));
  append(out, foot);
  out.erase(out.begin() + (height > 1 ? 1 : 0), out.end() - std::max(height - (height > 1 ? 1 : 0), 0));
  return fitted(std::move(out), width);
}

screen draw_whole(const model& seen, const console_state& state, int width) {
  constexpr int ample = 40;
  const scene now{seen, judge(seen), width, state.tree, state.traces, state.paused ? 0 : state.trace_id};
  const auto list = shown_list(now, state);
  screen out{head_line(now), {}};
  append(out, lay_out(list, nullptr, width, static_cast<int>(list.rows.size()) + 1));
  append(out, views[state.shown]->below(now, nullptr, ample));
  return fitted(std::move(out), width);
}

screen draw_status(const model& seen, int width, std::string_view etcd, std::string_view space) {
  constexpr int entries = 5;
  const scene now{seen, judge(seen), width};
  const auto list = cluster_view.list(now);
  screen out{head_line(now), {}};
  append(out, lay_out(list, nullptr, width, static_cast<int>(list.rows.size()) + 1));
  if (const auto address = address_summary(now); !address.text.empty()) {
    out.emplace_back();
    append(out, labelled(now, "address", address.text, address.look));
  }
  if (const auto& state = seen.hello().text("LifeCycle"); !state.empty() && state != "member") {
    out.emplace_back();
    append(out, labelled(now, "this node", state, state == "removed" ? tone::bad : tone::plain));
  }
  if (!etcd.empty()) {
    out.emplace_back();
    append(out, labelled(now, "etcd", etcd));
  }
  if (!space.empty()) {
    out.emplace_back();
    append(out, labelled(now, "space", space));
  }
  append(out, fault_lines(now));
  append(out, service_lines(now));
  if (std::ranges::any_of(now.judged.findings, [](const line_ptr& one) { return one->text("Rule").starts_with("link-"); })) {
    const auto links = links_view.list(now);
    out.emplace_back();
    append(out, lay_out(links, nullptr, width, static_cast<int>(links.rows.size()) + 1));
  }
  append(out, {{}, rule("Findings", width)});
  for (const auto& finding : now.judged.findings)
    append(out, finding_lines(now, *finding));
  if (now.judged.findings.empty())
    out.emplace_back(" none", tone::faint);
  if (!seen.journal().entries().empty()) { // it comes late while a member hangs, and is not waited for
    append(out, {{}, rule("Journal", width)});
    append(out, journal_tail(now, entries));
  }
  return fitted(std::move(out), width);
}

} // namespace holdfast::cli::console
