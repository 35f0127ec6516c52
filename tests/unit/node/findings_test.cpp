// The judgement of `system ha doctor` over made-up healths: each finding and its remedy, and silence about a
// cluster that is well.
// Requirements: C-23.
#include "tests/unit/node/findings_fixture.hpp"

#include <algorithm>

using namespace holdfast::findings;
using namespace holdfast::findings::fixture;

TEST_CASE("doctor has nothing to say about three members that are well") {
  CHECK(examine(cluster(), now_s).empty());
}

TEST_CASE("VER-05, B-11 doctor: a program that is installed and does not run yet, and a backup that is old") {
  CHECK(severity_of(cluster(R"({"Installed":"2","Replaced":true})"), "2 installed, 1 running") == "note");
  CHECK(severity_of(cluster(R"({"Replaced":true,"InstalledTrouble":"no such file"})"), "no such file") ==
        "warning");
  CHECK(examine(cluster(R"({"Installed":"1","Replaced":false,"BackupAgeS":100000})"), now_s).empty());
  CHECK(severity_of(cluster(R"({"BackupAgeS":200000})"), "last backup is 2 days old") == "warning");
}

TEST_CASE("WAL-06 doctor: a member that is out of service for its state is no member that does not answer") {
  auto members = cluster();
  members[2].error = "Not serving: the state of node c differs from the majority's at index 7";
  CHECK(severity_of(members, "is not serving: Not serving: the state of node c differs") == "error");
  CHECK(severity_of(members, "does not respond") == "none");
}

TEST_CASE("doctor: members whose timing options differ") {
  const std::string usual = R"({"Timing":{"Heartbeat":100,"ElectionTimeout":500,"Lease":400}})";
  const std::string slow = R"({"Timing":{"Heartbeat":100,"ElectionTimeout":8000,"Lease":6000}})";
  CHECK(severity_of(cluster(usual, usual), "different timings") == "none"); // b is older and says nothing
  CHECK(severity_of(cluster(slow, usual), "--lease 6000ms on c") == "warning");
}

TEST_CASE("VER-05 doctor: an upgrade that nobody finished is called to mind after a week") {
  const auto upgraded = [](std::uint64_t days) {
    return cluster("", R"({"UpgradedAt":)" + std::to_string(now_s - days * 24 * 60 * 60) + "}");
  };
  CHECK(severity_of(upgraded(6), "the new version") == "none");
  CHECK(severity_of(upgraded(8), "the new version") == "warning");
}

TEST_CASE("TLS-08 doctor: a member that lost its key") {
  CHECK(severity_of(cluster(R"({"KeyUnknown":true})"), "not match the registered key") == "error");
}

TEST_CASE("doctor: quorum, its loss, an even count, too few") {
  auto members = cluster();
  members[2].error = "refused";
  CHECK(severity_of(members, "does not respond") == "error");
  CHECK(severity_of(members, "no quorum") == "none");
  members[1].error = "refused";
  CHECK(severity_of(members, "no quorum") == "error");
  CHECK(severity_of(cluster("", R"({"Voters":4})"), "an even number") == "warning");
  std::vector<examined_member> alone;
  alone.push_back(member("a", R"({"Voters":1})"));
  CHECK(severity_of(alone, "not fault tolerant") == "warning");
  const auto nobody = R"({"Active":""})";
  std::vector<examined_member> idle;
  for (const auto* id : {"a", "b", "c"}) {
    idle.push_back(member(id, nobody));
  }
  CHECK(severity_of(idle, "no member is active") == "error");
}

TEST_CASE("doctor: without a majority nobody can be removed, and what is left can go on alone") {
  const auto remedies = [](const std::vector<examined_member>& members) {
    std::string out;
    for (const auto& found : examine(members, now_s)) {
      out += found.remedy + "\n";
    }
    return out;
  };
  auto members = cluster();
  members[2].error = "refused";
  CHECK(remedies(members).find("ha remove c") != std::string::npos);
  CHECK(remedies(members).find("ha recover") == std::string::npos);
  members[1].error = "refused";
  CHECK(remedies(members).find("ha remove") == std::string::npos);
  CHECK(remedies(members).find("ha recover") != std::string::npos);
  members[0].error = "forbidden"; // nobody says that the majority is lost
  CHECK(remedies(members).find("ha recover") == std::string::npos);
  CHECK(severity_of(members, "quorum unknown") == "error");
}

