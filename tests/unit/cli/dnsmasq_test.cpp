#include "tools/runner/dhcp/boot_files.hpp"
#include "tools/runner/dhcp/option_values.hpp"
#include "tools/runner/dnsmasq_config.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace holdfast::cli::dnsmasq_test {

dnsmasq_settings listening() {
  dnsmasq_settings out;
  out.listen = {"10.0.0.9"};
  return out;
}

TEST_CASE("dnsmasq: stored text never becomes a directive") {
  const auto render = [](const std::string& fields) {
    const auto objects =
        parse_json(fmt::format(R"([{{{},"Enabled":true,"Subnet":"10.0.0.0/24","ActiveStart":"10.0.0.10",)"
                               R"("ActiveEnd":"10.0.0.20","Addr":"10.0.0.5","Token":"02-00-00-00-00-0A"}}])",
                               fields),
                   "objects");
    auto files = render_dnsmasq(objects, objects, listening(), {}).files;
    return files["dnsmasq.conf"] + files["hosts"] + files["options"];
  };
  CHECK(render(R"("Name":"lan")").find("02:00:00:00:00:0a,10.0.0.5,7200\n") != std::string::npos);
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

TEST_CASE("dnsmasq: a reservation of the server's address is named as left out") {
  const auto subnets =
      parse_json(R"([{"Enabled":true,"Subnet":"10.0.0.0/24","OnlyReservations":true}])", "subnets");
  const auto reservations =
      parse_json(R"([{"Addr":"10.0.0.9","Token":"02:00:00:00:00:0a"}])", "reservations");
  CHECK(render_dnsmasq(subnets, reservations, listening(), {})
            .warning.starts_with("left out: reservation 10.0.0.9"));
}

TEST_CASE("dnsmasq: unknown clients are ignored unless their link has a range") {
  const auto subnets = parse_json(R"([{"Enabled":true,"Subnet":"10.0.0.0/24","OnlyReservations":true},
      {"Enabled":true,"Subnet":"10.0.1.0/24","ActiveStart":"10.0.1.10","ActiveEnd":"10.0.1.20"}])",
                                  "subnets");
  const auto hosts_with = [&subnets](link_addresses links) {
    dhcp_state state;
    state.links = std::move(links);
    return render_dnsmasq(subnets, parse_json("[]", "reservations"), listening(), state).files["hosts"];
  };
  const auto first = require_ipv4("10.0.0.9");
  const auto second = require_ipv4("10.0.1.9");
  CHECK(hosts_with({{"eth0", {first}}, {"eth1", {second}}}) == "*:*:*:*:*:*,10.0.0.0,ignore\n");
  CHECK(hosts_with({{"eth0", {first, second}}}).empty());
}

TEST_CASE("dnsmasq: a malformed search list is refused") {
  for (const std::string bytes :
       {"192,0", "1,97,192,0", "1,97,0,192,9", "1,97,0,192", "1,97", "1,10,0", "1,46,0"}) {
    INFO(bytes);
    CHECK_THROWS_AS(static_cast<void>(convert_option(119, bytes)), failure);
  }
  CHECK(convert_option(119, "1,97,0,1,98,192,0,1,99,192,3").value == "a.,b.a.,c.b.a.");
}

TEST_CASE("dnsmasq: a boot template is converted whole or not at all") {
  const std::string ipxe = R"({{if eq (index . 77) "iPXE"}}a)";
  CHECK(choose_boot_files(ipxe + "{{ end }}", {}).rules.size() == 1);
  for (const std::string rest : {"", "{{end}}b", "{{else}}b{{else}}c{{end}}", "{{.Url}}{{end}}", "{{end",
                                 R"({{else if eq (index . 60) "x"}}b{{end}})"}) {
    INFO(rest);
    CHECK_THROWS_AS(static_cast<void>(choose_boot_files(ipxe + rest, {})), failure);
  }
}

TEST_CASE("dnsmasq: the boot port is named by the address that fits the subnet") {
  auto wanted = listening();
  wanted.listen = {"10.0.9.9", "10.0.0.8", "10.0.0.9"};
  wanted.boot["ipxe"] = "holdfast.ipxe";
  dhcp_state state;
  state.boot_port = 81;
  const auto names = [&](const std::string& fields, const std::string& address) {
    const auto subnets =
        parse_json(fmt::format(R"([{{{},"Enabled":true,"OnlyReservations":true}}])", fields), "subnets");
    return render_dnsmasq(subnets, parse_json("[]", "reservations"), wanted, state)
               .files["options"]
               .find("http://" + address + ":81/holdfast.ipxe") != std::string::npos;
  };
  CHECK(names(R"("Subnet":"10.0.0.0/24")", "10.0.0.8"));
  CHECK(names(R"("Subnet":"10.0.5.0/24")", "10.0.9.9"));
  CHECK(names(R"("Subnet":"10.0.5.0/24","NextServer":"10.0.0.9")", "10.0.0.9"));
  CHECK(names(R"("Subnet":"10.0.0.0/24","NextServer":"10.0.0.77")", "10.0.0.8"));
  state.absent_addresses = {require_ipv4("10.0.0.8")};
  CHECK(names(R"("Subnet":"10.0.0.0/24")", "10.0.0.9"));
}

TEST_CASE("dnsmasq: loaders need TFTP and a full path") {
  const auto parse = [](const std::string& fields) {
    return parse_service_definition("{where: active, dnsmasq: {" + fields + "}}", "dhcp.yaml");
  };
  CHECK(parse("tftp: true, loaders: /ipxe").dnsmasq.value_or(dnsmasq_settings()).loaders == "/ipxe");
  for (const std::string fields :
       {"loaders: /ipxe", "tftp: true, loaders: ipxe", "tftp: true, loaders: ''"}) {
    INFO(fields);
    CHECK_THROWS_AS(static_cast<void>(parse(fields)), failure);
  }
}

TEST_CASE("dnsmasq: a lease stays held after the client's other lease is gone") {
  const auto subnets = parse_json(R"([{"Subnet":"10.0.0.0/24"},{"Subnet":"10.0.1.0/24"}])", "subnets");
  const auto networks = networks_of(subnets);
  const auto first = require_ipv4("10.0.0.5");
  const auto second = require_ipv4("10.0.1.5");
  lease_table stored{{first, {"a", 900, ""}}, {second, {"a", 200, ""}}, {first + 1, {"b", 900, ""}}};
  const auto held = leases_to_hold(stored, {}, networks, 100);
  CHECK(held.size() == 2);
  stored[second] = {"c", 900, ""};
  CHECK(leases_to_hold(stored, held, networks, 300).contains(first));
  CHECK(leases_to_hold(stored, held, networks, 900).empty());
  stored[first].expires_s = 1500; // dnsmasq renewed it, so it knows the lease
  CHECK(leases_to_hold(stored, held, networks, 300).empty());
}

} // namespace holdfast::cli::dnsmasq_test
