#include "tests/unit/cli/cli_world.hpp"
#include "util/log_names.hpp"

namespace holdfast::cli::test {

namespace {

const std::string some_uuid = "3e7031fe-3062-45f1-835c-92541bc9cbd3";

std::string output_for(const std::string& line, const std::string& path, const std::string& body) {
  return cli(split_words(line, " "), {{"GET /api/v3/" + path, {200, {}, body}}}).out;
}

} // namespace

TEST_CASE("a table shows a secret only when asked") {
  const std::string users = R"([{"Name":"bob","Secret":"s3","Meta":{"Token":"t4"}}])";
  CHECK(output_for("users list -HF table", "users", users) == "bob | (hidden)\n");
  CHECK(output_for("users list -HF text", "users", users) == "bob\ts3\n");
  CHECK(output_for("users list -HF table -J Secret,Meta.Token", "users", users) == "s3 | t4\n");
  CHECK(output_for("users list -HF summary -J Meta", "users", users) == "Token=(hidden)\n");
  CHECK(output_for("profiles params p -HF table", "profiles/p/params",
                   R"({"api-token":"t","ipmi/password":"p"})") == "(hidden) | (hidden)\n");
  CHECK(output_for("users token bob -HF table", "users/bob/token", R"({"Token":"t4"})") == "t4\n");
  CHECK(output_for("leases list -HF table", "leases", R"([{"Addr":"a","Token":"mac"}])") == "a | mac\n");
  CHECK(output_for("system certs get --show-key -HF table", "system/cert", R"({"Cert":"c","Key":"k"})") ==
        "c | k\n");
}

TEST_CASE("-F json quotes a value unless it is JSON, and never changes a download") {
  CHECK(output_for("kv get k -F json", "kv/k", "a\n") == "\"a\\n\"\n");
  CHECK(output_for("kv get k -F json", "kv/k", "") == "\"\"\n");
  CHECK(output_for("kv get k -F json", "kv/k", std::string("1\0x", 3)) == "\"1\\u0000x\"\n");
  CHECK(output_for("kv get k -F json", "kv/k", "{\"a\": 1}\n") == "{\"a\": 1}\n");
  CHECK(output_for("kv get k -F json", "kv/k", "\xff") == "{\n  \"Base64\": \"/w==\"\n}\n");
  CHECK(output_for("files download f -F json", "files/f", "\xff") == "\xff");
}

TEST_CASE("only the flag turns messages into JSON") {
  const std::deque<fake_transport::exchange> script{{"DELETE /api/v3/profiles/bob", {200, {}, bob}}};
  CHECK(cli({"profiles", "destroy", "bob"}, script, {{"RS_FORMAT", "json"}}).out == "Deleted profile bob\n");
  CHECK(to_compact(parse_json(cli({"profiles", "destroy", "bob", "-F", "JSON"}, script).out, "")) ==
        R"({"Messages":["Deleted profile bob"],"Ok":true})");
}

TEST_CASE("a summary keeps a UUID whose name is unavailable, and prints no control characters") {
  const auto got = cli({"ha", "active", "-F", "summary"},
                       {{"GET /api/v3/system/consensus/active", {200, {}, json::quoted(some_uuid)}},
                        {"GET /api/v3/system/consensus/peers", {403, {}, ""}}});
  CHECK(got.code == 0);
  CHECK(got.out == some_uuid + "\n");
  CHECK(output_for("users list -HF summary -j 4", "users",
                   R"([{"Name":"robert\u001b","Roles":["ab","cd"]}])") == "robert?  ab,c...  -\n");
}

TEST_CASE("a summary of many jobs lists the machines once") {
  std::deque<fake_transport::exchange> script;
  std::string jobs;
  std::string id;
  for (int n = 10; n < 60; ++n) {
    id = std::to_string(n) + some_uuid.substr(2);
    jobs += (jobs.empty() ? R"([{"Machine":")" : R"(,{"Machine":")") + id + "\"}";
    if (n < 30)
      script.push_back({"GET /api/v3/machines/" + id + "?slim=Params,Meta", {404, {}, ""}});
  }
  script.push_front({"GET /api/v3/jobs", {200, {}, jobs + "]"}});
  script.push_back(
      {"GET /api/v3/machines?slim=Params,Meta", {200, {}, R"([{"Name":"last","Uuid":")" + id + "\"}]"}});
  const auto got = cli({"jobs", "list", "-F", "summary", "-J", "Machine"}, script);
  CHECK(got.out.ends_with("\nlast\n"));
  CHECK(got.seen.size() == script.size());
}

TEST_CASE("a machine's UUID or index is not taken for its name") {
  for (const auto& key : {some_uuid, std::string("Address:10.0.0.1")})
    CHECK(output_for("machines show " + key, "machines/" + key, "{}") == "{}\n");
}

TEST_CASE("the log names each UUID of a list in its place") {
  const auto unknown = "ff" + some_uuid.substr(2);
  msg::set_own_log_name("one");
  msg::note_own_id(some_uuid);
  CHECK(msg::node_names_in(unknown + "(learner)," + some_uuid) == "?,one");
  CHECK(msg::node_names_in(unknown).empty());
  CHECK(msg::node_names_in(some_uuid.substr(0, 35)).empty());
}

} // namespace holdfast::cli::test
