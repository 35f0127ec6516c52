// Findings about members of which only a part has failed.
#include "tests/unit/node/findings_fixture.hpp"

#include <algorithm>

namespace holdfast::findings::fixture {

namespace {

std::string rules_of(const std::vector<examined_member>& members) {
  std::string out;
  for (const auto& one : examine(members, now_s))
    out += std::string(one.rule->id) + ":" + one.member + " ";
  return out;
}

std::string only_finding(const std::vector<examined_member>& members) {
  const auto found = examine(members, now_s);
  REQUIRE(found.size() == 1);
  return found[0].what + " | " + found[0].remedy;
}

bool mentions(const std::string& text, const char* words) {
  return text.find(words) != std::string::npos;
}

std::vector<examined_member> all_with(const std::string& health) {
  return {member("a", health), member("b", health), member("c", health)};
}

const std::string every_duty =
    R"("Duties":["vote","serve-requests","store-writes","hold-address","run-services","serve-files","administer"])";
const std::string without_api = R"("Duties":["vote","store-writes","hold-address","run-services"])";

/// The report of a, which has a link to c and that digest of it.
std::string hearing_c(const std::string& digest, const char* up = "true") {
  return std::string(
             R"({"ConsensusID":"a","Links":[{"ConsensusID":"b","Up":true},{"ConsensusID":"c","Up":)") +
         up + R"(}],"Members":[{"ConsensusID":"b","Votes":true},{"ConsensusID":"c","Votes":true,)" + digest +
         "}]}";
}

} // namespace

TEST_CASE("a member whose API is down is named with what it cannot do, and counts toward the quorum") {
  const auto digest = R"("Faults":[{"Part":"api","Rule":"R1"}],)" + without_api;
  auto members = cluster("", hearing_c(digest));
  members[2].error = "503";
  CHECK(mentions(
      only_finding(members),
      "votes, but cannot serve requests, serve files or administer the cluster: actor api has failed"));
  CHECK(rules_of(seen_from(members[0].health, {})) == "duties-lost:c ");
  members[1].error = "refused";
  CHECK(rules_of(members) == "duties-lost:c member-away:b ");

  members = cluster("", hearing_c(digest, "false")); // the digest is from before its end
  members[2].error = "refused";
  CHECK(rules_of(members) == "member-away:c ");
  members = cluster("", hearing_c(every_duty));
  members[2].error = "timed out";
  CHECK(mentions(only_finding(members), "although other members hear it"));
  CHECK_FALSE(mentions(only_finding(members), "ha remove"));
}

TEST_CASE("a failed or stuck actor is one finding, with the lost duties and what the supervisor does") {
  const std::string failed = R"("Actors":[{"Name":"transfer","State":"failed","LastError":"boom"}])";
  const auto told = only_finding(cluster("{" + failed + "," + without_api + "}"));
  CHECK(mentions(told, "cannot serve files: boom"));
  CHECK(mentions(told, "retries automatically"));
  CHECK(mentions(told, "holdfast actors revive transfer --on c"));
  CHECK_FALSE(mentions(only_finding(cluster("{" + failed + "}")), "automatically")); // release 0.3.0

  const auto stuck = R"({"Faults":[{"Part":"cluster","Rule":"R2"}],)" + without_api;
  CHECK(mentions(only_finding(cluster(stuck + "}")),
                 "actor cluster is not processing messages, so this member cannot serve"));
  CHECK_FALSE(
      mentions(only_finding(cluster(stuck + R"(,"Trends":{"Actors":[{"Name":"cluster","StuckS":12}]}})")),
               "not processing"));
  const auto suspended = [](const std::string& actor, const std::string& effect) {
    return rules_of(
        cluster(R"({"Actors":[{"Name":")" + actor + R"(","State":"suspended"}],)" + effect + "}"));
  };
  CHECK(suspended("vip", R"("Vip":{"Mode":"unknown"},"Illness":"R7")") == "actor-suspended:c ");
  CHECK(suspended("api", R"("Errors":[{"Event":"actor_stuck"}],)" + without_api) == "actor-suspended:c ");
  CHECK(suspended("node", R"("Illness":"R3")") == "actor-suspended:c ");
  CHECK(suspended("log_writer", R"("LogAnswers":false)") == "actor-suspended:c ");
}

TEST_CASE("a member whose links actor is down does not call the others unreachable") {
  const auto own = member("a", R"({"ConsensusID":"a","Unresponsive":["links"],"Members":[
      {"ConsensusID":"b","Votes":true,"Silent":true},{"ConsensusID":"c","Votes":true,"Silent":true}]})");
  CHECK(rules_of(seen_from(own.health, {})).empty());
}

