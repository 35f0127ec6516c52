// Large fleets: projections, indexes, deferred revalidation and pool moves in steps. No background task runs here, so each
// intermediate state can be examined.
#include "tests/unit/api/api_world.hpp"

#include "objects/dependants/availability.hpp"
#include "objects/dependants/revalidation.hpp"
#include "util/work_meter.hpp"

#include <fmt/format.h>

#include <random>

using namespace holdfast::api;
using namespace holdfast::api::test;

namespace {

std::string fleet_uuid(int number) {
  return fmt::format("00000000-0000-4000-8000-{:012}", number);
}

struct fleet_world : world {
  fleet_world(int count, std::size_t param_bytes) {
    REQUIRE(post("bootenvs", R"({"Name":"os"})").status == 201);
    REQUIRE(post("stages", R"({"Name":"install","BootEnv":"os"})").status == 201);
    for (int n = 0; n < count; ++n)
      REQUIRE(
          post("machines",
               fmt::format(
                   R"({{"Uuid":"{}","Name":"m{}","Stage":"install","HardwareAddrs":["02:00:00:00:{:04}"],)"
                   R"("Params":{{"large":"{}","rack":{}}}}})",
                   fleet_uuid(n), count - n, n, std::string(param_bytes, 'x'), n % 4))
              .status == 201);
  }

  int matching(const std::string& query) {
    return std::stoi(header_of(head(query), "X-DRP-LIST-FILTER-COUNT"));
  }
  bool pending() { return revalidation_pending(*storage.store.view()); }
  void set_kernel(const std::string& path) {
    REQUIRE(put("bootenvs/os", R"({"Kernel":")" + path + "\"}").status == 200);
  }
  void set_field(int number, const std::string& field, const std::string& text) {
    REQUIRE(patch("machines/" + fleet_uuid(number),
                  R"([{"op":"add","path":"/)" + field + R"(","value":)" + text + "}]")
                .status == 200);
  }
  /// Each call stands for a new active member.
  void revalidate(int batches = 1000) {
    for (revalidation_cursor cursor; batches > 0 && pending(); --batches) {
      auto batch = plan_revalidation(storage.store.view(), cursor);
      REQUIRE(written_bytes(batch.tx) < most_written);
      REQUIRE(storage.apply(batch.tx).status == msg::write_status::applied);
      cursor = std::move(batch.next);
    }
  }

  std::map<std::string, std::string> updates; ///< by machine, a + or - for the availability in each event
  change_hub::subscription listening = hub.subscribe([this](const msg::changes_ptr& batch) {
    for (const auto& one : *batch)
      if (one.prefix == "machines" && one.original)
        updates[one.key] += one.object->json.starts_with(R"({"Validated":true,"Available":true)") ? '+' : '-';
  });
};

/// Counts how often the meter reads its clock, which is a measure of work that does not depend on the host.
int metered_work(const std::function<net::http_response()>& request) {
  static int readings = 0;
  readings = 0;
  const msg::work_meter meter(std::chrono::hours(1), nullptr,
                              [] { return std::chrono::nanoseconds(++readings); });
  REQUIRE(request().status == 200);
  return readings;
}

std::string tricky_string(std::mt19937& dice) {
  constexpr std::array<std::string_view, 10> parts{"\\", "\"", "}", "]", "{", ",", ":", "\n", "é", "Params"};
  std::string text;
  for (auto left = dice() % 4; left > 0; --left)
    text += parts.at(dice() % parts.size());
  return json::quoted(text);
}

std::string tricky_object(std::mt19937& dice, int depth) {
  std::string text = "{";
  for (auto left = dice() % 6; left > 0; --left) {
    const auto inner = depth == 0 || dice() % 2 == 0 ? tricky_string(dice)
                                                     : "[-1.5,null," + tricky_object(dice, depth - 1) + "]";
    text += tricky_string(dice) + ":" + inner + (left > 1 ? "," : "");
  }
  return text + "}";
}

} // namespace

TEST_CASE("fleet: a projection agrees with the parser") {
  std::mt19937 dice(1);
  for (std::size_t round = 0; round < 300; ++round) {
    const auto whole =
        parsed(fmt::format(R"({{"Meta":{},"Params":{},"Last":"{}"}})", tricky_object(dice, 2),
                           tricky_object(dice, 2), std::string(round % 2 * msg::min_outlined_bytes, 'x')));
    const auto text = json::compact(whole);
    const auto record = msg::outlined_record(text, {});
    REQUIRE(record->offsets().empty() == (text.size() < msg::min_outlined_bytes));
    projection parts({"Last", "Meta", "Absent"});
    parts.add_param("absent");
    for (const auto& param : whole["Params"].GetObject())
      parts.add_param(json::text(param.name));
    REQUIRE(json::equal(parts.parse(*record), whole));
    const auto fields = projection::all_fields().parse(*record);
    REQUIRE(fields["Params"].ObjectEmpty());
    REQUIRE(with_params_of(*record, json::compact(fields)) == text);
    REQUIRE(parts.parse(*msg::outlined_record(text.substr(0, dice() % text.size()), {})).IsObject());
  }
}