TEST_CASE("doctor: a restart is reported unless the actor was killed, whatever its error says") {
  const auto after = [](const std::string& fields) {
    return examine(
        cluster("", R"({"Actors":[{"Name":"api","State":"running","Restarts":1,)" + fields + "}]}"), now_s);
  };
  CHECK(after(R"("LastError":"cannot read skills.yaml","Killed":false)").size() == 1);
  CHECK(after(R"("LastError":"cannot read skills.yaml")").size() == 1);
  CHECK(after(R"("LastError":"stopped","Killed":true)").empty());
}

TEST_CASE("doctor: one dead member is one finding") {
  const std::string seen_by_the_others =
      R"json({"Links":[{"ConsensusID":"c","Up":false,"Trouble":"refused"}],"Actors":[
      {"Name":"links","State":"running","Restarts":1,"LastError":"exit_reason(kill)"},
      {"Name":"log","State":"running","Restarts":1,"LastError":"exit_reason(kill)"}]})json";
  auto members = cluster("", seen_by_the_others);
  members[1] = member("b", seen_by_the_others);
  members[2].error = "connection refused";
  const auto findings = examine(members, now_s);
  REQUIRE(findings.size() == 1);
  CHECK(findings.front().member == "c");
  CHECK(findings.front().remedy.find("daemon is running") != std::string::npos);
}

TEST_CASE("doctor: lag, disk, clocks, versions, actors, links") {
  const auto leader = R"({"LogBytes":900,"Progress":[{"ConsensusID":"c","Behind":20000,"SilentMs":5000}]})";
  CHECK(severity_of(cluster(R"({"LogBytes":100})", leader), "20000 entries (800 bytes, 5.0 s) behind") ==
        "error");
  CHECK(severity_of(cluster(R"({"DiskFull":true})"), "no disk space for its log") == "error");
  CHECK(severity_of(cluster(R"({"LogAnswers":false})"), "does not respond") == "error");
  CHECK(severity_of(cluster(R"({"LongestSyncUs":900000})"), "slowest sync took 900 ms") == "warning");
  CHECK(severity_of(cluster(R"({"DefaultPassword":true})"), "ANYONE CAN LOG IN AS SUPERUSER") == "warning");
  CHECK(severity_of(cluster(R"({"Version":"2"})"), "different versions: 1, 2") == "warning");
  CHECK(severity_of(cluster(R"({"Role":"recovering"})"), "is being repaired") == "warning");
  CHECK(severity_of(cluster(R"({"Actors":[{"Name":"api","State":"failed"}]})"), "actor api has failed") ==
        "error");
  CHECK(severity_of(cluster(R"({"Links":[{"ConsensusID":"b","Up":false,"Trouble":"refused"}]})"),
                    "cannot reach") == "warning");
  auto members = cluster();
  members[1].skew_ms = 9000;
  CHECK(severity_of(members, "ahead") == "none");
  members[1].skew_ms = 30'000;
  CHECK(severity_of(members, "30.0 s ahead") == "warning");
  members[1].skew_ms = -601'000;
  CHECK(severity_of(members, "601.0 s behind") == "error");
  members[1].skew_ms = 12'000;
  members[1].answer_ms = 5000; // half of which may be part of what was measured
  CHECK(severity_of(members, "ahead") == "none");
}

TEST_CASE("doctor on the host with the wrong clock blames no other member") {
  for (const std::int64_t ahead_ms : {30'000, -90'000, 14'400'000}) {
    auto members = cluster();
    members[0].health.consensus_id = members[0].id;
    for (const std::size_t other : {1U, 2U}) {
      members[other].skew_ms = -ahead_ms;
      auto& row = members[0].health.members.emplace_back();
      row.consensus_id = members[other].id;
      row.clock_offset_us = -ahead_ms * 1000;
      row.clock_error_us = 0;
    }
    CHECK(severity_of(members, "the other members'") != "none");
    CHECK(severity_of(members, "the clock here") == "none");
  }
}