TEST_CASE("a fault of all members is reported as shared") {
  const std::string health = R"({"Faults":[{"Part":"services","Rule":"R12"}]})";
  CHECK(rules_of(all_with(health)) == "shared-fault: ");
  CHECK(rules_of(cluster(health, health)).empty());
}

TEST_CASE("slow disks on a majority are one finding about shared storage") {
  const std::string slow = R"({"SyncP99Us":4000000,"SlowDisk":true,"LogAnswers":false,"LogAnswerUs":400000,
      "Trends":{"Actors":[{"Name":"log_writer","StuckS":3}]},
      "Progress":[{"ConsensusID":"c","Behind":2,"SilentMs":3000,"StalledMs":3500}]})";
  CHECK(rules_of(all_with(slow)) == "slow-disk: ");
  CHECK(severity_of(all_with(slow), "shared storage is the likely cause; the active role stays") ==
        "warning");
  CHECK(mentions(only_finding(cluster(slow, slow)), "a majority (a, c)"));
  CHECK(rules_of(cluster(slow)) == "slow-disk:c ");
  CHECK_FALSE(mentions(only_finding(cluster(slow)), "role"));
  auto own = member("a", hearing_c(R"("SlowDisk":true)"));
  own.health.consensus.slow_disk = true;
  CHECK(rules_of(seen_from(own.health, {})) == "slow-disk: ");
  CHECK(severity_of(all_with(R"({"SlowDisk":true,"Active":""})"), "writes are slow") == "none");
}

TEST_CASE("a failed file root hides its consequences, and repairs are claimed only as counted") {
  CHECK(rules_of(cluster(R"({"Files":{"RootTrouble":"I/O error","Bad":2,"Missing":3,"Lost":["files/a"]},
      "Errors":[{"Event":"files_not_shown"}]})")) == "file-root-fails:c ");
  CHECK_FALSE(mentions(only_finding(cluster(R"({"Files":{"Bad":2}})")), "repaired"));
  CHECK(mentions(only_finding(cluster(R"({"Files":{"Bad":2,"Repaired":1}})")), "repaired 1 of them"));
}

TEST_CASE("a crash of the daemon and a pause of the host are named") {
  const auto crashed =
      cluster(R"({"Errors":[{"Event":"daemon_crashed","Reason":"SIGSEGV","Advice":"report it"}]})");
  CHECK(rules_of(crashed) == "daemon-crashed:c ");
  CHECK(severity_of(crashed, "SIGSEGV") == "warning");
  CHECK(severity_of(
            cluster(R"({"Vip":{"Mode":"address","VirtAddr":"10.0.0.9/24","LinkUp":true,"Guard":{"Ready":true},
      "Counters":{"Pauses":2}}})"),
            "was paused 2 times") == "note");
}

TEST_CASE("a full etcd quota is one finding of the cluster, as severe as the worst report") {
  const std::string low = R"({"Errors":[{"Event":"etcd_quota_low","Reason":"at 80 %"}]})";
  const std::string full = R"({"Errors":[{"Event":"etcd_quota_full","Reason":"at 100 %"}]})";
  CHECK(rules_of(all_with(low)) == "etcd-full: ");
  CHECK(severity_of(all_with(low), "at 80 %") == "warning");
  CHECK(mentions(only_finding(cluster(full, low)), "raise --etcd-quota on every member"));
  CHECK(severity_of(cluster(full, low), "at 100 %") == "error");
}

