#include "nodefiles/ha_state_store.hpp"
#include "store/enrolment_state.hpp"
#include "tools/holdfastd/consensus_limits.hpp"
#include "tools/holdfastd/settings.hpp"
#include "tools/holdfastd/settings_table.hpp"
#include "tools/version/version.hpp"
#include "util/ip_text.hpp"

#include <doctest/doctest.h>

#include <map>

using namespace holdfast;
using namespace holdfast::cluster;
using namespace holdfast::daemon;

namespace {

using variables = std::map<std::string, std::string>;

settings_outcome parse(std::vector<const char*> arguments, const variables& set = {}) {
  arguments.insert(arguments.begin(), "holdfastd");
  return parse_settings(static_cast<int>(arguments.size()), arguments.data(),
                        [&](const std::string& name) -> std::optional<std::string> {
                          const auto found = set.find(name);
                          return found == set.end() ? std::nullopt : std::optional(found->second);
                        });
}

settings good(std::vector<const char*> arguments, const variables& set = {}) {
  auto out = parse(std::move(arguments), set);
  INFO(out.error);
  REQUIRE(out.value.has_value());
  return std::move(*out.value);
}

} // namespace

TEST_CASE("CFG-02 without a flag the node is stand-alone on its default ports") {
  const auto all = good({});
  CHECK_FALSE(all.ha_enabled);
  CHECK(all.ha_consensus_addr.empty());
  CHECK(all.api_port == 8092);
  CHECK(all.consensus_port == 8093);
  CHECK(all.listen_address().empty());
  CHECK(all.base_root == "/var/lib/dr-provision");
  CHECK(all.given.empty());
}

TEST_CASE("CFG-03..CFG-14 every HA option takes its flag and its variable, and the flag wins") {
  struct row {
    const char* flag;
    const char* variable;
    const char* from_flag;
    const char* from_variable;
    std::string settings::*field;
  };
  const row rows[] = {
      {"--static-ip", "RS_STATIC_IP", "10.0.0.1", "10.0.0.2", &settings::static_ip},
      {"--drp-id", "RS_DRP_ID", "a", "b", &settings::drp_id},
      {"--ha-id", "RS_HA_ID", "a", "b", &settings::ha_id},
      {"--ha-address", "RS_HA_ADDRESS", "10.0.0.9/24", "10.0.0.8", &settings::ha_address},
      {"--ha-interface", "RS_HA_INTERFACE", "eth0", "eth1", &settings::ha_interface},
      {"--ha-join", "RS_HA_JOIN", "https://a:1/", "https://b:1/", &settings::ha_join},
      {"--ha-token", "RS_HA_TOKEN", "one", "two", &settings::ha_token},
      {"--ha-interface-script", "RS_HA_INTERFACE_SCRIPT", "/bin/a", "/bin/b", &settings::ha_interface_script},
      {"--ha-consensus-addr", "RS_HA_CONSENSUS_ADDR", "10.0.0.1:8093", "[fd00::1]:9000",
       &settings::ha_consensus_addr},
  };
  for (const auto& one : rows) {
    CAPTURE(one.flag);
    CHECK(good({one.flag, one.from_flag}).*one.field == one.from_flag);
    CHECK(good({}, {{one.variable, one.from_variable}}).*one.field == one.from_variable);
    const auto both = good({one.flag, one.from_flag}, {{one.variable, one.from_variable}});
    CHECK(both.*one.field == one.from_flag);
    REQUIRE(both.given.size() == 1);
    CHECK(both.given[0].spelled == one.flag);
  }
}

TEST_CASE("CFG-15 every option is read from its variable") {
  for (const auto& row : option_table()) {
    CAPTURE(std::string(row.flag));
    const auto out = parse({}, {{row.environment, "0"}}); // taken or refused, but never overlooked
    if (out.value)
      CHECK((out.value->given.size() == 1 && out.value->given[0].spelled == row.environment));
    else
      CHECK((out.error.starts_with(std::string(row.environment) + ": ") ||
             out.error.find(std::string(row.flag) + " need") != std::string::npos)); // another option
  }
}

TEST_CASE("CFG-06, CFG-09, CFG-14 switches take every usual word and no other") {
  CHECK(good({"--ha-enabled"}).ha_enabled);
  CHECK_FALSE(good({"--ha-enabled=false"}, {{"RS_HA_ENABLED", "true"}}).ha_enabled);
  CHECK(good({}, {{"RS_HA_PASSIVE", "True"}}).ha_passive);
  CHECK(good({"--load-balanced"}).ha_load_balanced);
  CHECK(good({"--ha-load-balanced"}).ha_load_balanced);
  CHECK(good({}, {{"RS_HA_LOAD_BALANCED", "1"}}).ha_load_balanced);
  CHECK(parse({"--ha-enabled=perhaps"}).error == "--ha-enabled: 'perhaps' is not true or false");
  CHECK(parse({}, {{"RS_HA_PASSIVE", "2"}}).error == "RS_HA_PASSIVE: '2' is not true or false");
}