TEST_CASE("SYN-16 doctor: a pair whose writes rest on one disk, and a standby without an active node") {
  const auto told = [](const std::string& standby, const std::string& words) {
    std::vector<examined_member> members;
    members.push_back(member("a", R"({"Voters":1})"));
    decode_into(members.back().standby, standby);
    return severity_of(members, words);
  };
  const std::string good = R"({"Paired":true,"Role":"active","Alone":false,"Streams":[]})";
  CHECK(told(good, "fault tolerant") == "none");
  CHECK(told(good, "only on this disk") == "none");
  const std::string alone = R"({"Paired":true,"Role":"active","Alone":true,"Streams":[
    {"Purpose":"standby","Id":"b","State":"Connecting","SilentMs":9000}]})";
  CHECK(told(alone, "only on this disk") == "error");
  CHECK(told(alone, "disconnected for 9 s") == "warning");
  const std::string left =
      R"({"Paired":true,"Role":"passive","State":"Connecting","ActiveUrl":"https://a:8092","Streams":[]})";
  CHECK(told(left, "https://a:8092") == "error");
}

TEST_CASE("doctor puts the worst first and shows a row for a member that cannot be asked") {
  auto members = cluster(R"({"Version":"2"})");
  members[1].error = "no answer";
  const auto findings = examine(members, now_s);
  REQUIRE(findings.size() == 2);
  CHECK(findings.front().how == severity::error);
  const auto rows = member_rows(members, now_s);
  REQUIRE(rows.Size() == 3);
  CHECK(std::string{rows[1]["Error"].GetString()} == "no answer");
  CHECK(rows[0]["Active"].GetBool());
}

TEST_CASE("TLS-04 doctor: roots that are not replaced, and members that do not take new ones") {
  const auto root = [](std::uint64_t number, std::uint64_t days_old, std::uint64_t days_left) {
    constexpr std::uint64_t day = 86'400;
    return R"({"RootRotation":2592000,"NewestRoot":)" + std::to_string(number) + R"(,"NewestRootMade":)" +
           std::to_string(now_s - days_old * day) + R"(,"NewestRootEnds":)" +
           std::to_string(now_s + days_left * day) + "}";
  };
  CHECK(examine(cluster(root(3, 0, 90), root(3, 0, 90)), now_s).empty());
  CHECK(examine(cluster(root(3, 39, 51)), now_s).empty());
  CHECK(severity_of(cluster(root(3, 41, 49)),
                    "root CA rotation is overdue: the newest root is 41 days old") == "warning");
  CHECK(severity_of(cluster(root(3, 61, 29)), "newest root CA expires in 29 days") == "error");
  CHECK(severity_of(cluster(root(3, 90, 0)), "newest root CA has expired") == "error");
  CHECK(severity_of(cluster(root(2, 31, 59), root(3, 0, 90)), "has not adopted") ==
        "none"); // made a moment ago
  CHECK(severity_of(cluster(root(2, 32, 58), root(3, 1, 89)),
                    "root CA for 24 hours: it has root 2, others have root 3") == "warning");
}

TEST_CASE("REM-07 doctor: certificates near their end, and names that are used without their key") {
  CHECK(severity_of(cluster(R"({"CertificateEnds":1799999999})"), "node certificate has expired") == "error");
  // Of a life of 100 s, 26 and 24 are left.
  CHECK(severity_of(cluster(R"({"CertificateMade":1799999926,"CertificateEnds":1800000026})"),
                    "node certificate") == "none");
  CHECK(severity_of(cluster(R"({"CertificateMade":1799999924,"CertificateEnds":1800000024})"),
                    "node certificate expires soon") == "warning");
  CHECK(severity_of(cluster(R"({"ApiCertificateEnds":1800864000})"),
                    "its API certificate expires in 10 days") == "warning");
  CHECK(severity_of(cluster(R"({"ApiCertificateStarts":1799654400,"ApiCertificateEnds":1800172800})"),
                    "its API certificate") == "none"); // two of six days are left
  CHECK(severity_of(cluster(R"({"ApiCertificateStarts":1799568000,"ApiCertificateEnds":1800086400})"),
                    "its API certificate expires in 24 hours") == "warning");
  CHECK(severity_of(cluster(R"({"NodeCertificateStarts":1799000000,"NodeCertificateEnds":1799999999})"),
                    "the certificate at its own address has expired") == "error");
  CHECK(severity_of(cluster(R"({"KeyUnknown":true})"), "not match the registered key") == "error");
  const std::string forged = R"({"Refused":[{"ConsensusID":"b","Why":"another key","AgoMs":5}]})";
  const auto found = examine(cluster(forged, forged), now_s); // two members refused it
  REQUIRE(found.size() == 1);
  CHECK(found[0].member == "b");
  CHECK(to_string(found[0].how) == "error");
  const std::string lost =
      R"({"Refused":[{"ConsensusID":"c","Why":"another key"}]})"; // c says that it is itself
  CHECK(severity_of(cluster(R"({"KeyUnknown":true})", lost), "claims to be this member") == "none");
  CHECK(severity_of(cluster(R"({"Refused":[{"ConsensusID":"","Why":"an old root"}]})"), "an old root") ==
        "warning");
}

