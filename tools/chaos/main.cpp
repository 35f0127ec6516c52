// holdfast-chaos: runs scenario files against a cluster of its own making and judges what its clients saw.
#include "tools/chaos/cluster/cgroup.hpp"
#include "tools/chaos/cluster/child_process.hpp"
#include "tools/chaos/rehearsal/supervisor.hpp"
#include "tools/chaos/rehearsal/user_programs.hpp"
#include "tools/chaos/report/report.hpp"
#include "tools/chaos/scenario/scenario_parser.hpp"
#include "tools/chaos/scenario/scenario_words.hpp"
#include "tools/chaos/simulation/fingerprint.hpp"
#include "tools/chaos/simulation/sandbox.hpp"
#include "tools/chaos/simulation/scheduler.hpp"
#include "util/shell_word.hpp"

#include <CLI/CLI.hpp>
#include <boost/algorithm/string/replace.hpp>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <sstream>

namespace {

namespace fs = std::filesystem;
using namespace holdfast::chaos;

constexpr int failed = 1;
constexpr int wrong_use = 2;
constexpr int skipped = 77;

struct arguments {
  std::vector<std::string> files;
  std::string daemon;
  std::string unsafe_daemon;
  std::string cli;
  std::string disk_program;
  std::string previous;
  std::string backup;
  std::string recovery_key;
  std::string keep;
  std::uint64_t seed = 1;
  bool follow = false;
  bool keep_all = false;
  bool report_times = false;
  bool simulate = false;
  std::uint64_t seeds = 1;
  std::string replay; ///< set inside a simulation: the command that repeats it
  std::string text;   ///< of the scenario that is being run
};

std::string read_file(const std::string& name) {
  std::ifstream in(name, std::ios::binary);
  if (!in)
    throw scenario_error(name + ": cannot be read");
  std::ostringstream out;
  out << in.rdbuf();
  return out.str();
}

void write_file(const fs::path& name, const std::string& text) {
  std::ofstream out(name, std::ios::binary);
  out << text;
}

std::string beside(const char* name) {
  const auto self = fs::read_symlink("/proc/self/exe").parent_path();
  for (const auto& at : {self / name, self / ".." / "holdfastd" / name, self / ".." / "holdfast" / name}) {
    if (fs::exists(at))
      return fs::weakly_canonical(at).string();
  }
  return name;
}

abilities abilities_here(const arguments& given) {
  abilities out;
  out.simulation = given.simulate;
  out.previous_daemon = !given.previous.empty();
  out.root = ::geteuid() == 0;
  out.unsafe_daemon = fs::exists(given.unsafe_daemon);
  out.strace = program_exists("strace");
  out.clock_shift = fs::exists(beside("clock_shift.so"));
  out.cgroups = out.root && cgroups::usable();
  return out;
}

std::string shell_path(const fs::path& path) {
  return holdfast::util::shell_word(path.string());
}

std::string replay_command(const arguments& given, const scenario& what) {
  auto out = shell_path(fs::read_symlink("/proc/self/exe")) + " run" + (given.simulate ? " --simulate" : "") +
             " --seed " + std::to_string(given.seed) + " --daemon " + shell_path(program_path(given.daemon)) +
             " --cli " + shell_path(program_path(given.cli));
  if (!what.cluster.unsafe.empty())
    out += " --unsafe-daemon " + shell_path(program_path(given.unsafe_daemon));
  if (!given.previous.empty())
    out += " --previous " + shell_path(program_path(given.previous));
  for (const auto& [flag, path] : {std::pair(" --disk ", given.disk_program), {" --backup ", given.backup}, {" --recovery-key ", given.recovery_key}}) {
    if (!path.empty())
      out += flag + shell_path(fs::absolute(path));
  }
  if (!given.backup.empty()) // a failed run leaves a copy of the site's secrets there
    out += " --keep " + shell_path(fs::absolute(given.keep));
  return out + (given.report_times ? " --report-times " : " ") + shell_path(fs::absolute(what.file));
}

int run_one(const arguments& given, const scenario& what, const fs::path& folder) {
  run_options options;
  options.simulated = given.replay.empty() ? nullptr : simulation::map_world();
  options.daemon = given.daemon;
  options.cli = given.cli;
  options.unsafe_daemon = given.unsafe_daemon;
  options.disk_program = given.disk_program.empty() ? "" : fs::absolute(given.disk_program).string();
  options.clock_shift = beside("clock_shift.so");
  options.previous_daemon = given.previous;
  options.backup = given.backup;
  options.recovery_key = given.recovery_key;
  options.seed = given.seed;
  options.folder = folder;
  options.follow = given.follow;
  options.times = given.report_times ? time_bounds::reported : time_bounds::enforced;
  const auto run = run_scenario(what, options);
  if (!run.missing.empty()) {
    std::cerr << "skipped: " << what.file << ": " << run.missing << "\n";
    return skipped;
  }
  const auto repeat = given.replay.empty() ? replay_command(given, what) : given.replay;
  auto summary = summary_text(run, repeat);
  if (options.simulated != nullptr) {
    boost::replace_all(summary, simulation::run_path, given.keep); // the folder is copied there after the run
    if (!given.backup.empty())
      boost::replace_all(summary, given.backup, fs::read_symlink(given.backup).string());
    auto history = json_lines(run);
    history.erase(history.rfind("{\"kind\":\"verdict\"")); // that line has the path of the scenario
    summary += simulation::fingerprint(*options.simulated, history, folder);
  }
  std::cout << summary << std::flush;
  if (!run.passed() || given.keep_all) {
    write_file(folder / "run.jsonl", json_lines(run));
    write_file(folder / "report.html", html_page(run, repeat));
    write_file(folder / "summary.txt", summary);
    if (options.simulated == nullptr)
      std::cout << "  kept: " << folder.string() << "\n";
  }
  return run.passed() ? 0 : failed;
}

/// Starts this program again inside a simulation, where it finds the other programs under fixed names.
int simulate(const arguments& given, const scenario& what, const fs::path& folder) {
  const auto home = std::string(simulation::home_path) + "/";
  simulation::sandbox box;
  box.seed = given.seed;
  box.scenario = given.text;
  box.output = fs::absolute(folder);
  box.keeps_passed_run = given.keep_all;
  box.links = {{"simulation.so", beside("simulation.so")}, {"holdfast-chaos", fs::read_symlink("/proc/self/exe")},
               {"holdfastd", program_path(given.daemon)}, {"holdfast", program_path(given.cli)}};
  if (!what.cluster.unsafe.empty())
    box.links["holdfastd-unsafe"] = program_path(given.unsafe_daemon);
  const std::map<std::string, std::string> optional_files{
      {"previous", given.previous.empty() ? "" : program_path(given.previous)}, {"backup", given.backup}, {"recovery-key", given.recovery_key}};
  for (const auto& [option, path] : optional_files) {
    if (!path.empty())
      box.links[option] = fs::absolute(path);
  }
  for (const auto& [name, path] : box.links) {
    const bool hidden = fs::weakly_canonical(path).string().starts_with("/run/");
    if (hidden || !(name == "backup" ? fs::is_directory(path) : fs::is_regular_file(path))) {
      std::cerr << "cannot simulate without " << name << ": " << path.string()
                << (hidden ? " is below /run, which the simulation replaces" : " does not exist")
                << (path.has_parent_path() ? "\n" : " beside holdfast-chaos\n");
      return wrong_use;
    }
  }
  box.command = {home + "holdfast-chaos", "run", "--seed", std::to_string(given.seed), "--daemon", home + "holdfastd", "--cli", home + "holdfast",
                 "--unsafe-daemon", home + "holdfastd-unsafe", "--keep", box.output.string(), "--replay-command", replay_command(given, what), what.file};
  for (const auto& [flag, set] : {std::pair("--follow", given.follow), {"--keep-all", given.keep_all}, {"--report-times", given.report_times}}) {
    if (set)
      box.command.emplace_back(flag);
  }
  for (const auto& [option, path] : optional_files) {
    if (!path.empty())
      box.command.insert(box.command.end(), {"--" + option, home + option});
  }
  return simulation::run_in_sandbox(box);
}

/// Each run is a process of its own, because it enters namespaces.
int run_apart(const arguments& given, const scenario& what) {
  std::string pattern = (fs::path(given.keep) / "holdfast-chaos-XXXXXX").string();
  if (!::mkdtemp(pattern.data())) {
    std::cerr << "cannot make a directory in " << given.keep << ": " << std::strerror(errno)
              << "; give --keep an existing, writable directory\n";
    return wrong_use;
  }
  const fs::path folder = pattern;
  std::cout << std::flush;
  const pid_t child = ::fork();
  if (child == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGTERM);
    const int code = given.simulate ? simulate(given, what, folder) : run_one(given, what, folder);
    std::cout << std::flush;
    std::_Exit(code);
  }
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  const int code = WIFEXITED(status) ? WEXITSTATUS(status) : failed;
  if (!WIFEXITED(status))
    std::cout << "FAILED  " << what.file << ": the runner ended by signal " << WTERMSIG(status) << "\n";
  if (code == wrong_use || ((code == 0 || code == skipped) && !given.keep_all))
    fs::remove_all(folder);
  return code;
}