TEST_CASE("CFG-10 the active node of a pair is looked for where the pair is met, unless told otherwise") {
  CHECK(good({"--ha-address", "10.0.0.9/24"}).active_url() == "https://10.0.0.9:8092/");
  CHECK(good({"--ha-address", "fd00::9/64", "--api-port", "443"}).active_url() == "https://[fd00::9]:443/");
  CHECK(good({"--ha-address", "10.0.0.9/24", "--ha-join", "https://a:1/"}).active_url() == "https://a:1/");
  CHECK(good({}).active_url().empty());
  CHECK(good({"--ha-sync", "strict", "--ha-sync-wait", "500ms"}).ha_sync_strict);
  CHECK(good({}, {{"RS_HA_SYNC_WAIT", "500ms"}}).ha_sync_wait == std::chrono::milliseconds(500));
  CHECK(good({}).ha_signals);
  CHECK_FALSE(good({"--ha-signals=false"}).ha_signals);
  CHECK(parse({"--ha-sync", "maybe"}).error == "--ha-sync: 'maybe' is not bounded or strict");
}

TEST_CASE("CFG-06, CFG-09 the options of the chapter's drop-in file make a synchronous pair") {
  const auto all = good({}, {{"RS_HA_ENABLED", "true"},
                             {"RS_HA_INTERFACE", "eth0"},
                             {"RS_HA_ADDRESS", "10.0.0.9/24"},
                             {"RS_HA_ID", "cluster"},
                             {"RS_HA_TOKEN", "ACTIVE_NO_TOKEN"},
                             {"RS_HA_PASSIVE", "true"}});
  std::string refusal;
  std::vector<std::string> warnings;
  const auto state = state_from_settings(all, refusal, warnings);
  CHECK(refusal.empty());
  CHECK(state.enabled);
  CHECK(state.passive);
  CHECK(msg::synchronous(state));
  CHECK_FALSE(msg::awaits_enrolment(state));
}

TEST_CASE("CFG-13 HST-13 HST-14 what an enrolment needs is filled in beforehand, and makes no cluster") {
  std::string refusal;
  std::vector<std::string> warnings;
  const auto state = state_from_settings(
      good({"--ha-id", "site", "--ha-address", "10.0.0.9/24", "--ha-interface", "eth0",
            "--ha-interface-script", "/bin/vip", "--ha-consensus-addr", "10.0.0.1:8093", "--ha-enabled"}),
      refusal, warnings);
  CHECK(refusal.empty());
  CHECK(state.ha_id == "site");
  CHECK(state.virt_addr == "10.0.0.9/24");
  CHECK(state.virt_interface == "eth0");
  CHECK(state.virt_interface_script == "/bin/vip");
  CHECK(state.consensus_addr == "10.0.0.1:8093");
  CHECK(state.enabled); // HST-17
  CHECK_FALSE(state.consensus_enabled);
  CHECK(warnings.empty());
}

TEST_CASE("an option that would do nothing is refused") {
  CHECK(good({"--io-threads", "0"}).given.size() == 1);
  CHECK(good({"--io-threads", "8"}).request_loops == 8);
  CHECK(parse({"--io-threads", "65"}).error.find("--io-threads: '65' is not a number from 0 to 64") == 0);
  CHECK_FALSE(parse({"--io-threads", "2x"}).error.empty());
  CHECK(good({"--io-threads", "1"}).core_thread);
  CHECK_FALSE(good({"--io-threads", "none"}).core_thread);
  CHECK(parse({}, {{"RS_IO_THREADS", "-1"}}).exit_code == 64);
}

TEST_CASE("WAL-05 the limit of the log takes a size with its unit, within bounds") {
  CHECK(good({}).log_limit == 64U << 20U);
  CHECK(good({"--log-limit", "128KiB"}).log_limit == 128U << 10U);
  CHECK(good({}, {{"RS_LOG_LIMIT", "1GiB"}}).log_limit == 1U << 30U);
  for (const char* bad :
       {"63KiB", "1025MiB", "2GiB", "64", "64KB", "-1MiB", "1,5MiB", "MiB", "99999999999999999999GiB"})
    CHECK(parse({"--log-limit", bad}).error.find("64KiB to 1GiB") != std::string::npos);
}

