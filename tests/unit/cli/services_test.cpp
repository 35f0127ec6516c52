#include "tools/runner/config/config_archive.hpp"
#include "tools/runner/fence.hpp"
#include "tools/runner/restart_rules.hpp"
#include "tools/runner/service_order.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace holdfast::cli::services_test {

using namespace std::chrono_literals;

TEST_CASE("service files: words stay as written") {
  const auto service = parse_service_definition(
      "\xEF\xBB\xBFwhere: All\r\nrun: [/bin/app, 010, no, 1.10, '']\r\nconfig: lb\r\nttl: 5\r\n", "a.yaml");
  CHECK(service.run == std::vector<std::string>{"/bin/app", "010", "no", "1.10", ""});
  CHECK(service.config_prefix == "lb/");
  CHECK(service.ttl == 5s);
  CHECK_FALSE(service.active_only);
}

TEST_CASE("service files: an error names the file and the field") {
  for (const std::string wrong : {"wher: all",
                                  "where: active",
                                  "ttl: 0",
                                  "reload: SIGKILL",
                                  "reload: HUP",
                                  "config: ../x",
                                  "check: example.test",
                                  "capabilities: [sys_admin]",
                                  "validate: /bin/true -x",
                                  "validate: [true]",
                                  "dnsmasq: {}",
                                  "user: [a]",
                                  "user: ''",
                                  "stop_signal: KILL",
                                  "after: db.yaml",
                                  "writable_paths: [data]",
                                  "writable_paths: /",
                                  "environment: [A=b]",
                                  "environment: {A=b: c}",
                                  "environment: {HOLDFAST_FENCE: 1}"}) {
    std::string error;
    try {
      static_cast<void>(parse_service_definition("where: all\nrun: [/bin/app]\n" + wrong, "a.yaml"));
    } catch (const std::exception& refusal) {
      error = refusal.what();
    }
    INFO(wrong << " gives " << error);
    CHECK(error.find("a.yaml") != std::string::npos);
    CHECK(error.find(wrong.substr(0, wrong.find(':'))) != std::string::npos);
  }
}

TEST_CASE("service files: an order that would wait forever is refused") {
  const auto refuses = [](const std::map<std::string, std::string>& files) {
    service_map all;
    for (const auto& [name, fields] : files)
      all[name] = parse_service_definition("{run: [/bin/app], " + fields + "}", name);
    try {
      require_valid_order(all, "a");
      return false;
    } catch (const failure&) {
      return true;
    }
  };
  CHECK_FALSE(refuses(
      {{"a", "where: active, after: [b, c]"}, {"b", "where: active, after: c"}, {"c", "where: all"}}));
  CHECK(refuses({{"a", "where: all, after: a"}}));
  CHECK(refuses({{"a", "where: all, after: b"}}));
  CHECK(refuses({{"a", "where: all, after: b"}, {"b", "where: active"}}));
  CHECK(
      refuses({{"a", "where: all, after: b"}, {"b", "where: all, after: c"}, {"c", "where: all, after: a"}}));
}

TEST_CASE("restarts: three exits within a minute, after the start, are a failure") {
  restart_rules rules(30s);
  rules.begin_start(100s);
  for (const auto at : {101s, 102s, 129s, 130s, 170s, 200s})
    rules.exited(at);
  CHECK_FALSE(rules.failing());
  rules.exited(210s);
  CHECK_FALSE(rules.may_start(211s));
  rules.healthy(9s);
  rules.runs_elsewhere(59s);
  CHECK(rules.failing());
  rules.healthy(10s);
  CHECK_FALSE(rules.failing());
}

TEST_CASE("restarts: a failure outlasts time alone, and a relapse needs a longer recovery") {
  restart_rules rules(10s);
  rules.fail(1s);
  rules.begin_start(24h);
  rules.runs_elsewhere(0s);
  CHECK(rules.failing());
  rules.runs_elsewhere(60s);
  CHECK_FALSE(rules.failing());
  rules.fail(100s);
  rules.runs_elsewhere(119s);
  CHECK(rules.failing());
  rules.runs_elsewhere(120s);
  CHECK_FALSE(rules.failing());
}

namespace {

config_version version_at(std::uint64_t revision, bool proven = false) {
  return {std::to_string(revision), fmt::format("{}-1", revision), revision, revision, false, proven};
}

/// Runs the supervisor's loop, one start a second, until a version works. Returns the versions that it started.
std::string starts_until(config_history& history, const std::function<bool(const std::string&, int)>& works) {
  std::string out;
  for (int second = 0; second < 100; ++second) {
    const auto wanted = history.wanted().value_or(config_version());
    if (history.current().value_or(config_version()).directory != wanted.directory)
      history.use(wanted, false);
    history.started(std::chrono::seconds(second));
    out += wanted.directory;
    if (works(wanted.directory, second)) {
      history.ran();
      break;
    }
    history.failed(std::chrono::seconds(second));
  }
  return out;
}

} // namespace