int run_files(arguments given) {
  std::size_t passed = 0;
  std::size_t passed_over = 0;
  std::size_t bad = 0;
  for (const auto& file : given.files) {
    given.text = read_file(given.replay.empty() ? file : simulation::scenario_path);
    const auto what = parse_scenario(given.text, file);
    if (!given.replay.empty())
      return run_one(given, what, simulation::run_path);
    if (const auto why = missing_for(what, abilities_here(given)); !why.empty()) {
      std::cerr << "skipped: " << file << ": " << why << "\n";
      ++passed_over;
      continue;
    }
    for (const auto& one : program_steps(what.steps))
      static_cast<void>(find_program(what, one, given.cli));
    for (auto one = given; one.seed - given.seed < given.seeds; ++one.seed) {
      const int code = run_apart(one, what);
      if (code == wrong_use)
        return code;
      ++(code == 0 ? passed : code == skipped ? passed_over : bad);
    }
  }
  if (given.files.size() > 1 || given.seeds > 1)
    std::cout << passed << " passed, " << bad << " failed, " << passed_over << " skipped\n";
  return bad > 0 ? failed : passed == 0 ? skipped : 0;
}

int check_files(const arguments& given) {
  for (const auto& file : given.files) {
    const auto what = parse_scenario(read_file(file), file);
    const auto plan = make_plan(what, given.seed);
    const auto time = std::chrono::ceil<std::chrono::seconds>(shortest_time(plan));
    std::cout << file << ": " << what.story << "; " << plan.size() << " steps, at least " << time.count()
              << " s\n"; // soak.sh reads this
  }
  return 0;
}

