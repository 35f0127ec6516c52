// How the CLI shows the etcd keyspace. tests/integration/etcd/test_import_keys.py covers the import.
#include "tests/unit/cli/cli_world.hpp"
#include "tools/console/etcd_summary.hpp"

namespace holdfast::cli {

TEST_CASE("status shows the etcd keyspace only if it is served or in use") {
  const auto summary = [](const char* json) { return etcd_summary(parse_json(json, "the test")); };
  CHECK(summary("null").empty());
  CHECK(summary("[]").empty());
  CHECK(summary(R"({"Enabled":false,"Revision":9,"Keys":0,"Quota":1024})").empty());
  CHECK(summary(R"({"Enabled":true,"Port":2379,"Revision":9,"Keys":1,"Leases":2,"Quota":1})")
            .starts_with("1 key, 2 leases"));
  CHECK(summary(R"({"Enabled":true,"Port":2379,"Revision":1,"Quota":0})").starts_with("not open"));
  CHECK(summary(R"({"Enabled":true,"Port":2379,"Revision":9,"Quota":1})").ends_with("revision 9, port 2379"));
  CHECK(summary(R"({"Enabled":true,"Port":0,"Quota":1})").ends_with("loopback only"));
  CHECK(summary(R"({"Keys":3,"Quota":1})").ends_with("not served by this member"));
  CHECK(summary(R"({"Importing":true,"Quota":1})").ends_with("import in progress"));
}

TEST_CASE("etcd status names the release that an older server lacks") {
  const auto done = test::cli({"etcd", "status"}, {{"GET /api/v3/etcd", {404, {}, "{}"}}});
  CHECK(done.code == 1);
  CHECK(done.err.find("0.4.0") != std::string::npos);
}

} // namespace holdfast::cli