TEST_CASE("configurations: a version is retried, and one that has started is the last resort") {
  config_history history({}, "", false, 3s);
  history.learn({version_at(2, true), version_at(1, true)}, "");
  history.offer(version_at(3));
  history.offer(version_at(4));
  auto other = history;
  CHECK(starts_until(other, [](const auto&, int second) { return second == 2; }) == "444");
  other = history;
  CHECK(starts_until(other, [](const auto& version, int) { return version == "2"; }) == "44442");
  CHECK(other.news().value_or(history_news()).rejected_id == "4-1");
  other = history;
  CHECK(starts_until(other, [](const auto&, int second) { return second == 14; }) == "444422224444244");
  history.learn({version_at(2, true)}, "4-1");
  CHECK(starts_until(history, [](const auto& version, int) { return version == "2"; }) == "442");
}

TEST_CASE("configurations: a program that fails slowly proves nothing") {
  config_history history({}, "", false, 1s);
  history.learn({version_at(2, true)}, "");
  history.offer(version_at(3));
  CHECK(starts_until(history, [](const auto& version, int) { return version == "2"; }) == "332");
  history.failed(3s);
  CHECK(history.failed(4s) == config_history::verdict::none_works);
  CHECK(history.wanted().value_or(config_version()).directory == "3");

  config_history successor({}, "", false, 1h);
  successor.learn({version_at(2, true)}, "3-1");
  successor.offer(version_at(3));
  CHECK(starts_until(successor, [](const auto&, int) { return true; }) == "3");
  CHECK_FALSE(successor.news());
}

TEST_CASE("configurations: reloads never displace the last version that started") {
  auto own = version_at(1, true);
  own.proven_here = true;
  for (const bool keeps_own : {false, true}) {
    version_list list{own};
    for (std::uint64_t revision = 2; revision <= 9; ++revision)
      list = with_version(list, version_at(revision, revision == 3), keeps_own);
    std::string kept;
    for (const auto& one : list)
      kept += one.directory;
    CHECK(kept == (keeps_own ? "9831" : "983"));
  }
}

TEST_CASE("configurations: the newest comes first in a cluster with lower revisions") {
  config_history history({version_at(900), {version_at(900, true)}}, "900", false, 3s);
  history.offer(version_at(5));
  CHECK(starts_until(history, [](const auto&, int) { return true; }) == "5");
}

TEST_CASE("configurations: a version from after the restored point does not return") {
  auto later = version_at(900, true);
  later.proven_here = true;
  for (const bool every_member : {false, true}) {
    config_history history({later, {later}, "0"}, "900", every_member, 1s);
    history.ran();
    history.follow_timeline("1");
    history.ran();
    CHECK_FALSE(history.news());
    history.learn({version_at(2, true)}, "");
    history.offer(version_at(950));
    CHECK(starts_until(history, [](const auto& version, int) { return version != "950"; }) == "9509502");
  }
}

TEST_CASE("configurations: a fallback that 0.3.0 has left is shared, and sealed") {
  const auto inherited = version_of_unknown_origin("old");
  config_history history({inherited, {inherited}}, "old", false, 1s);
  history.offer(version_at(7));
  CHECK(starts_until(history, [](const auto& version, int) { return version == "old"; }) == "77old");
  const auto news = history.news().value_or(history_news());
  CHECK((news.good.directory == "old" && news.good.sealed && news.rejected_id == "7-1"));
}

TEST_CASE("configurations: a cut or altered copy is refused") {
  config_set set;
  set.files = {{"a", "1\n2\n"}, {"b/c", ""}, {"d", std::string(3, '\0')}};
  const auto bytes = pack_files(set);
  CHECK(unpack_files(bytes).files == set.files);
  for (const auto& wrong :
       {bytes.substr(0, bytes.size() - 1), std::string(), std::string("../a\n0\n"), std::string("a\n-1\n")})
    CHECK_THROWS_AS(static_cast<void>(unpack_files(wrong)), failure);
}

TEST_CASE("fence: a check that starts at once joins the program's namespace, and does not end it") {
  fence_options check;
  check.arguments = {"/bin/true"};
  if (const auto error = run_helper(check, 120s); !error.empty()) {
    MESSAGE("skipped: " << error);
    return;
  }
  fence_options options;
  options.arguments = {"/bin/sleep", "1000"};
  for (int round = 0; round < 200; ++round) {
    fenced_process program(options);
    check.joins = program.id();
    REQUIRE(run_helper(check, 120s) == "");
    REQUIRE_FALSE(program.wait(0ms));
  }
}

} // namespace holdfast::cli::services_test
