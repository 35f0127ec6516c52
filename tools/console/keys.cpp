#include "tools/console/keys.hpp"

#include "util/json_text.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::cli::console {

namespace {

constexpr std::size_t longest_typed = 200;
constexpr std::int64_t short_step_ms = 5'000;
constexpr std::int64_t long_step_ms = 60'000;

void type_into(std::string& typed, int key) {
  if (key == key_erase) {
    while (!typed.empty() && (static_cast<unsigned char>(typed.back()) & 0xC0U) == 0x80U) // UTF-8 goes on
      typed.pop_back();
    typed.resize(typed.size() - (typed.empty() ? 0 : 1));
  } else if (key >= ' ' && key < key_up && typed.size() < longest_typed) {
    typed += static_cast<char>(key);
  }
}

class key_press {
public:
  key_press(console_state& state, const model& seen, int width, int height)
      : state_{state}, now_{seen, judge(seen), width, state.tree, state.traces, state.paused ? 0 : state.trace_id}, list_{shown_list(now_, state)},
        chosen_{chosen_row(list_, state)}, looks_{state.lists[state.shown]}, page_{std::max(
                                                                                 height - frame_lines, 2)} {}

  wish answer(int key) {
    if (state_.asks == asking::trace_filter) {
      type_into(state_.trace_filter, key);
      if (key == key_escape)
        state_.trace_filter.clear();
      else if (key != key_enter)
        return {};
      state_.asks = asking::nothing;
      return trace();
    }
    if (state_.asks == asking::filter) {
      type_into(looks_.filter, key);
      if (key == key_escape)
        looks_.filter.clear();
      state_.asks = key == key_enter || key == key_escape ? asking::nothing : asking::filter;
      return {};
    }
    const bool consents = state_.asks == asking::consent && key == 'y';
    const bool has_reason = state_.pending.verb == "transfer" || state_.pending.force;
    if (consents && !has_reason) {
      state_.asks = asking::reason;
    } else if (consents || (state_.asks == asking::reason && key == key_enter)) {
      state_.asks = asking::nothing;
      return may_change() ? wish{wish::kind::change, 0, {}, state_.pending} : wish{};
    } else if (state_.asks == asking::consent || key == key_escape) {
      state_.asks = asking::nothing;
      state_.notice = "Nothing was done.";
    } else {
      type_into(state_.pending.why, key);
    }
    return {};
  }

  wish act(int key) {
    switch (key) {
    case 'q':
      return {wish::kind::quit};
    case 'p':
      return {wish::kind::pause};
    case 'w':
      return {wish::kind::save};
    case '[':
    case ']':
      return {wish::kind::travel, key == '[' ? -short_step_ms : short_step_ms};
    case '{':
    case '}':
      return {wish::kind::travel, key == '{' ? -long_step_ms : long_step_ms};
    case 't':
      return trace();
    case key_enter:
      return go_inside();
    case 'h':
      ask_to_hand_over();
      break;
    case 'k':
    case 'z':
    case 'r':
      ask_about_actor(key);
      break;
    default:
      move(key);
      choose(key);
    }
    return {};
  }

private:
  void move(int key) {
    constexpr int to_the_end = 1'000'000;
    const std::map<int, int> steps{{key_up, -1},
                                   {key_down, 1},
                                   {key_page_up, 1 - page_},
                                   {key_page_down, page_ - 1},
                                   {key_home, -to_the_end},
                                   {key_end, to_the_end}};
    const auto step = steps.find(key);
    if (step == steps.end())
      return;
    if (const auto opened = opened_page(now_, state_, chosen_); !opened.empty()) {
      state_.scrolled =
          std::clamp(state_.scrolled + step->second, 0, std::max(static_cast<int>(opened.size()) - page_, 0));
    } else if (chosen_ != nullptr) {
      const auto last = std::ssize(list_.rows) - 1;
      const auto to = std::clamp<std::ptrdiff_t>(chosen_ - list_.rows.data() + step->second, 0, last);
      const bool follows = views[state_.shown]->newest_last && to == last && !looks_.reversed && !looks_.sort;
      looks_.chosen = follows ? "" : (list_.rows.begin() + to)->key;
      looks_.held.clear();
      if (looks_.sort)
        std::transform(list_.rows.begin(), list_.rows.end(), std::back_inserter(looks_.held),
                       [](const row& one) { return one.key; });
    }
  }

