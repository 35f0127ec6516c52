#include "tools/console/model.hpp"

#include <algorithm>
#include <iterator>

namespace holdfast::cli::console {

namespace {

constexpr std::size_t most_of_a_kind = 1000; // lines of a sample, findings, messages, marks, writes
constexpr std::size_t ended_kept = 20;
constexpr std::size_t short_id = 8;
/// A member is overdue after both: the pace of samples is the client's choice.
constexpr std::int64_t overdue_rounds = 3;
constexpr std::int64_t overdue_ms = 3000;
/// A clock that moves further between two lines was set.
constexpr std::int64_t longest_step_ms = 3'600'000;

void push_bounded(std::deque<line_ptr>& into, const line_ptr& told, std::size_t most) {
  into.push_back(told);
  if (into.size() > most)
    into.pop_front();
}

void chart(member& of, std::int64_t at_ms, std::size_t which, double amount) {
  auto& highest = of.past[at_ms / slot_ms][which];
  highest = std::max(highest, static_cast<float>(amount));
  of.past.erase(of.past.begin(), of.past.upper_bound(of.past.rbegin()->first - slots_kept));
}

void apply_history(member& of, const line& told) {
  const auto every_ms = std::clamp<std::int64_t>(told.whole("EveryMs"), 1, longest_step_ms);
  for (std::size_t which = 0; which < charted.size(); ++which) {
    const auto& amounts = told.list(charted[which]);
    auto at_ms = told.whole("LastMs") - std::ssize(amounts) * every_ms;
    for (const auto& amount : amounts)
      chart(of, at_ms += every_ms, which, amount.number(""));
  }
}

/// What it told is void until it tells it again.
void fall_silent(member& one) {
  one.sampled = false;
  one.coming.clear();
  one.findings.clear();
  one.inspection = one.waits = nullptr;
}

void apply_reach(member& of, const line_ptr& told) {
  if (told->kind() == "away") {
    of.away = told->flag("Away") ? told : nullptr;
    if (!of.away)
      of.unreachable.clear();
    else if (!of.direct)
      fall_silent(of);
    return;
  }
  if (of.direct)
    fall_silent(of);
  of.direct = told->flag("Direct");
  of.unreachable = told->text("Why");
}

} // namespace

void model::apply(const line_ptr& told) {
  const auto& kind = told->kind();
  if (kind == "hello")
    greet(told);
  keep_time(*told);
  if (kind == "relay")
    return lose_relay(*told);
  if (kind == "done" || kind == "refused") // one member may have refused, and the others answered
    watching_ = watching_ || told->whole("Id") == watch_id;
  if (kind == "gap")
    dropped_ = std::min(dropped_ + told->whole("Dropped"), std::int64_t{1} << 53);
  const auto of = std::find_if(members_.begin(), members_.end(),
                               [&told](const member& one) { return one.id == told->text("Node"); });
  if (of == members_.end())
    return;
  if (kind == "away" || kind == "direct")
    apply_reach(*of, told);
  else if (kind == "finding")
    apply_finding(*of, told);
  else if (kind == "journal")
    journal_.add(told);
  else if (kind == "inspection")
    of->inspection = told;
  else if (kind == "waits")
    of->waits = told;
  else if (kind == "history")
    apply_history(*of, *told);
  else if (kind == "write" || kind == "mark" || kind == "message" || kind == "traced")
    apply_trace(*of, told);
  else
    apply_sample(*of, told);
}

void model::keep_time(const line& told) {
  const auto& kind = told.kind();
  const bool of_relay =
      (kind == "hello" || kind == "node" || kind == "sampled") && told.text("Node") == hello().text("Node");
  if (!of_relay && kind != "relay")
    return;
  const std::string clock = of_relay ? told.text("Node") : "client";
  const auto step = told.whole("TimeMs") - now_ms_;
  // Two clocks may differ by any amount. Their difference counts for a little, so that the change is a moment of its own.
  if (!clock_.empty())
    elapsed_ms_ += clock == clock_ ? std::clamp<std::int64_t>(step, 0, longest_step_ms)
                                   : std::clamp<std::int64_t>(step, 1, overdue_ms);
  clock_ = clock;
  now_ms_ = told.whole("TimeMs");
  round_ += kind == "sampled" ? 1 : 0;
}

void model::greet(const line_ptr& told) {
  hello_ = told;
  lost_.clear();
  std::vector<member> next;
  const auto take = [&](const std::string& id, const line& said) {
    const auto* before = find(id);
    auto& one = next.emplace_back(before != nullptr ? *before : member{});
    one.id = id;
    one.name = said.text("Name").empty() ? id.substr(0, short_id) : said.text("Name");
    one.url = said.text("ApiUrl");
    one.observer = said.flag("Observer");
    if (!one.sampled) {
      one.heard_ms = elapsed_ms_;
      one.heard_round = round_;
    }
  };
  for (const auto& said : told->list("Members")) {
    if (next.size() < most_of_a_kind)
      take(said.text("ConsensusID"), said);
  }
  if (std::none_of(next.begin(), next.end(), [&](const member& one) { return one.id == told->text("Node"); }))
    take(told->text("Node"), *told);
  std::sort(next.begin(), next.end(),
            [](const member& a, const member& b) { return std::tie(a.name, a.id) < std::tie(b.name, b.id); });
  members_ = std::move(next);
}

void model::lose_relay(const line& told) {
  lost_ = told.text("Why").empty() ? "the stream ended" : told.text("Why");
  watching_ = false;
  for (auto& one : members_) {
    fall_silent(one);
    one.away = nullptr;
    one.direct = false;
    one.unreachable.clear();
  }
}

void model::apply_sample(member& of, const line_ptr& told) {
  const auto& kind = told->kind();
  if (kind == "node") {
    of.node = told;
    for (std::size_t which = 0; which < charted.size(); ++which)
      chart(of, told->whole("TimeMs"), which, told->number(charted[which]));
  } else if (kind == "vip") {
    of.vip = told;
  } else if (kind == "file") {
    of.files = told;
  } else if ((kind == "actor" || kind == "link") && of.coming.size() < most_of_a_kind) {
    of.coming.push_back(told);
  } else if (kind == "sampled") {
    of.actors.clear();
    of.links.clear();
    for (const auto& one : std::exchange(of.coming, {}))
      (one->kind() == "actor" ? of.actors : of.links).push_back(one);
    of.sampled = true;
    of.unreachable.clear();
    of.heard_ms = elapsed_ms_;
    of.heard_round = round_;
  }
}

void model::apply_finding(member& of, const line_ptr& told) {
  const auto key_of = [](const line& one) { return one.text("Rule") + " " + one.text("Member"); };
  const auto key = key_of(*told);
  if (told->whole("Ended") == 0) {
    if (of.findings.size() < most_of_a_kind)
      of.findings[key] = told;
    return;
  }
  of.findings.erase(key);
  std::erase_if(ended_, [&](const line_ptr& one) { return key_of(*one) == key; });
  push_bounded(ended_, told, ended_kept);
}

void model::apply_trace(member& of, const line_ptr& told) {
  const auto& kind = told->kind();
  if (kind == "write") {
    auto& known = writes_[told->whole("Index")];
    if (!known || known->whole("TookUs") <= told->whole("TookUs"))
      known = told;
    if (writes_.size() > most_of_a_kind)
      writes_.erase(writes_.begin());
  } else if (kind == "mark") {
    std::erase_if(marks_, [&told](const line_ptr& one) { // the same write was traced before
      return one->whole("Index") == told->whole("Index") && one->whole("Id") != told->whole("Id") &&
             one->text("Node") == told->text("Node");
    });
    push_bounded(marks_, told, most_of_a_kind);
  } else {
    if (!of.messages.empty() && of.messages.back()->whole("Id") != told->whole("Id"))
      of.messages.clear();
    of.traced = kind == "traced" ? told : nullptr;
    if (kind == "message")
      push_bounded(of.messages, told, most_of_a_kind);
  }
}

void model::stop_waiting() {
  for (auto& one : members_) {
    if (!one.sampled && one.unreachable.empty())
      one.unreachable =
          one.away && !one.away->text("Why").empty() ? one.away->text("Why") : "no response in time";
  }
}

const member* model::find(const std::string& id) const {
  const auto found =
      std::find_if(members_.begin(), members_.end(), [&id](const member& one) { return one.id == id; });
  return found == members_.end() ? nullptr : &*found;
}

std::string model::name_of(const std::string& id) const {
  const auto* found = find(id);
  return found != nullptr ? found->name : id.substr(0, short_id);
}

bool model::overdue(const member& one) const {
  return round_ - one.heard_round > overdue_rounds && elapsed_ms_ - one.heard_ms > overdue_ms;
}

bool model::answers(const member& one) const {
  return one.sampled && !overdue(one);
}

std::string model::silence(const member& one) const {
  if (answers(one))
    return {};
  if (!lost_.empty())
    return "no stream";
  if (!one.unreachable.empty())
    return one.unreachable;
  if (!overdue(one))
    return {};
  return one.away && !one.away->text("Why").empty() ? one.away->text("Why") : "no data received";
}

bool model::complete() const {
  return hello_ && lost_.empty() && std::all_of(members_.begin(), members_.end(), [this](const member& one) {
           return answers(one) || !silence(one).empty();
         });
}

std::vector<line_ptr> model::marks_of(std::int64_t index) const {
  std::vector<line_ptr> out;
  std::copy_if(marks_.begin(), marks_.end(), std::back_inserter(out),
               [index](const line_ptr& one) { return one->whole("Index") == index; });
  return out;
}

} // namespace holdfast::cli::console
