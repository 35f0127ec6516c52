// holdfastd: the daemon. --help and --version touch nothing (CFG-18).
#include "actors/transfer/unpack/explode_child.hpp"
#include "actors/vip/guard/guard_keeper.hpp"
#include "daemon.hpp"
#include "rebar/rebar.hpp"
#include "tools/holdfastd/crash/crash_handler.hpp"
#include "tools/holdfastd/log/log_setup.hpp"
#include "tools/holdfastd/settings.hpp"
#include "util/standard_streams.hpp"

#include <jemalloc/jemalloc.h>
#include <spdlog/spdlog.h>

#include <cstdio>
#include <optional>
#include <system_error>
#include <utility>

/// The allocator's options (jemalloc(3)). It would give each thread an arena of its own, and most of ours hardly ever work.
const char* malloc_conf = "narenas:2";

int main(int argc, char** argv) {
  using namespace holdfast;
  if (const auto code = transfer::run_explode_child(argc, argv))
    return *code;
  daemon::open_standard_streams();
  auto parsed = daemon::parse_settings(argc, argv, daemon::process_environment());
  if (!parsed.value) {
    std::fputs(parsed.output.c_str(), stdout);
    if (!parsed.error.empty())
      std::fprintf(stderr, "holdfastd cannot start: %s; see holdfastd --help\n", parsed.error.c_str());
    return parsed.exit_code;
  }
  daemon::ignore_signals_until_served();
  // Before any thread, and before anything is open that a child could hold on to.
  std::optional<vip::guard_handle> guard;
  try {
    guard.emplace(vip::start_guard());
  } catch (const std::system_error& error) {
    std::fprintf(stderr, "the virtual IP guard cannot be started: %s\n", error.what());
    return 1;
  }
  daemon::set_up_log(parsed.value->log_level, parsed.value->log_json);
  daemon::install_crash_handler();
  api::install_model(api::rebar_model());
  const int code = daemon::run_daemon(*parsed.value, parsed.warnings, std::move(*guard));
  spdlog::default_logger()->flush();
  return code;
}