TEST_CASE("doctor: the virtual address, its guard, link, lease and conflicts") {
  const auto with = [](const std::string& vip) { return "{\"Vip\":" + vip + "}"; };
  const std::string well = R"("Mode":"address","VirtAddr":"10.0.0.9/24","VirtInterface":"c0","Holder":"a",)"
                           R"("Guard":{"Ready":true,"Missing":"","Restarts":0},"LinkUp":true,"Trouble":"",)"
                           R"("LastError":"","Conflicts":{"Count":0,"Mac":"","AgoMs":-1})";
  const auto passive = [&](const std::string& change) {
    auto members =
        cluster(with("{" + well + "}"), with("{" + well + R"(,"Holding":true,"LeaseLeftMs":300})"));
    decode_into(members[2].health.vip, change);
    return members;
  };
  CHECK(examine(passive("{}"), now_s).empty());
  CHECK(examine(cluster(with(R"({"Mode":"none"})")), now_s).empty());
  CHECK(examine(cluster(with(R"({"Mode":"load-balanced","VirtAddr":"10.0.0.9"})")), now_s).empty());
  CHECK(severity_of(passive(R"({"Mode":"unknown"})"), "does not respond") == "error");
  CHECK(severity_of(passive(R"({"Guard":{"Ready":false}})"), "virtual IP guard is dead") == "error");
  CHECK(severity_of(passive(R"({"Guard":{"Missing":"CAP_NET_ADMIN: no"}})"), "CAP_NET_ADMIN") == "error");
  CHECK(severity_of(passive(R"({"Guard":{"Restarts":2}})"), "died 2 times") == "note");
  CHECK(severity_of(passive(R"({"LinkUp":false})"), "c0 is missing, down or without a carrier") == "error");
  CHECK(severity_of(passive(R"({"Trouble":"10.0.0.9/24 on c0: Operation not permitted"})"),
                    "cannot hold 10.0.0.9/24 on c0: 10.0.0.9/24 on c0: Operation not permitted") == "error");
  CHECK(severity_of(passive(R"({"LastError":"add: exit 3"})"), "script: add: exit 3") == "note");
  CHECK(severity_of(passive(R"({"Conflicts":{"Count":4,"Mac":"02:aa","AgoMs":9000}})"), "(02:aa) claim") ==
        "error");
  CHECK(severity_of(passive(R"({"Conflicts":{"Count":4,"Mac":"02:aa","AgoMs":9000000}})"), "(02:aa) claim") ==
        "note");
  CHECK(severity_of(passive(R"({"Counters":{"Lapsed":1}})"), "lease expired 1 times") == "note");
  CHECK(severity_of(passive(R"({"Holding":true})"), "2 members report") == "error");
  CHECK(severity_of(cluster("", with("{" + well + R"(,"Holding":true,"LeaseLeftMs":0})")),
                    "its lease is not being renewed") == "error");
  CHECK(severity_of(cluster("", with("{" + well + R"(,"Holding":false,"LeaseLeftMs":300})")),
                    "does not hold 10.0.0.9/24") == "error");
}

TEST_CASE("doctor: room of job logs before it is full, and large backups") {
  CHECK(severity_of(cluster(R"({"JobLogBytes":79,"JobLogLimitBytes":100})"), "job logs") == "none");
  CHECK(severity_of(cluster(R"({"JobLogBytes":80,"JobLogLimitBytes":100})"), "job logs use 80 %") ==
        "warning");
  CHECK(severity_of(cluster(R"({"BackupBytes":1000000000})"), "before its enrolment") == "none");
  CHECK(severity_of(cluster(R"({"BackupBytes":5368709120})"), "keeps 5120 MiB") == "note");
}