int show_words() {
  for (const auto& row : action_words())
    std::cout << row.word << " " << row.form << (row.root ? "   (root)" : "") << "\n    " << row.meaning
              << "\n";
  return 0;
}

} // namespace

int main(int count, char** values) {
  if (count > 2 && std::string_view(values[1]) == supervise_argument)
    return supervise(values + 2);
  arguments given;
  given.daemon = beside("holdfastd");
  given.cli = beside("holdfast");
  given.unsafe_daemon = beside("holdfastd-unsafe");
  given.keep = fs::temp_directory_path().string();
  CLI::App app{"Runs chaos scenarios against a temporary Holdfast cluster. Exit status: 0 passed, 1 failed, "
               "2 usage error, 77 all scenarios skipped."};
  app.require_subcommand(1);
  auto* run = app.add_subcommand("run", "Run scenarios in order");
  run->add_option("file", given.files, "scenario files")->required();
  run->add_option("--daemon", given.daemon, "the holdfastd to test")->capture_default_str();
  run->add_option("--cli", given.cli, "the holdfast whose reports are checked, and that a scenario's programs use")->capture_default_str();
  const auto is_program = [](const std::string& name) {
    const auto path = program_path(name);
    return fs::is_regular_file(path) && ::access(path.c_str(), X_OK) == 0 ? "" : path.string() + " is no executable file";
  };
  run->add_option("--previous", given.previous, "the holdfastd that members start on, until the step 'upgrade'")->check(is_program);
  auto* backup = run->add_option("--backup", given.backup, "start from a copy of this backup, without a route out")->check(CLI::ExistingDirectory);
  run->add_option("--recovery-key", given.recovery_key, "the recovery key of that backup")->check(CLI::ExistingFile)->needs(backup);
  run->add_option("--unsafe-daemon", given.unsafe_daemon,
                  "the holdfastd built with injected bugs, for must-fail scenarios");
  run->add_option("--disk", given.disk_program,
                  "PROGRAM: in 'disk image' scenarios, 'PROGRAM IMAGE FILE' serves each member's disk with a "
                  "volatile cache, and SIGTERM simulates a power failure (docs/reference/scenarios.md)")
      ->check(CLI::ExistingFile);
  run->add_option("--seed", given.seed, "random seed")->capture_default_str();
  run->add_option("--seeds", given.seeds, "run each scenario with this many seeds, counting up from --seed")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{1'000'000}));
  run->add_flag("--simulate", given.simulate, "run one thread at a time on virtual time, so that a seed repeats the run exactly");
  run->add_option("--replay-command", given.replay)->group(""); // hidden
  run->add_option("--keep", given.keep, "existing directory for the output of runs")->capture_default_str();
  run->add_flag("--keep-all", given.keep_all,
                "also keep the directory and write the reports when a run passes");
  run->add_flag("--follow", given.follow, "print progress to stderr");
  run->add_flag(
      "--report-times", given.report_times,
      "for a slow or busy host: report time bounds without enforcing them, and fail a wait only after 120 s");
  auto* check = app.add_subcommand("check", "Validate scenario files");
  check->add_option("file", given.files, "scenario files")->required();
  check->add_option("--seed", given.seed, "random seed for the plan");
  auto* words = app.add_subcommand("words", "List the actions a scenario may use");
  try {
    app.parse(count, values);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : wrong_use;
  }
  std::signal(SIGPIPE, SIG_IGN);
  try {
    return words->parsed() ? show_words() : check->parsed() ? check_files(given) : run_files(given);
  } catch (const scenario_error& error) {
    std::cerr << error.what() << "\n";
    return wrong_use;
  } catch (const std::exception& error) {
    std::cerr << "holdfast-chaos: " << error.what() << "\n";
    return failed;
  }
}
