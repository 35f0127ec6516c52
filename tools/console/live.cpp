#include "tools/console/live.hpp"

#include "tools/client/actor_control.hpp"
#include "tools/client/documents/printable.hpp"
#include "tools/console/display.hpp"
#include "tools/console/keys.hpp"
#include "util/http_status.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <thread>

namespace holdfast::cli::console {

namespace {

using steady = std::chrono::steady_clock;

constexpr std::chrono::milliseconds between_keys{40};
constexpr std::chrono::seconds between_slow_writes{10};
constexpr std::chrono::milliseconds until_late_marks{300};
constexpr std::size_t live_bytes = std::size_t{32} << 20;
constexpr std::size_t replay_bytes = std::size_t{512} << 20;

class live_console {
public:
  /// Without `cluster` it plays `past` from its beginning.
  live_console(cluster_connection* cluster, recorder& record, timeline past, live_options options)
      : cluster_{cluster}, record_{record}, past_{std::move(past)}, state_{std::move(options.state)},
        lasts_{options.lasts}, terminal_{options.colours} {
    state_.live = cluster != nullptr;
    if (cluster == nullptr)
      go_to(past_.first_ms());
  }

  void run() {
    const auto began = steady::now();
    while (!lasts_ || steady::now() - began < *lasts_) {
      if (std::exchange(changed_, false))
        terminal_.show(drawn());
      if (cluster_ != nullptr)
        take_lines();
      else
        play();
      while (const auto key = terminal_.key()) {
        changed_ = true;
        const wish wished = press(state_, shown(), *key, terminal_.width(), terminal_.height());
        if (wished.what == wish::kind::quit)
          return;
        grant(wished);
      }
    }
  }

private:
  const model& shown() const { return then_ ? *then_ : past_.latest(); }

  screen drawn() {
    state_.behind_ms = then_ ? past_.latest().elapsed_ms() - moment_ms_ : 0;
    return draw(shown(), state_, terminal_.width(), terminal_.height());
  }

  void take_lines() {
    auto& lines = cluster_->lines();
    const auto end = lines.now() + between_keys;
    while (const auto one = lines.next(end - lines.now())) {
      record_.add(*one);
      past_.add(*one);
      const auto& kind = one->told->kind();
      changed_ = changed_ || (kind != "node" && kind != "actor" && kind != "link"); // `sampled` follows those
      if (kind == "refused")
        state_.notice = "Refused: " + one->told->text("Why");
      if (lines.now() >= end)
        break;
    }
    const bool lists_writes = state_.shown == at_writes && past_.latest().hello().flag("MayControl");
    if (lists_writes && steady::now() >= slow_writes_due_) {
      lines.ask(trace_of_slow_writes);
      slow_writes_due_ = steady::now() + between_slow_writes;
    }
    const auto refresh = refresh_of(state_, past_.latest());
    if (refresh && (refresh->fields != refreshed_ || (steady::now() >= refresh_due_ && lines.settled()))) {
      lines.ask(*refresh);
      refreshed_ = refresh->fields;
      refresh_due_ = steady::now() + std::chrono::seconds(1);
    }
    if (probed_ && steady::now() >= probed_->second)
      lines.ask(trace_of_write(std::exchange(probed_, std::nullopt)->first));
  }

  void play() {
    constexpr std::int64_t stride_ms = 250;
    std::this_thread::sleep_for(between_keys);
    const auto passed =
        std::chrono::duration_cast<std::chrono::milliseconds>(steady::now() - moved_at_).count();
    if (!state_.paused && passed >= stride_ms && moment_ms_ < past_.latest().elapsed_ms())
      go_to(moment_ms_ + passed);
  }

  void go_to(std::int64_t moment_ms) {
    moment_ms_ = std::clamp(moment_ms, past_.first_ms(), past_.latest().elapsed_ms());
    then_ = past_.at(moment_ms_);
    moved_at_ = steady::now();
    changed_ = true;
  }

  void pause(bool paused) {
    if (state_.replays)
      moved_at_ = steady::now();
    else if (!paused)
      then_.reset();
    else if (!then_)
      go_to(past_.latest().elapsed_ms());
    state_.paused = paused;
  }

  void travel(std::int64_t by_ms) {
    pause(true);
    go_to(moment_ms_ + by_ms);
    if (!state_.replays && by_ms > 0 && moment_ms_ == past_.latest().elapsed_ms())
      pause(false);
  }

