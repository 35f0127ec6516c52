// The actors of all members, as a list or as the tree of supervision, and the messages of one of them.
#include "tools/console/screens/view.hpp"

#include "tools/console/screens/inspection.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::cli::console {

namespace {

/// The actor of a link has the other member's id in its name.
std::string actor_title(const model& seen, const std::string& actor) {
  for (const auto& one : seen.members()) {
    if (const auto at = actor.find(one.id); !one.id.empty() && at != std::string::npos)
      return std::string{actor}.replace(at, one.id.size(), one.name);
  }
  return actor;
}

tone tone_of_state(const std::string& state) {
  if (state == "idle" || state == "working")
    return state == "idle" ? tone::plain : tone::good;
  return state == "failed" ? tone::bad : state == "stopped" ? tone::faint : tone::warning;
}

std::string doing_now(const line& actor) {
  if (!actor.text("Now").empty())
    return actor.text("Now") + ", for " + as_micros(actor.number("NowUs"));
  return tone_of_state(actor.text("State")) >= tone::warning ? actor.text("LastError") : "";
}

row actor_row(const scene& now, const member& of, const line_ptr& actor, std::size_t depth) {
  const auto& name = actor->text("Actor");
  auto restarts = number_cell(actor->number("Restarts"), as_count);
  if (restarts.order > 0 && actor->whole("LastErrorMs") > 0) {
    const auto ago = as_span(now.seen.now_ms() - actor->whole("LastErrorMs"));
    restarts = {fmt::format("{} ({})", restarts.text, ago.substr(0, ago.find(' '))), restarts.order,
                tone::warning};
  }
  return {of.id + " " + name,
          of.id,
          actor,
          {{of.name},
           {std::string(2 * depth, ' ') + actor_title(now.seen, name)},
           {actor->text("State"), 0, tone_of_state(actor->text("State"))},
           number_cell(actor->number("Mailbox"), as_count),
           number_cell(actor->number("High"), as_count),
           number_cell(actor->number("PerSecond"), as_count),
           number_cell(actor->number("BusyPercent"), as_percent),
           measured_cell(actor->number("MeanUs"), as_micros),
           measured_cell(actor->number("P99Us"), as_micros),
           measured_cell(actor->number("WaitUs"), as_micros),
           restarts,
           {doing_now(*actor)}}};
}

/// The names from the root down to the actor. Sorted by them, children follow their parent.
std::vector<std::string> lineage(const member& of, const line& actor) {
  constexpr std::size_t deepest = 8; // parents that a member tells may form a ring
  std::vector<std::string> out{actor.text("Actor")};
  for (const line* at = &actor; out.size() < deepest;) {
    const auto parent = std::find_if(of.actors.begin(), of.actors.end(), [at](const line_ptr& one) {
      return one->text("Actor") == at->text("Parent");
    });
    if (parent == of.actors.end() || parent->get() == at)
      break;
    at = parent->get();
    out.insert(out.begin(), at->text("Actor"));
  }
  return out;
}

table actor_list(const scene& now) {
  table out{{{"MEMBER", holds::word},
             {"ACTOR", holds::word},
             {"STATE", holds::word},
             {"QUEUE"},
             {"PEAK", holds::number, 7},
             {"MSG/s", holds::number, 1},
             {"BUSY", holds::number, 3},
             {"MEAN", holds::number, 6},
             {"p99", holds::number, 5},
             {"WAIT", holds::number, 4},
             {"RESTARTS", holds::number, 2},
             {"NOW", holds::sentence, 8}},
            {},
            "no member has reported its actors"};
  for (const auto& of : now.seen.members()) {
    if (!now.seen.answers(of)) {
      out.rows.push_back(member_row(now, of));
      out.rows.back().facts = nullptr;
      continue;
    }
    std::map<std::vector<std::string>, line_ptr> in_order;
    for (const auto& actor : of.actors)
      in_order[now.tree ? lineage(of, *actor) : std::vector{actor->text("Actor")}] = actor;
    for (const auto& [names, actor] : in_order)
      out.rows.push_back(actor_row(now, of, actor, names.size() - 1));
  }
  return out;
}

std::string words_sentence(const line& actor) {
  const auto rates = actor.numbers_in("Words");
  std::vector<std::pair<std::string, double>> busiest{rates.begin(), rates.end()};
  std::stable_sort(busiest.begin(), busiest.end(),
                   [](const auto& a, const auto& b) { return a.second > b.second; });
  std::string out;
  for (const auto& [word, rate] : busiest)
    out += fmt::format("{}{} {}/s", out.empty() ? "" : "  ", word, as_count(rate));
  return out.empty() ? "no messages" : out;
}

/// The newest first.
screen traced_messages(const scene& now, const member& of, const std::string& actor) {
  screen out;
  const auto is_shown = [&](const line& one) { return one.text("Actor") == actor && one.whole("Id") >= now.trace_id; };
  for (auto at = of.messages.rbegin(); at != of.messages.rend() && is_shown(**at); ++at)
    out.push_back(message_line(**at));
  if (of.traced && is_shown(*of.traced))
    out.insert(out.begin(), text_line{fmt::format(" the trace has ended: {} shown, {} omitted",
                                                  as_count(of.traced->number("Shown")),
                                                  as_count(of.traced->number("LeftOut"))),
                                      tone::faint});
  return out;
}

screen actor_page(const scene& now, const row& chosen, bool inspects) {
  if (!chosen.facts)
    return cluster_view.inside(now, chosen);
  const line& actor = *chosen.facts;
  const member& of = *now.seen.find(chosen.member);
  screen out{rule(actor_title(now.seen, actor.text("Actor")) + " on " + of.name, now.width)};
  const auto doing = actor.text("Now").empty() ? "" : " at " + doing_now(actor);
  append(out, labelled(now, "state",
                       fmt::format("{}{}; start {}, up {}; {} queued, peak {}", actor.text("State"), doing,
                                   actor.whole("Restarts") + 1,
                                   as_span(now.seen.now_ms() - actor.whole("StartedMs")),
                                   actor.whole("Mailbox"), actor.whole("High"))));
  std::string ties = actor.text("Parent").empty() ? "the root" : "parent " + actor.text("Parent");
  for (const auto& [key, words] :
       {std::pair{"Watches", "; watches "}, std::pair{"WatchedBy", "; watched by "}})
    ties += actor.list(key).empty() ? "" : words + actor_title(now.seen, actor.joined(key));
  append(out, labelled(now, "relations", ties));
  if (!actor.text("LastError").empty())
    append(out,
           labelled(now, "last error",
                    as_moment(actor.whole("LastErrorMs"), now.seen.now_ms()) + " " + actor.text("LastError"),
                    tone::warning));
  if (inspects && of.inspection && of.inspection->text("Actor") == actor.text("Actor")) {
    append(out, inspection_lines(now, *of.inspection));
    return out;
  }
  append(out, labelled(now, "by type", words_sentence(actor)));
  append(out, traced_messages(now, of, actor.text("Actor")));
  return out;
}

screen inside_actor(const scene& now, const row& chosen) {
  return actor_page(now, chosen, !now.traces);
}

screen below_actors(const scene& now, const row* chosen, int) {
  return chosen != nullptr && chosen->facts ? actor_page(now, *chosen, false) : screen{};
}

} // namespace

const view actors_view{"actors",   "Actors",     "T tree  t trace", "k kill  z suspend  r resume",
                       actor_list, below_actors, inside_actor,      11};

} // namespace holdfast::cli::console
