#include "tools/console/screens/write_steps.hpp"

#include "tools/console/screens/table.hpp"
#include "tools/console/write_path.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::cli::console {

namespace {

std::string as_millis(std::int64_t us) {
  return fmt::format("{:.2f}", static_cast<double>(us) / 1000);
}

bool crosses_members(const write_path& path, const write_step& one) {
  return one.cause && path.steps[*one.cause].node != one.node;
}

/// What took the time that ends with this step.
std::string work_before(const model& seen, const write_path& path, const write_step& one) {
  const auto name = seen.name_of(one.node);
  if (crosses_members(path, one))
    return fmt::format("the network from {} to {}", seen.name_of(path.steps[*one.cause].node), name);
  static const std::map<std::string, std::string> works{{"synced", "sync"},        {"planned", "planning"},
                                                        {"proposed", "proposing"}, {"committed", "commit"},
                                                        {"applied", "applying"},   {"answered", "response"},
                                                        {"sent", "sending"},       {"sent on", "forwarding"}};
  const auto found = works.find(one.step);
  return (found != works.end() ? found->second : "the wait until '" + one.step + "'") + " on " + name;
}

table step_table(const model& seen, const write_path& path, const write_step* slowest, int width) {
  table out{
      {{"AT ms"}, {"MEMBER", holds::word}, {"STEP", holds::word}, {"TOOK ms"}, {"", holds::sentence, 1}},
      {},
      ""};
  std::int64_t end_us = 1;
  for (const auto& one : path.steps)
    end_us = std::max(end_us, one.at_us);
  const auto column_of = [&](std::int64_t at_us) {
    const int room = std::max(width - 66, 12);
    return static_cast<std::int64_t>(static_cast<double>(at_us) / static_cast<double>(end_us) * room);
  };
  for (const auto& one : path.steps) {
    const tone look = &one == slowest ? tone::warning : one.awaited ? tone::plain : tone::faint;
    const auto peer = one.peer.empty() || one.step == "told"
                          ? ""
                          : (one.step == "heard" ? " from " : " to ") + seen.name_of(one.peer);
    const auto from = column_of(one.at_us - one.took_us);
    const auto bar = repeated(" ", from) + repeated(one.awaited ? "█" : "─",
                                                    std::max<std::int64_t>(1, column_of(one.at_us) - from));
    const auto took = one.cause ? (crosses_members(path, one) ? "~" : "") + as_millis(one.took_us) : "";
    out.rows.push_back({"",
                        one.node,
                        nullptr,
                        {{as_millis(one.at_us), 0, look},
                         {seen.name_of(one.node), 0, look},
                         {one.step + peer, 0, look},
                         {one.awaited || took.empty() ? took : "(" + took + ")", 0, look},
                         {one.cause ? bar : "", 0, look}}});
  }
  return out;
}

text_line write_title(const model& seen, std::int64_t index, const write_path& path) {
  text_line out{fmt::format(" write {}   took {} ms", index, as_millis(path.took_us)), tone::strong};
  if (const auto found = seen.writes().find(index); found != seen.writes().end()) {
    const line& told = *found->second;
    out.add(fmt::format("   {} {}", told.text("Method"), told.text("Path")));
    out.add(told.text("Principal").empty() ? "" : "   by " + told.text("Principal"));
  }
  return out;
}

} // namespace

screen write_steps(const model& seen, std::int64_t index, int width) {
  const auto path = join_marks(seen.marks_of(index));
  if (path.steps.empty())
    return {text_line{fmt::format(" no member has reported the steps of write {}", index), tone::faint}};
  // A follower learns of a commit with the next message, whenever that is due: nothing is slow meanwhile.
  const auto longest = [&path](bool awaited_alone) {
    const auto weight = [awaited_alone](const write_step& one) {
      return std::pair{one.awaited || (!awaited_alone && one.step != "committed"), one.took_us};
    };
    return &*std::max_element(
        path.steps.begin(), path.steps.end(),
        [&weight](const write_step& a, const write_step& b) { return weight(a) < weight(b); });
  };
  const write_step* slowest = longest(false);
  screen out{write_title(seen, index, path)};
  const auto say = [&](const std::string& words, tone look) {
    append(out, wrapped(text_line{" "}, words, width, look));
  };
  say(fmt::format("slowest step: {}, {} ms{}", work_before(seen, path, *slowest), as_millis(slowest->took_us),
                  slowest->awaited ? "" : "; the response did not wait for it"),
      tone::warning);
  if (!slowest->awaited)
    say(fmt::format("slowest blocking step: {}, {} ms", work_before(seen, path, *longest(true)),
                    as_millis(longest(true)->took_us)),
        tone::plain);
  append(out, lay_out(step_table(seen, path, slowest, width), nullptr, width,
                      static_cast<int>(path.steps.size()) + 1));
  for (const auto& one : seen.members()) {
    if (std::none_of(path.steps.begin(), path.steps.end(),
                     [&one](const write_step& step) { return step.node == one.id; }))
      say(one.name + (seen.answers(one) ? " has no trace of it" : " does not respond"), tone::warning);
  }
  say("( ) not waited for   ~ between two clocks, " +
          (path.error_us < 0 ? "whose offset is not measured"
                             : "accurate to " + as_millis(path.error_us) + " ms"),
      tone::faint);
  return out;
}

} // namespace holdfast::cli::console