TEST_CASE("PRE-07 doctor: members that lack files or room, and files that nobody has") {
  const auto files = [](const std::string& what) { return R"({"Files":{)" + what + "}}"; };
  CHECK(severity_of(cluster(files(R"("Missing":0,"FreeBytes":9,"Full":false,"Lost":[])")), "") == "none");
  CHECK(severity_of(cluster(files(R"("Missing":3,"MissingBytes":9)")), "is missing 3 files") == "note");
  CHECK(severity_of(cluster(files(R"("Missing":3,"Trouble":"no member answers")")), "no member answers") ==
        "warning");
  CHECK(severity_of(cluster(files(R"("Missing":3,"Full":true,"FreeBytes":5242880)")), "5 MiB free") ==
        "error");
  CHECK(severity_of(cluster(files(R"("Missing":1,"Lost":["files/a"])")), "is copying") == "none");
  CHECK(severity_of(cluster(files(R"("Missing":2,"Lost":["files/a"])")), "is copying") == "note");
  auto survivor = cluster("", files(R"("Missing":1)"));
  survivor[1].error = survivor[2].error = "refused";
  CHECK(severity_of(survivor, "is copying") == "none");
  CHECK(severity_of(survivor, "reaches no member") == "note");
  const auto lost = files(R"("Lost":["files/a"])");
  const auto members = cluster(lost, lost);
  CHECK(severity_of(members, "content of files/a") == "error");
  CHECK(examine(members, now_s).size() == 1); // all of them know it, and it is said once
}

TEST_CASE("PRE-07 doctor: a node that stands alone has no other member to copy from") {
  const auto found = [](const std::string& files) {
    std::vector<examined_member> one;
    one.push_back(member("a", R"({"Voters":1,"Files":{)" + files + "}}"));
    std::string out;
    for (const auto& each : examine(one, now_s))
      out += each.what + ": " + each.remedy + "\n";
    return out;
  };
  const auto told = found(R"("Missing":1,"MissingBytes":9,"Bad":1,"Lost":["files/a"])");
  CHECK(told.find("content of files/a is corrupt or missing") != std::string::npos);
  CHECK(told.find("upload it again") != std::string::npos);
  CHECK(told.find("other members") == std::string::npos);
  CHECK(told.find("copying them") == std::string::npos);
}

TEST_CASE("doctor: what was set aside, and how to delete it") {
  const auto members = cluster(R"({"Files":{"Aside":2,"AsideDirectory":"/srv/.holdfast/aside"}})");
  REQUIRE(examine(members, now_s).size() == 1);
  CHECK(examine(members, now_s)[0].remedy.find("rm -r '/srv/.holdfast/aside'") != std::string::npos);
  CHECK(severity_of(members, "quarantined 2 files") == "note");
}

TEST_CASE("PRE-18 doctor: two members on one directory are one copy") {
  CHECK(severity_of(cluster(R"({"Files":{"SharesTreeWith":"b"}})"), "shares its file root with b") ==
        "warning");
}

