#include "tools/holdfast/services/dnsmasq_config.hpp"
#include "tools/holdfast/services/restart_rules.hpp"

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
  for (const std::string wrong :
       {"wher: all", "where: active", "ttl: 0", "reload: SIGKILL", "reload: HUP", "config: ../x",
        "check: example.test", "capabilities: [sys_admin]", "validate: /bin/true -x", "validate: [true]",
        "dnsmasq: {}", "user: [a]", "user: ''"}) {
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

TEST_CASE("dnsmasq: stored text never becomes a directive") {
  const auto render = [](const std::string& fields) {
    const auto objects =
        parse_json(fmt::format(R"([{{{},"Enabled":true,"Subnet":"10.0.0.0/24","ActiveStart":"10.0.0.10",)"
                               R"("ActiveEnd":"10.0.0.20","Addr":"10.0.0.5","Token":"02-00-00-00-00-0A"}}])",
                               fields),
                   "objects");
    auto files = render_dnsmasq(objects, objects, {"10.0.0.9"}).files;
    return files["dnsmasq.conf"] + files["hosts"] + files["options"];
  };
  CHECK(render(R"("Name":"lan")").find("02:00:00:00:00:0a,set:host0a000005,10.0.0.5,7200\n") !=
        std::string::npos);
  for (const auto& gap : {std::string("\n"), std::string("\r"), std::string("\"\n"), std::string(1, '\0'),
                          std::string(1024, ' ')}) {
    const auto hostile = json::quoted(fmt::format("10.0.0.1{}dhcp-script=/x", gap));
    for (int code = 0; code <= 256; ++code)
      REQUIRE(render(fmt::format(R"("Options":[{{"Code":{},"Value":{}}}])", code, hostile)).find("script") ==
              std::string::npos);
    for (const auto* field : {"Name", "NextServer", "Subnet", "ActiveStart", "ActiveEnd", "Addr", "Token"})
      CHECK(render(fmt::format(R"("{}":{})", field, hostile)).find("script") == std::string::npos);
  }
}

TEST_CASE("restarts: three exits within a minute are a failure") {
  restart_rules rules;
  for (const auto at : {0s, 40s, 70s})
    rules.exited(at);
  CHECK_FALSE(rules.failing(70s));
  rules.exited(80s);
  CHECK_FALSE(rules.may_start(81s));
  rules.healthy(9s);
  CHECK(rules.failing(139s));
  CHECK_FALSE(rules.failing(140s));
  rules.healthy(10s);
  CHECK_FALSE(rules.failing(95s));
}

} // namespace holdfast::cli::services_test
