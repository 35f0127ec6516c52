// What is waiting in the cluster, and the chain of waits that leads to each cause.
#include "tools/console/screens/view.hpp"

#include <fmt/format.h>

namespace holdfast::cli::console {

namespace {

std::string step_text(const line& step) {
  return fmt::format("{} on {}: {}", step.text("Actor"), step.text("Name"), step.text("Text"));
}

table wait_list(const scene& now) {
  table out{{{"MEMBER", holds::word, 1},
             {"WAITING", holds::word},
             {"COUNT", holds::number, 2},
             {"FOR"},
             {"CAUSE", holds::sentence}},
            {},
            now.seen.hello().flag("MayControl") ? "no member has reported its waits"
                                                : "only superusers can see waits"};
  for (const auto& of : now.seen.members()) {
    if (!of.waits)
      continue;
    out.if_empty = "nothing has been waiting for 100 ms or more";
    for (const auto& chain : of.waits->list("Chains")) {
      const auto& steps = chain.list("Steps");
      if (steps.empty())
        continue;
      const auto& member = steps.front().text("Member");
      out.rows.push_back({member + " " + chain.text("Waiter") + " " + steps.back().text("Member") +
                              steps.back().text("Actor"),
                          member,
                          line_ptr(of.waits, &chain),
                          {{steps.front().text("Name")},
                           {chain.text("Waiter")},
                           number_cell(chain.number("Count"), as_count),
                           measured_cell(chain.number("ForMs") * 1000, as_micros),
                           {step_text(steps.back())}}});
    }
  }
  std::map<std::string, int> uses; // the cursor needs distinct keys
  for (auto& one : out.rows)
    one.key += std::to_string(++uses[one.key]);
  return out;
}

screen chain_lines(const scene& now, const row& chosen) {
  const line& chain = *chosen.facts;
  auto title = chain.text("Waiter") + " on " + chosen.cells.front().text;
  if (chain.whole("ForMs") > 0)
    title += ", for " + as_micros(chain.number("ForMs") * 1000);
  if (chain.whole("Count") > 1)
    title += fmt::format(", and {} like it", chain.whole("Count") - 1);
  screen out{rule(title, now.width)};
  for (const auto& step : chain.list("Steps")) {
    const bool is_cause = &step == &chain.list("Steps").back();
    append(out, wrapped(text_line{is_cause ? " cause " : "       ", tone::faint}, step_text(step), now.width,
                        is_cause ? tone::warning : tone::plain));
  }
  return out;
}

screen below_waits(const scene& now, const row* chosen, int) {
  screen out;
  for (const auto& one : wait_list(now).rows)
    if (chosen == nullptr || one.key == chosen->key)
      append(out, chain_lines(now, one));
  for (const auto& of : now.seen.members())
    if (of.waits && of.waits->whole("LeftOut") > 0)
      out.emplace_back(fmt::format("{} further waits are not shown.", of.waits->whole("LeftOut")));
  return out;
}

} // namespace

const view waits_view{"waits",     "Waits", "Enter inspect the cause", "", wait_list, below_waits,
                      chain_lines, 10};

} // namespace holdfast::cli::console