  void choose(int key) {
    if (key >= '0' && key <= '9') {
      show(key == '0' ? std::size_t{at_links} : static_cast<std::size_t>(key - '1'));
    } else if (key == key_tab || key == key_right || key == key_left) {
      show((state_.shown + (key == key_left ? views.size() - 1 : 1)) % views.size());
    } else if (key == '?') {
      state_.help = !state_.help;
      state_.scrolled = 0;
    } else if (key == key_escape) {
      go_back();
    } else if (key == '/' && state_.shown == at_actors && state_.inside && state_.traces) {
      state_.asks = asking::trace_filter;
      state_.trace_filter.clear();
    } else if (key == '/') {
      show(state_.shown);
      state_.asks = asking::filter;
      looks_.filter.clear();
    } else if (key == 's' || key == 'S') {
      sort(key == 'S');
    } else if (key == 'T') {
      show(at_actors);
      state_.tree = !state_.tree;
      state_.lists[at_actors].sort.reset();
      state_.lists[at_actors].held.clear();
    } else if (key == 'm') {
      const auto& all = now_.seen.members();
      const auto* only = now_.seen.find(state_.member);
      const auto next = only == nullptr ? 0 : only - all.data() + 1;
      state_.member = next < std::ssize(all) ? (all.begin() + next)->id : "";
    }
  }

  void show(std::size_t which) {
    state_.shown = which;
    state_.inside = state_.help = false;
    state_.scrolled = 0;
  }

  void sort(bool turns_round) {
    show(state_.shown);
    looks_.held.clear();
    looks_.chosen.clear();
    if (turns_round) {
      looks_.reversed = !looks_.reversed;
      return;
    }
    const std::size_t next = looks_.sort ? *looks_.sort + 1 : 0;
    looks_.sort = next < list_.columns.size() ? std::optional{next} : std::nullopt;
  }

  void go_back() {
    state_.scrolled = 0;
    if (std::exchange(state_.help, false) || std::exchange(state_.inside, false))
      return;
    looks_ = {looks_.chosen, "", std::nullopt, false, {}};
    state_.member.clear();
  }

  wish go_inside() {
    if (chosen_ == nullptr || state_.help || state_.inside)
      return {};
    looks_.chosen = chosen_->key;
    if (state_.shown == at_waits) {
      const line& cause = chosen_->facts->list("Steps").back();
      const auto* of = now_.seen.find(cause.text("Member"));
      if (of != nullptr && now_.seen.answers(*of)) {
        state_.lists[at_actors] = {of->id + " " + cause.text("Actor"), "", std::nullopt, false, {}};
        state_.member.clear();
        state_.shown = at_actors;
      }
    }
    state_.inside = true;
    state_.traces = false;
    state_.trace_filter.clear();
    state_.scrolled = 0;
    if (state_.shown == at_writes && !state_.replays && !state_.paused)
      return {wish::kind::trace, 0, trace_of_write(chosen_->facts->whole("Index"))};
    return {};
  }

  /// Says why not, when it may not.
  bool may_trace() {
    state_.notice = state_.replays              ? "This is a recording: cluster controls are disabled."
                    : state_.paused             ? "The view is paused: press p to resume."
                    : !now_.seen.lost().empty() ? "No member is reachable."
                    : !now_.seen.hello().flag("MayControl")
                        ? "This console is read-only: its user is not a superuser."
                        : "";
    return state_.notice.empty();
  }

  bool may_change() {
    if (!state_.read_only)
      return may_trace();
    state_.notice = "This console is read-only.";
    return false;
  }

  /// The cursor falls to another row when its own has gone. That one is not meant.
  bool has_actor() {
    const bool has = state_.shown == at_actors && !state_.help && chosen_ != nullptr && chosen_->facts &&
                     (!state_.inside || chosen_->key == looks_.chosen);
    if (!has)
      state_.notice = "Select an actor in view 2 first.";
    return has;
  }