  void grant(const wish& wished) {
    try {
      if (wished.what == wish::kind::pause)
        pause(!state_.paused);
      else if (wished.what == wish::kind::travel)
        travel(wished.by_ms);
      else if (wished.what == wish::kind::save)
        save();
      else if (wished.what == wish::kind::trace)
        trace(wished.trace);
      else if (wished.what == wish::kind::probe)
        probe();
      else if (wished.what == wish::kind::change)
        change(wished.change);
    } catch (const failure& error) {
      state_.notice = printable(error.what());
    }
  }

  void save() {
    const auto name =
        as_time(shown().now_ms(), "holdfast-%Y%m%d-%H%M%S-") + views[state_.shown]->name + ".txt";
    const auto words = plain_text(drawn(), false);
    std::unique_ptr<std::FILE, int (*)(std::FILE*)> file{std::fopen(name.c_str(), "wx"), std::fclose};
    if (!file || std::fputs(words.c_str(), file.get()) < 0 || std::fflush(file.get()) != 0)
      throw failure{"Cannot write " + name + ": " + std::strerror(errno)};
    state_.notice = "Written to " + name;
  }

  void trace(const command& what) {
    const bool of_actor = state_.shown == at_actors;
    if (of_actor && state_.trace_id != 0)
      cluster_->lines().ask({"stop", fmt::format(R"("Of":{})", state_.trace_id)});
    const auto id = cluster_->lines().ask(what);
    state_.trace_id = of_actor ? id : state_.trace_id;
  }

  void say_waiting() {
    state_.notice = "Waiting for the cluster…";
    terminal_.show(drawn());
  }

  void probe() {
    say_waiting();
    const auto done = cluster_->probe();
    cluster_->lines().ask(trace_of_write(done.index));
    probed_ = {done.index, steady::now() + until_late_marks};
    state_.lists[at_writes] = {std::to_string(done.index), "", std::nullopt, false, {}};
    state_.member.clear();
    state_.inside = true;
    state_.notice = fmt::format("The probe took {}, as this client measured it.",
                                as_micros(static_cast<double>(done.took_us)));
  }

  void change(const control& wanted) {
    say_waiting();
    request what = actor_control(wanted.actor, wanted.verb, wanted.member, wanted.why);
    if (wanted.verb == "transfer") {
      what.path = "system/consensus/transfer" + (wanted.member.empty() ? "" : "/" + wanted.member);
      what.parameters.clear();
    }
    if (wanted.force)
      what.parameters.emplace_back("force", "true");
    const reply answer = cluster_->change(std::move(what));
    if (answer.status == http_status::conflict && !wanted.force && wanted.verb != "transfer") {
      state_.notice.clear();
      state_.pending.force = true;
      state_.question = printable(error_text(answer)) + " Force it?";
      state_.asks = asking::consent;
    } else if (http_status::is_error(answer.status)) {
      throw failure{error_text(answer)};
    } else if (!answer.header("x-holdfast-pending").empty()) {
      state_.notice = "The switchover was accepted. The journal shows its outcome.";
    } else {
      const auto said = or_empty(line::parse(printable(answer.body))).text("Text");
      state_.notice = said.empty() ? "Done." : said;
    }
  }

  cluster_connection* cluster_;
  recorder& record_;
  timeline past_;
  console_state state_;
  std::optional<std::chrono::milliseconds> lasts_;
  display terminal_;
  std::optional<model> then_; ///< of moment_ms_; none: the latest is shown
  std::int64_t moment_ms_ = 0;
  steady::time_point moved_at_;
  steady::time_point slow_writes_due_;
  steady::time_point refresh_due_;
  std::string refreshed_; ///< the fields of the last such command
  std::optional<std::pair<std::int64_t, steady::time_point>>
      probed_; ///< its index, and when its marks are asked for again
  bool changed_ = true;
};

} // namespace

void show_live(cluster_connection& cluster, recorder& record, live_options options) {
  live_console{&cluster, record, timeline{live_bytes}, std::move(options)}.run();
}

void show_replay(const std::string& path, live_options options) {
  timeline past{replay_bytes};
  read_recording(path, [&past](const received& one) {
    past.add(one);
    return true;
  });
  recorder nothing{""};
  live_console{nullptr, nothing, std::move(past), std::move(options)}.run();
}

} // namespace holdfast::cli::console