TEST_CASE("PRE-07 the limit of files takes a size with its unit, and 0 for none") {
  CHECK(good({}).files_limit == 0);
  CHECK(good({"--files-limit", "500GiB"}).files_limit == std::uint64_t{500} << 30U);
  CHECK(good({}, {{"RS_FILES_LIMIT", "2TiB"}}).files_limit == std::uint64_t{2} << 40U);
  CHECK(good({"--files-limit", "0"}, {{"RS_FILES_LIMIT", "2TiB"}}).files_limit == 0);
  for (const char* bad : {"512KiB", "1025TiB", "10", "10GX", "-1GiB", "GiB"})
    CHECK(parse({"--files-limit", bad}).error.find("1MiB to 1024TiB") != std::string::npos);
}

TEST_CASE("LIC-01 the issuer's key is a file by its flag or its variable, and none by default") {
  CHECK(good({}).entitlement_key.empty());
  CHECK(good({"--entitlement-key", "a.pem"}, {{"RS_ENTITLEMENT_KEY", "b.pem"}}).entitlement_key == "a.pem");
  CHECK(good({}, {{"RS_ENTITLEMENT_KEY", "b.pem"}}).entitlement_key == "b.pem");
  CHECK(parse({"--entitlement-key", ""}).error.find("--entitlement-key: '' is not a path") !=
        std::string::npos);
}

TEST_CASE("CFG-18 help and version are printed without anything being looked at") {
  const auto help = parse({"--help"});
  CHECK(help.exit_code == 0);
  CHECK_FALSE(help.value.has_value());
  for (const char* word : {"--ha-consensus-addr", "RS_HA_CONSENSUS_ADDR", "8092", "--load-balanced"})
    CHECK(help.output.find(word) != std::string::npos);
  CHECK(parse({"--version"}).output == std::string("holdfastd ") + msg::version_with_commit() + "\n");
  // Not even a bad variable keeps help from being shown.
  CHECK(parse({"--help"}, {{"RS_API_PORT", "abc"}}).exit_code == 0);
}

TEST_CASE("CFG-19 a bad consensus address is refused by name") {
  for (const char* bad :
       {"node1:8093", "10.0.0.1:0", "10.0.0.1:65536", "10.0.0.1:abc", "abc", "::1:8093", "10.0.0.1:"}) {
    CAPTURE(bad);
    const auto out = parse({"--ha-consensus-addr", bad});
    CHECK(out.exit_code == 64);
    CHECK(out.error.find("--ha-consensus-addr") == 0);
  }
  CHECK(good({"--ha-consensus-addr", "10.0.0.1"}).ha_consensus_addr == "10.0.0.1:8093");
}

TEST_CASE("CFG-19, CFG-20, CFG-08 what this host does not have is refused") {
  host_facts host;
  host.links.push_back({"eth0", 2, "02:00:00:00:00:01", true, false, true, {"10.0.0.1/24"}});
  msg::ha_state state;
  state.enabled = true;
  state.virt_addr = "10.0.0.9/24";
  state.virt_interface = "eth0";
  state.consensus_addr = "10.0.0.1:8093";
  CHECK(check_against_host(state, host).empty());
  state.consensus_addr = "10.0.0.2:8093";
  CHECK(check_against_host(state, host).find("10.0.0.2") != std::string::npos);
  state.consensus_addr = "10.0.0.1:8093";
  state.virt_addr = "10.0.0.1/24";
  CHECK(check_against_host(state, host).find("both 10.0.0.1") != std::string::npos);
  state.virt_addr = "10.0.0.9/24";
  CHECK(check_interface(state, host).empty());
  state.virt_interface = "eth7";
  CHECK(check_interface(state, host).find("eth7") != std::string::npos);
  CHECK(check_against_host(state, host).empty()); // a member of a cluster starts without it
}

TEST_CASE("CFG-07 the virtual address fits the load balancer or the start is refused") {
  struct row {
    bool balanced;
    const char* address;
    bool good;
  };
  for (const auto& one : {row{false, "10.0.0.9/24", true}, row{true, "10.0.0.9", true},
                          row{false, "10.0.0.9", false}, row{true, "10.0.0.9/24", false}}) {
    settings all;
    all.ha_enabled = true;
    all.ha_load_balanced = one.balanced;
    all.ha_address = one.address;
    std::string refusal;
    std::vector<std::string> warnings;
    static_cast<void>(state_from_settings(all, refusal, warnings));
    CHECK(refusal.empty() == one.good);
  }
}

