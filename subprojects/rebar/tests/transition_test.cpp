// Random workflows, writes, boots and agents against the machine's transition function.
#include "rebar/jobs/task_list.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <random>

namespace {

using namespace holdfast::api;

/// A machine and its host. The host runs one bootenv until it boots again, and its agents ask for jobs at any time.
class simulated_machine {
public:
  explicit simulated_machine(unsigned seed) : random_(seed) {
    sources_.stage = [this](const std::string& name) { return std::optional(stages_[name]); };
    sources_.stages_of = [this](const std::string&) { return std::optional(workflow_); };
    list_.boot_env = running_;
    list_.base_context = any_context();
    assign();
  }

  void step() {
    switch (random_() % 16) {
    case 0:
      return random_() % 3 == 0 ? assign() : force_boot_env();
    case 1:
      return rewind();
    case 2:
    case 3:
    case 4:
      return boot();
    default:
      return busy_ ? end_job() : ask();
    }
  }

  int jobs = 0;
  int bounded_resets = 0;

private:
  struct task_home {
    std::string boot_env; ///< empty: any
    std::string context;
    int boots = 0; ///< bootenv changes before it
  };

  std::string pick(const std::vector<std::string>& all) { return all[random_() % all.size()]; }
  std::string any_context() { return pick({"", "", "box"}); }

  void write(const task_list& wanted, bool force) {
    const auto verdict =
        transition(&list_, machine_write{wanted, force, random_() % 2 == 0, busy_}, sources_);
    if (!verdict.refusal.empty())
      return;
    if (verdict.list.current != list_.current)
      done_ = is_current_ = false;
    list_ = verdict.list;
  }

  void assign() {
    task_home home{"", list_.base_context};
    workflow_.clear();
    for (auto stages = 1 + random_() % 4; stages > 0; --stages) {
      auto& stage = stages_[workflow_.emplace_back("s" + std::to_string(++names_))];
      stage.boot_env = pick({"", "live", "os-install", "local"});
      if (!stage.boot_env.empty() && std::exchange(home.boot_env, stage.boot_env) != stage.boot_env)
        ++home.boots;
      for (auto entries = random_() % 4; entries > 0; --entries) {
        if (random_() % 4 == 0)
          stage.tasks.push_back("context:" + (home.context = any_context()));
        else
          homes_[stage.tasks.emplace_back("t" + std::to_string(++names_))] = home;
      }
    }
    auto wanted = list_;
    wanted.workflow = "w" + std::to_string(++names_);
    write(wanted, false);
    boots_ = 0;
  }

  void force_boot_env() {
    auto wanted = list_;
    wanted.boot_env = pick({"live", "local"});
    write(wanted, true);
  }

  /// To a position that a user names, which may repeat earlier bootenvs.
  void rewind() {
    auto wanted = list_;
    wanted.current = static_cast<std::int64_t>(random_() % 8);
    write(wanted, random_() % 2 == 0);
    if (list_.current == wanted.current)
      boots_ = 0;
  }

  void boot() {
    if (busy_)
      list_ = transition(&list_, job_end{true}, sources_).list;
    busy_ = false;
    running_ = list_.boot_env;
    auto wanted = list_;
    wanted.runnable = true;
    wanted.current = random_() % 2 == 0 ? -1 : wanted.current;
    write(wanted, random_() % 2 == 0);
    REQUIRE(list_.boot_env == running_);
    bounded_resets += list_.current != wanted.current ? 1 : 0;
  }

  void ask() {
    if (!list_.runnable)
      return;
    const auto context = any_context();
    const auto verdict = transition(&list_, job_request{context, done_}, sources_);
    done_ = done_ && verdict.list.current == list_.current;
    list_ = verdict.list;
    if (!verdict.makes_job || !verdict.failure.empty())
      return;
    const auto& home = homes_.at(list_.tasks.at(static_cast<std::size_t>(list_.current)));
    REQUIRE(running_ == (home.boot_env.empty() ? list_.boot_env : home.boot_env));
    REQUIRE(context == home.context);
    REQUIRE(home.boots >= std::exchange(boots_, home.boots));
    busy_ = is_current_ = true;
    ++jobs;
  }

  void end_job() {
    const bool failed = random_() % 8 == 0;
    list_ = transition(&list_, job_end{failed, is_current_}, sources_).list;
    busy_ = false;
    done_ = !failed && is_current_;
  }

  std::mt19937 random_;
  task_sources sources_;
  std::map<std::string, stage_content> stages_;
  std::vector<std::string> workflow_;
  std::map<std::string, task_home> homes_;
  task_list list_;
  std::string running_ = "local";
  int names_ = 0;
  int boots_ = 0; ///< of the last task that ran
  bool busy_ = false;
  bool is_current_ = false;
  bool done_ = false;
};

} // namespace

TEST_CASE("a task runs only in its bootenv and context, and no reset repeats an earlier bootenv") {
  int jobs = 0;
  int bounded_resets = 0;
  for (unsigned seed = 1; seed <= 500; ++seed) {
    CAPTURE(seed);
    simulated_machine machine(seed);
    for (int step = 0; step < 300; ++step)
      machine.step();
    jobs += machine.jobs;
    bounded_resets += machine.bounded_resets;
  }
  CHECK(jobs > 5000);
  CHECK(bounded_resets > 1000);
}