  wish trace() {
    if (state_.shown == at_writes)
      return {may_change() ? wish::kind::probe : wish::kind::nothing};
    if (!may_trace() || !has_actor())
      return {};
    (void)go_inside();
    state_.traces = true;
    state_.scrolled = 0;
    return {wish::kind::trace, 0, actor_command("trace", chosen_->facts->text("Actor"), chosen_->member, state_.trace_filter)};
  }

  std::string who_can_take_over() const {
    std::vector<std::string> names;
    for (const auto* one : successors(now_.seen))
      names.push_back(one->name);
    return names.empty() ? "NO OTHER MEMBER can take it"
                         : fmt::format("{} can take it", fmt::join(names, " or "));
  }

  void ask(control what, std::string question) {
    state_.pending = std::move(what);
    state_.question = std::move(question);
    state_.asks = asking::consent;
  }

  void ask_to_hand_over() {
    if (!may_change())
      return;
    const member* active = now_.judged.active;
    const auto fit = successors(now_.seen);
    if (active == nullptr || fit.empty()) {
      state_.notice =
          active == nullptr ? "No member is active." : "No other member can take the active role.";
      return;
    }
    const bool lists_members = state_.shown == at_cluster || state_.shown == at_address;
    const member* to = lists_members && chosen_ != nullptr ? now_.seen.find(chosen_->member) : nullptr;
    const bool named = std::find(fit.begin(), fit.end(), to) != fit.end();
    ask({"transfer", "", named ? to->id : "", "", false},
        fmt::format("Switch over? {} gives up the active role; {}. Writes pause briefly.", active->name,
                    named ? to->name + " takes it" : who_can_take_over()));
  }

  void ask_about_actor(int key) {
    if (!may_change() || !has_actor())
      return;
    const auto& actor = chosen_->facts->text("Actor");
    const auto name = now_.seen.name_of(chosen_->member);
    const bool failed = chosen_->facts->text("State") == "failed";
    const char* verb = key == 'k' ? "kill" : key == 'z' ? "suspend" : failed ? "revive" : "resume";
    std::string question =
        key == 'k'
            ? fmt::format("Kill {} on {}? Its supervisor restarts it and the actors that depend on it.",
                          actor, name)
        : key == 'z'
            ? fmt::format(
                  "Suspend {} on {}? It handles no messages until it is resumed, for a minute at most.",
                  actor, name)
        : failed ? fmt::format("Revive {} on {}? It is restarted with its group.", actor, name)
                 : fmt::format("Resume {} on {}? It handles its queued messages.", actor, name);
    if (key != 'r' && now_.judged.active != nullptr && now_.judged.active->id == chosen_->member)
      question += fmt::format(" If {} cannot serve without it, it gives up the active role; {}.", name,
                              who_can_take_over());
    looks_.chosen = chosen_->key;
    ask({verb, actor, chosen_->member, "", false}, std::move(question));
  }

  console_state& state_;
  const scene now_;
  const table list_;
  const row* chosen_;
  list_state& looks_;
  int page_; ///< lines of the view
};

} // namespace

wish press(console_state& state, const model& seen, int key, int width, int height) {
  if (key == key_resized)
    return {};
  state.notice.clear();
  key_press pressed{state, seen, width, height};
  return state.asks == asking::nothing ? pressed.act(key) : pressed.answer(key);
}

command trace_of_write(std::int64_t index) {
  return {"trace", fmt::format(R"("Write":{})", index)};
}

command actor_command(std::string verb, const std::string& actor, const std::string& member, const std::string& filter) {
  return {std::move(verb), fmt::format(R"("Actor":{},"Members":[{}]{})", msg::json_string(actor), msg::json_string(member),
                                       filter.empty() ? "" : R"(,"Filter":)" + msg::json_string(filter))};
}

std::optional<command> refresh_of(const console_state& state, const model& seen) {
  if (state.paused || !seen.hello().flag("MayControl"))
    return std::nullopt;
  if (state.shown == at_waits)
    return why_waiting;
  const auto& key = state.lists[at_actors].chosen; // "MEMBER ACTOR"
  const auto blank = key.find(' ');
  if (state.shown != at_actors || !state.inside || state.traces || blank == std::string::npos)
    return std::nullopt;
  return actor_command("inspect", key.substr(blank + 1), key.substr(0, blank));
}

} // namespace holdfast::cli::console