TEST_CASE("CFG-08, CFG-12 behind a load balancer link and script are not used, and one warning names each") {
  std::string refusal;
  std::vector<std::string> warnings;
  const auto state = state_from_settings(
      good({"--ha-load-balanced", "--ha-interface", "eth0", "--ha-interface-script", "/bin/vip"}), refusal,
      warnings);
  CHECK(refusal.empty());
  CHECK(state.virt_interface.empty());
  CHECK(state.virt_interface_script.empty());
  REQUIRE(warnings.size() == 2);
  CHECK(warnings[0].starts_with("--ha-interface has no effect"));
  CHECK(warnings[1].starts_with("--ha-interface-script has no effect"));
}

TEST_CASE("CFG-04, TOK-08 clashing ids are refused, and a token's value is never repeated") {
  CHECK(parse({"--drp-id", "x", "--ha-id", "x"}).error.find("'x'") != std::string::npos);
  CHECK(parse({"--listen"}).exit_code == 64);
  CHECK(parse({"--listen"}).error == "--listen needs a value");
  CHECK(parse({"--nope"}).exit_code == 64);
  CHECK(parse({"--nope=1"}).error.starts_with("--nope is not an option"));
  CHECK(parse({"--api", "1"}).error.starts_with("--api is not an option")); // not even when one begins so
  CHECK(parse({"--ha-enabled", "word"}).error.starts_with("'word' is not an option"));
  CHECK(good({"--ha-id", "a", "--ha-id=b"}).ha_id == "b");
  CHECK(good({"--ha-token", "--x"}).ha_token == "--x");
  CHECK(parse({"--api-port", "65536"}).error == "--api-port: '65536' is not a port from 1 to 65535");
}

TEST_CASE("a timing preset sets the timings that are not given") {
  const auto timings = [](const auto& all) {
    return std::array<std::int64_t, 3>{all.heartbeat.count(), all.election_timeout.count(),
                                       all.lease.count()};
  };
  CHECK(timings(good({"--timing", "default"})) == timings(good({})));
  CHECK(timings(good({"--timing", "LAN"})) == std::array<std::int64_t, 3>{20, 200, 190});
  CHECK(timings(good({"--lease", "2s", "--timing", "wan"})) == std::array<std::int64_t, 3>{500, 3000, 2000});
  CHECK(parse({"--timing", "fast"}).error == "--timing: 'fast' is not lan, default or wan");
}

TEST_CASE("timings that consensus could not run with are refused by the option's name, all others run") {
  const auto timing = [](const char* heartbeat, const char* election, const char* lease) {
    return std::vector<const char*>{"--heartbeat", heartbeat, "--election-timeout",
                                    election,      "--lease", lease};
  };
  for (const auto& [options, flag] : {std::pair{timing("200ms", "500ms", "400ms"), "--election-timeout must"},
                                      {timing("100ms", "500ms", "490ms"), "--lease with"},
                                      {timing("100ms", "500ms", "100ms"), "--lease must"}}) {
    const auto refused = parse(options);
    CHECK(refused.exit_code == 64);
    CHECK(refused.error.starts_with(flag));
  }
  for (const auto& options :
       {timing("300ms", "1s", "900ms"), timing("1s", "5s", "3s"), timing("50ms", "150ms", "100ms"),
        timing("10ms", "30ms", "20ms"), timing("20s", "60s", "50s")})
    CHECK(consensus_limits(good(options)).violation().empty());
}

TEST_CASE("PRE-16 a loopback static address is listened on alone") {
  CHECK(good({"--static-ip", "127.0.0.2"}).listen_address() == "127.0.0.2");
  CHECK(good({"--static-ip", "10.0.0.1"}).listen_address().empty());
  CHECK(good({"--static-ip", "127.0.0.2", "--listen", "0.0.0.0"}).listen_address() == "0.0.0.0");
}

TEST_CASE("C-20 addresses are read strictly") {
  CHECK(net::parse_endpoint("[::1]:80")->address == "::1");
  CHECK_FALSE(net::parse_endpoint("[10.0.0.1]:80"));
  CHECK_FALSE(net::parse_cidr("10.0.0.1/33"));
  CHECK_FALSE(net::parse_cidr("10.0.0.1/"));
  CHECK_FALSE(net::parse_cidr("10.0.0.1"));
  CHECK_FALSE(net::is_ip("10.0.0.1 "));
  CHECK_FALSE(net::is_ip("010.0.0.300"));
  CHECK(net::same_ip("::1", "0:0::1"));
  CHECK(net::https_url("fd00::1", 8092) == "https://[fd00::1]:8092");
}
