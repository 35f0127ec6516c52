// The pure parts of `ha upgrade` and `support`.
#include "tools/holdfast/support/support_archive.hpp"
#include "tools/holdfast/upgrade/upgrade_plan.hpp"

#include <doctest/doctest.h>

using namespace holdfast::cli;

namespace {

/// A member on which a newer version is installed; "a" is the active one. `more` replaces fields.
upgrade_member to_upgrade(const std::string& id, const std::string& more = "{}") {
  upgrade_member out;
  out.id = out.name = id;
  out.health = parse_json(
      R"({"Role":"follower","Active":"a","AppliedIndex":500,"CommitIndex":500,"Version":"0.2.0","Format":2,
      "Protocol":2,"OldestProtocol":1,"Installed":"0.3.0","Replaced":true,"Supervised":true,"InstalledFormat":3,
      "InstalledProtocol":3,"InstalledOldestProtocol":2})",
      "the test");
  merge(out.health, parse_json(more, "the test"), out.health.GetAllocator());
  return out;
}

template <class... More>
std::vector<upgrade_member> upgrade_cluster(const More&... more) {
  std::vector<upgrade_member> out;
  (out.push_back(to_upgrade(std::string(1, static_cast<char>('a' + out.size())), more)), ...);
  return out;
}

} // namespace

TEST_CASE(
    "VER-05 observers restart first, then passive members, the most behind first, and the active one last") {
  auto members = upgrade_cluster("{}", "{}", R"({"AppliedIndex":490})", "{}", R"({"Replaced":false})");
  members[3].observer = true;
  const auto plan = plan_upgrade(members, false, false);
  CHECK(plan.order == std::vector<std::size_t>{3, 2, 1, 0});
  CHECK((plan.defects.empty() && plan.waits.empty()));
}

TEST_CASE("VER-05 an upgrade waits for what passes, and stops for what does not") {
  for (const char* passing : {R"({"Role":"recovering"})", R"({"Active":""})", R"({"AppliedIndex":1})",
                              R"({"Installed":""})", R"({"Progress":[{"ConsensusID":"c","Behind":5000}]})"}) {
    INFO(passing);
    const auto plan = plan_upgrade(upgrade_cluster("{}", passing, "{}"), false, false);
    CHECK((plan.waits.size() == 1 && plan.defects.empty()));
  }
  for (const char* lasting :
       {R"({"Installed":"0.4.0"})", R"({"Supervised":false})", R"({"InstalledTrouble":"x"})",
        R"({"InstalledFormat":1})", R"({"Protocol":1})"}) {
    INFO(lasting);
    CHECK_FALSE(plan_upgrade(upgrade_cluster("{}", lasting, "{}"), false, true).defects.empty());
  }
  CHECK(plan_upgrade(upgrade_cluster("{}", "{}"), false, false).defects.size() == 1);
  CHECK(plan_upgrade(upgrade_cluster("{}", "{}"), false, true).defects.empty());
}

TEST_CASE("VER-05 a member of 0.1.0 is still to do, unless the cluster goes back to that release") {
  const char* first_release = R"({"Installed":null,"Replaced":null})";
  const char* back = R"({"Format":1,"InstalledFormat":1,"InstalledOldestProtocol":1})";
  const char* done = R"({"Replaced":false})";
  CHECK(plan_upgrade(upgrade_cluster(done, first_release, done), false, false).order ==
        std::vector<std::size_t>{1});
  const auto plan = plan_upgrade(upgrade_cluster(back, first_release, first_release), false, false);
  CHECK(plan.order == std::vector<std::size_t>{0});
  CHECK(plan_upgrade(upgrade_cluster(first_release, first_release, first_release), plan.goes_back, false)
            .order.empty());
}

TEST_CASE("VER-05 release 0.2.0 is not mistaken for 0.1.0, whose number it reports") {
  CHECK(to_upgrade("a", R"({"Version":"0.1.0"})").running() == "0.2.0");
  CHECK(to_upgrade("a", R"({"Version":"0.1.0","Installed":null})").running() == "0.1.0");
  const char* first = R"({"Format":1,"Installed":"0.1.0","InstalledFormat":1})";
  const char* second = R"({"Format":1,"Installed":"0.1.0","InstalledFormat":2})";
  const auto same = plan_upgrade(upgrade_cluster(second, second, second), false, false);
  CHECK((same.defects.empty() && !same.goes_back && same.order.size() == 3));
  CHECK(plan_upgrade(upgrade_cluster(second, first, second), false, false).defects ==
        std::vector<std::string>{
            "a has version 0.2.0 installed and b has 0.1.0: install the same on all members"});
}

TEST_CASE("C-23 the support archive is bounded: long texts keep their ends, short ones stay whole") {
  support_parts parts{{"long", std::string(5000, 'x') + "the end"},
                      {"short", "all of it"},
                      {"longer", std::string(9000, 'y')}};
  fit_support_parts(parts, 1000);
  CHECK(parts[0].text.size() + parts[1].text.size() + parts[2].text.size() == 1000);
  CHECK((parts[0].text.starts_with("[the beginning was cut off]") && parts[0].text.ends_with("the end")));
  CHECK(parts[1].text == "all of it");
}