TEST_CASE("a report of release 0.3.0 keeps every field through the codec") {
  const auto before = parse_json(R"json(
      {"ConsensusID":"a","Name":"server-1","TimeMs":1798614974441,"Version":"0.3.0","Protocol":2,
      "OldestProtocol":1,"Installed":"0.3.0","Replaced":false,"InstalledTrouble":"","InstalledFormat":3,
      "InstalledOldestProtocol":1,"InstalledProtocol":2,"Role":"leader","Term":2,"Leader":"a","Active":"a",
      "Voters":3,"FailureTolerance":1,"CommitIndex":24,"AppliedIndex":24,"LastIndex":24,"SyncP99Us":24575,
      "LoopLateUs":4408,"DiskFull":false,"DiskFree":83747569664,"DiskSize":270553174016,"Crashes":0,
      "Draining":false,"Illness":"","IllnessReason":"","WriteRefusal":"","RoleMovesOften":false,
      "Kernel":"6.1.0 x86_64","Supervised":false,"VoteWaits":"","Joining":false,"Copied":false,
      "KeyUnknown":false,"Format":3,"UpgradedAt":0,"StateDiffers":0,"BackupBytes":0,"LogAnswers":true,
      "LogAnswerUs":72,"LogBytes":17872,"Generation":0,"SyncedIndex":24,"Syncs":24,"LongestSyncUs":24294,
      "Files":{"Missing":0,"MissingBytes":0,"FreeBytes":83747545088,"Full":false,"Bad":0,"Strangers":0,
      "Aside":0,"AsideDirectory":"/srv/aside","Lost":["files/a"],"SharesTreeWith":"","NamesClash":"",
      "Trouble":""},"CertificateEnds":1798700770,"CertificateMade":1798614970,"NewestRoot":1,
      "NewestRootMade":1798614968,"NewestRootEnds":1806390368,"RootRotation":2592000,
      "DefaultPassword":true,"ApiCertificateEnds":2113974968,"JobLogBytes":0,"JobLogLimitBytes":134217728,
      "Members":[{"ConsensusID":"b","Name":"server-2","ApiUrl":"https://127.20.1.2:11900","Observer":false,
      "Votes":true,"Version":"0.3.0","Silent":false,"ClockOffsetUs":-28,"ClockErrorUs":292}],
      "Refused":[{"ConsensusID":"b","Why":"w","AgoMs":5}],"Trends":{"DiskFullInS":0,
      "Actors":[{"Name":"rotation","Mailbox":0,"StuckS":0,"Growing":false,"Restarts":1}]},
      "Timing":{"Heartbeat":100,"ElectionTimeout":2000,"Lease":400},"Errors":[{"Event":"e","Reason":"r",
      "Advice":"a"}],"Progress":[{"ConsensusID":"b","Match":24,"Behind":0,"SilentMs":68,"Snapshot":false,
      "StalledMs":0,"Reconnects":false}],"Links":[{"ConsensusID":"b","Up":true,"Bulk":true,"Trouble":""}],
      "Actors":[{"Name":"rotation","State":"running","Restarts":1,"LastError":"exit_reason(kill)"}],
      "Vip":{"ConsensusID":"a","Mode":"load-balanced","VirtAddr":"192.0.2.200","Addresses":[],
      "VirtInterface":"","VirtInterfaceScript":"","Holder":"","Holding":false,"Epoch":2,"LeaseLeftMs":325,
      "LinkUp":true,"Trouble":"","LastError":"","LastAnnouncementAgoMs":-1,"Conflicts":{"Count":0,"Mac":"",
      "AgoMs":-1},"Guard":{"Ready":true,"Missing":"","Pid":29481,"KeeperPid":29480,"Restarts":0},
      "Counters":{"Taken":0,"Released":0,"Lapsed":0,"Restored":0,"Strays":0,"Announcements":0,
      "TicketsTaken":0,"TicketsRepeated":0,"TicketsRelayed":0,"TicketsRefused":0}},"BackupAgeS":7,
      "NotInBackups":"x"})json");
  holdfast::msg::member_health health;
  holdfast::json::read_value(before, health);
  const auto after = parse_json(holdfast::json::encode(health));
  const auto kept = [](const auto& again, const rapidjson::Value& old, const rapidjson::Value& now) -> void {
    if (old.IsObject()) {
      for (const auto& field : old.GetObject()) {
        const std::string key = field.name.GetString();
        CAPTURE(key);
        REQUIRE(now.HasMember(field.name));
        again(again, field.value, now[field.name]);
      }
    } else if (old.IsArray()) {
      REQUIRE(old.Size() == now.Size());
      for (rapidjson::SizeType at = 0; at < old.Size(); ++at)
        again(again, old[at], now[at]);
    } else {
      CHECK(holdfast::json::equal(old, now));
    }
  };
  kept(kept, before, after);
  CHECK_FALSE(health.able.duties.has_value());
}

} // namespace holdfast::findings::fixture