TEST_CASE("fleet: the work of a query does not depend on params that it does not read") {
  fleet_world small(60, 2000);
  fleet_world large(60, 40'000);
  for (const auto* query : {"machines?slim=Params", "machines?slim=Meta", "machines?sort=Address&limit=1",
                            "machines?rack=1&params=rack", "machines?Params=large", "machines?Locked=true",
                            "pools/default/status", "pools-active"}) {
    CAPTURE(query);
    CHECK(metered_work([&] { return large.get(query); }) == metered_work([&] { return small.get(query); }));
  }
  CHECK(metered_work([&] { return large.post("whoami", R"({"MacAddrs":["02:00:00:00:00:07"]})"); }) == 0);
  CHECK(metered_work([&] { return large.post("pools/default/allocateMachines", "{}"); }) <= 2);
  large.auth.who =
      std::make_shared<test_identity>(std::set<std::string>{"machines list", "machines get"}, false);
  for (const std::string shape :
       {"", "slim=Params", "slim=Meta", "slim=Params,Meta", "params=rack", "reduced=true"})
    CHECK(large.get("machines?limit=2&" + shape).body ==
          fmt::format("[{},{}]", large.get("machines/" + fleet_uuid(0) + "?" + shape).body,
                      large.get("machines/" + fleet_uuid(1) + "?" + shape).body));
}

TEST_CASE("fleet: indexed pages equal scanned ones") {
  fleet_world w(30, 10);
  for (int n = 0; n < 30; n += 3) {
    w.set_field(n, "Runnable", "false");
    w.set_field(n + 1, "Pool", n % 2 == 0 ? R"("a\"")" : R"("a")");
  }
  REQUIRE(w.del("machines/" + fleet_uuid(3)).status == 200);
  const headers queries{{"sort=Name", "sort=Name&Locked=false"},
                        {"Runnable=false", "Runnable=Ne(true)"},
                        {"Pool=a", "Pool=Re(^a$)"},
                        {"Pool=a\"", "Pool=Re(\")"},
                        {"Stage=install", "Stage=Re(install)"}};
  for (const auto& [indexed, scanned] : queries) {
    CHECK(w.matching("machines?" + indexed) == w.matching("machines?" + scanned));
    for (const auto* page :
         {"", "&offset=2&limit=3", "&reverse=true&offset=1&limit=2", "&offset=99", "&limit=0"})
      CHECK(w.get("machines?" + indexed + page).body == w.get("machines?" + scanned + page).body);
  }
}

TEST_CASE("fleet: whoami finds a machine by its memory alone, and one with very many addresses") {
  fleet_world w(3, 10);
  w.set_field(1, "Fingerprint", R"({"MemoryIds":["","YQ==","Yg=="]})");
  CHECK(w.post("whoami", R"({"Fingerprint":{"MemoryIds":["Yg==","YQ=="]}})").body.find(fleet_uuid(1)) !=
        std::string::npos);
  std::string addresses;
  for (int n = 0; n < 70; ++n)
    addresses += R"("",)";
  w.set_field(2, "HardwareAddrs", "[" + addresses + R"("0A-00-00-00-00-01"])");
  CHECK(w.post("whoami", R"({"MacAddrs":["0a:00:00:00:00:01"]})").body.find(fleet_uuid(2)) !=
        std::string::npos);
}

TEST_CASE("fleet: aggregating and composing params is linear") {
  const auto work = [](int count) {
    world w;
    std::string members = R"("p":0)";
    for (int n = 0; n < count; ++n)
      members += fmt::format(R"(,"p{}":0)", n);
    const auto params = R"("Params":{"map":{)" + members + "}," + members + "}}";
    w.post("profiles", R"({"Name":"lower",)" + params);
    w.post("profiles", R"({"Name":"upper","Profiles":["lower"],)" + params);
    return metered_work([&] { return w.get("profiles/upper/params?aggregate=true&compose=true"); });
  };
  CHECK(work(4000) < 5 * work(1000));
}

TEST_CASE("fleet: availability is right before the dependants are rewritten, and each gets one event") {
  fleet_world w(300, 29'000);
  w.set_kernel("missing");
  REQUIRE(w.pending());
  const auto last = "machines/" + fleet_uuid(299);
  const auto computed = w.get(last).body;
  CHECK(w.matching("machines?Available=false") == 300);
  CHECK(w.get("machines?offset=299").body == "[" + computed + "]");
  CHECK(w.post("jobs", R"({"Machine":")" + fleet_uuid(299) + "\"}").status == 409);
  CHECK(w.post("pools/default/allocateMachines", R"({"pool/filter":["Available=true"]})").status == 409);
  CHECK(
      w.patch("machines/" + fleet_uuid(298), R"([{"op":"test","path":"/Available","value":false}])").status ==
      200);
  CHECK(w.post("machines/" + fleet_uuid(297) + "/params/rack", "9").status == 200);
  w.revalidate(5);
  w.revalidate();
  CHECK_FALSE(w.pending());
  CHECK(w.get(last).body == computed);
  CHECK(std::ranges::count_if(w.updates, [](const auto& one) { return one.second == "-"; }) == 300);
}

TEST_CASE("fleet: a change that is undone half-way still ends with an event for each dependant") {
  fleet_world w(600, 10);
  w.set_kernel("missing");
  w.revalidate(2);
  w.set_kernel("");
  CHECK(w.matching("machines?Available=true") == 600);
  w.revalidate();
  CHECK_FALSE(w.pending());
  CHECK(std::ranges::count_if(w.updates, [](const auto& one) { return one.second.ends_with('+'); }) == 600);
}

TEST_CASE("fleet: computed errors equal those that are stored later") {
  fleet_world w(30, 29'000);
  REQUIRE(w.post("profiles", R"({"Name":"web"})").status == 201);
  for (int n = 1; n < 30; ++n)
    w.set_field(n, "Profiles", R"(["web"])");
  REQUIRE(w.del("profiles/web").status == 200);
  REQUIRE(w.pending());
  const auto computed = w.get("machines?slim=Params").body;
  w.revalidate();
  CHECK(w.get("machines?slim=Params").body == computed);
}

TEST_CASE("fleet: large stages are deferred too, and pass the change on") {
  fleet_world w(0, 0);
  for (int n = 0; n < 3; ++n) {
    REQUIRE(w.post("stages", fmt::format(R"({{"Name":"s{}","BootEnv":"os","Params":{{"p":"{}"}}}})", n,
                                         std::string(3'000'000, 'x')))
                .status == 201);
    REQUIRE(w.post("workflows", fmt::format(R"({{"Name":"w{0}","Stages":["s{0}"]}})", n)).status == 201);
  }
  REQUIRE(w.del("bootenvs/os").status == 200);
  w.revalidate();
  CHECK(w.matching("workflows?Available=false") == 3);
}

TEST_CASE("fleet: a pool move in several writes") {
  fleet_world w(300, 29'000);
  CHECK(w.post("pools/lab/addMachines", R"({"pool/count":301})").status == 409);
  CHECK(w.updates.empty());
  const headers key{{"idempotency-key", "once"}};
  const auto moved = w.post("pools/lab/addMachines", R"({"pool/count":290})", key);
  REQUIRE(moved.status == 200);
  CHECK(parsed(moved.body).Size() == 290);
  CHECK(w.post("pools/lab/addMachines", R"({"pool/count":290})", key).body == moved.body);
  CHECK(w.matching("machines?Pool=lab&Params=large") == 290);

  std::string names;
  for (int n = 11; n <= 300; ++n)
    names += fmt::format(R"({}"Name:m{}")", names.empty() ? "" : ",", n);
  const auto listed = R"({"pool/machine-list":[)" + names + "]}";
  CHECK(parsed(w.post("pools/lab/allocateMachines", listed).body).Size() == 290);
  const auto locked = std::string(R"({"Locked":true})");
  w.storage.before_write = [&] {
    w.storage.apply({.idempotency_key = {},
                     .principal = {},
                     .time = {},
                     .preconditions = {},
                     .mutations = {{"machines", fleet_uuid(289), locked}},
                     .answer = {}});
  };
  const auto stopped = w.post("pools/lab/releaseMachines", listed);
  CHECK(stopped.status == 409);
  CHECK(stopped.body.find(fmt::format("at least {} machines",
                                      w.matching("machines?Pool=lab&PoolStatus=Free"))) != std::string::npos);
  CHECK(stopped.body.find("Nothing was changed") == std::string::npos);
}

TEST_CASE("fleet: a dependant of many objects of a pack is not validated for each of them") {
  const auto work = [](int count) {
    world w;
    std::string names;
    std::string tasks;
    for (int n = 0; n < count; ++n) {
      names += fmt::format(R"({}"t{}")", n == 0 ? "" : ",", n);
      tasks += fmt::format(R"({0}"t{1}":{{"Name":"t{1}"}})", n == 0 ? "" : ",", n);
    }
    REQUIRE(w.post("contents", R"({"meta":{"Name":"os"},"sections":{"tasks":{)" + tasks + "}}}").status ==
            201);
    REQUIRE(w.post("stages", R"({"Name":"all","Tasks":[)" + names + "]}").status == 201);
    return metered_work([&] { return w.put("contents/os", R"({"meta":{"Name":"os"}})"); });
  };
  CHECK(work(1200) < 5 * work(300));
}