TEST_CASE("a member judges the whole by its own health: one dead member is one finding, two are no quorum") {
  const auto found = [](bool b_up, bool c_up) {
    const auto link = [](const char* id, bool up) {
      return std::string(R"({"ConsensusID":")") + id + R"(","Trouble":"refused","Up":)" +
             (up ? "true}" : "false}");
    };
    auto own = member(
        "a",
        R"({"ConsensusID":"a","Name":"one","Progress":[{"ConsensusID":"c","Behind":)" +
            std::string(c_up ? "0" : "20000") +
            R"(}],"Members":[{"ConsensusID":"a"},{"ConsensusID":"b","Name":"two","Votes":true},{"ConsensusID":"c","Name":"three","Votes":true}],"Links":[)" +
            link("b", b_up) + "," + link("c", c_up) + "]}");
    std::string out;
    for (const auto& one : examine(seen_from(std::move(own.health), {}), now_s))
      out +=
          std::string(one.rule->id) + (one.remedy.find("ha remove") != std::string::npos ? "(remove) " : " ");
    return out;
  };
  CHECK(found(true, true).empty());
  CHECK(found(true, false) == "member-away(remove) ");
  CHECK(found(false, false) == "no-quorum member-away member-away ");
}

TEST_CASE("a wrong clock is a finding of the member that has it, and of no other") {
  const auto skew = [](int of_b_s, int of_c_s) {
    const auto row = [](const char* id, int seconds) {
      return std::string(R"({"ClockErrorUs":50,"ConsensusID":")") + id + R"(","ClockOffsetUs":)" +
             std::to_string(seconds * 1'000'000) + "}";
    };
    auto own =
        member("a", R"({"ConsensusID":"a","Members":[)" + row("b", of_b_s) + "," + row("c", of_c_s) + "]}");
    return severity_of(seen_from(std::move(own.health), {}), "60.0 s behind the other members'");
  };
  CHECK(skew(0, 60) == "none");
  CHECK(skew(60, 60) == "warning");
}

TEST_CASE("a finding about a clock says when some clocks could not be compared") {
  const auto says = [](const std::string& last_row, const std::string& words) {
    auto own = member("a", R"({"ConsensusID":"a","Members":[{"ConsensusID":"a"},
      {"ConsensusID":"b","ClockErrorUs":50,"ClockOffsetUs":60000000},)" +
                               last_row + "]}");
    return severity_of(seen_from(std::move(own.health), {}), words) != "none";
  };
  CHECK(says(R"({"ConsensusID":"c"})", "(only 2 of 3 clocks compared)"));
  CHECK_FALSE(says(R"({"ConsensusID":"c","ClockErrorUs":50,"ClockOffsetUs":60000000})", "clocks compared"));
}

TEST_CASE("findings of what a member measures: syncs, loop, room, restarts, mailboxes, moves of the role") {
  const auto rules = [](const std::string& health) {
    std::string out;
    for (const auto& one : examine(cluster(health), now_s))
      out += one.rule->id;
    return out;
  };
  CHECK(rules(R"({"SyncP99Us":150000})") == "slow-disk");
  CHECK(rules(R"({"SyncP99Us":900,"LongestSyncUs":900000})").empty()); // that is over
  CHECK(rules(R"({"LoopLateUs":300000})") == "loop-late");
  CHECK(rules(R"({"DiskSize":1000,"DiskFree":30})") == "disk-full");
  CHECK(severity_of(cluster(R"({"DiskSize":1000,"DiskFree":300,"Trends":{"DiskFullInS":18000}})"),
                    "70 % full, full in about 5 h") == "warning");
  CHECK(rules(R"({"Crashes":3,"Trends":{"Actors":[{"Name":"vip","Restarts":3}]}})") == "restart-loop");
  CHECK(rules(R"({"Trends":{"Actors":[{"Name":"vip","Growing":true}]}})") == "mailbox-growing");
  CHECK(rules(R"({"Trends":{"Actors":[{"Name":"vip","StuckS":4,"Growing":true}]}})") == "actor-stuck");
  CHECK(rules(R"({"LogAnswers":false,"Trends":{"Actors":[{"Name":"log_writer","StuckS":4}]}})") ==
        "slow-disk");
  CHECK(rules(R"({"RoleMovesOften":true})") == "role-moves-often");
  CHECK(rules(R"({"StateDiffers":7})") == "state-differs");
}

TEST_CASE("C-11 doctor: writes that were put aside are written back only where the active node is known") {
  const auto remedy = [](const std::string& role, const std::string& url) {
    std::vector<examined_member> one;
    one.push_back(member("a"));
    decode_into(one[0].standby,
                R"({"Paired":true,"Diverged":1,"Role":")" + role + R"(","ActiveUrl":")" + url + "\"}");
    for (const auto& found : examine(one, now_s)) {
      if (found.what.find("of diverged writes") != std::string::npos)
        return found.remedy;
    }
    return std::string{};
  };
  CHECK(remedy("active", "https://a").find("--apply)") != std::string::npos);
  CHECK(remedy("passive", "https://b").find("--apply -E https://b)") != std::string::npos);
  CHECK(remedy("diverged", "").find("--apply") == std::string::npos);
  CHECK(remedy("diverged", "").find("once this node finds the active node") != std::string::npos);
}
