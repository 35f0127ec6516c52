// Files, ISOs and plugin providers as clients use them (contract 4, 5.3). Requirements: PRE-06, C-28.
#include "tests/unit/api/files_world.hpp"

using namespace holdfast;
using namespace holdfast::api;
using namespace holdfast::api::files_test;

TEST_CASE("contract 4: a file comes back as it was sent, small or large") {
  files_world w;
  const std::string large(300'000, 'x');
  for (const std::string& content : {std::string("few words"), std::string(), large}) {
    const auto made = w.ask("POST", "files/a/b.img", content);
    INFO(made.body);
    CHECK(made.status == 201);
    CHECK(same_json(made.body, R"({"Path":"/a/b.img","Size":)" + std::to_string(content.size()) + "}"));
    const auto sum = to_string(blob_of(content).id);
    CHECK(header_of(made, "ETag") == "\"SHA256:" + sum + '"');
    CHECK(w.files.drawn_at != 0);
    const auto got = w.ask("GET", "files/a/b.img");
    CHECK(got.status == 200);
    CHECK(got.body == content);
    CHECK(header_of(got, "X-DRP-SHA256SUM") == sum);
    CHECK(w.ask("GET", "files/a/b.img", {}, {{"if-none-match", "\"SHA256:" + sum + '"'}}).status == 304);
  }
  const auto part = w.ask("GET", "files/a/b.img", {}, {{"range", "bytes=299990-"}});
  CHECK(part.status == 206);
  CHECK(part.body == std::string(10, 'x'));
  CHECK(w.ask("GET", "files/a/b.img", {}, {{"range", "bytes=300000-"}}).status == 416);
}

TEST_CASE("contract 4: lists show names in order, directories with a slash") {
  files_world w;
  for (const char* path : {"files/b", "files/a/x", "files/a/y/z", "files/a-b"})
    REQUIRE(w.ask("POST", path, path).status == 201);
  CHECK(w.ask("GET", "files").body == R"(["a-b","a/","b"])");
  CHECK(w.ask("GET", "files?path=/a").body == R"(["x","y/"])");
  CHECK(w.ask("GET", "files?path=/a&all=true").body == R"(["x","y/","y/z"])");
  CHECK(w.ask("GET", "files?path=/none").body == "[]");
  CHECK(w.ask("GET", "isos").body == "[]");
  CHECK(w.files.controls.front() == "look files/"); // alone, it takes in what was put there by hand
}

TEST_CASE("contract 2, 4: what cannot be done with a file is refused in the words that clients know") {
  files_world w;
  REQUIRE(w.ask("POST", "files/foo", "x").status == 201);
  check_error(w.ask("POST", "files/foo/bar", "x"), "files", "/foo/bar", "POST",
              {"Failed to ensure final directory for bar exists"}, 409);
  check_error(w.ask("GET", "files/none"), "files", "/none", "GET", {"Not a regular file"}, 404);
  check_error(w.ask("DELETE", "isos/foo"), "isos", "/foo", "DELETE", {"Unable to delete"}, 404);
  REQUIRE(w.ask("POST", "files/d/x", "x").status == 201);
  check_error(w.ask("GET", "files/d"), "files", "/d", "GET", {"Not a regular file"}, 404);
  CHECK(w.ask("POST", "files/d", "x").status == 409);
  CHECK(w.ask("DELETE", "files/d").status == 404); // it is not empty
  CHECK(w.ask("DELETE", "files/d/x").status == 204);
  CHECK(w.ask("GET", "files?path=d").body == "[]");
  CHECK(w.ask("DELETE", "files/d").status == 204);
  CHECK(w.ask("GET", "files").body == R"(["foo"])");
  for (const char* path : {"files/.holdfast/x", "files/a/", "files/a//b"})
    CHECK_MESSAGE(w.ask("POST", path, "x").status == 422, path);
  w.files.refusal = {msg::outcome::no_space, "no room"};
  CHECK(w.ask("POST", "files/large", std::string(100'000, 'y')).status == 507);
  CHECK(w.ask("GET", "files/large").status == 404);
}

TEST_CASE("a file gets another name without its bytes, and an archive's files get theirs") {
  files_world w;
  REQUIRE(w.ask("POST", "isos/a", "content").status == 201);
  CHECK(w.ask("POST", "isos/sub/b?from=/a").status == 201);
  CHECK(w.ask("GET", "isos/sub/b").body == "content");
  CHECK(w.ask("POST", "isos/c?from=/a&move=true").status == 201);
  CHECK(w.ask("GET", "isos").body == R"(["c","sub/"])");
  CHECK(w.ask("POST", "isos/d?from=/none").status == 404);

  w.files.put("inner");
  w.files.in_archives = {{"top/", {}}, {"top/one", blob_of("inner")}};
  CHECK(w.ask("POST", "isos/sub/x.tar?explode=true", "archive").status == 201);
  CHECK(w.ask("GET", "isos/sub/top/one").body == "inner");
}

TEST_CASE("PRE-06 in a cluster content gets another name only while a majority holds it") {
  files_world w;
  const auto members = std::make_shared<msg::routing_view>();
  members->clustered = members->active = true;
  members->voters = {"raft-me"};
  w.shared.node.routing->set(members);
  REQUIRE(w.ask("POST", "isos/small", "content").status == 201);
  REQUIRE(w.ask("POST", "isos/large", std::string(100'000, 'y')).status == 201);
  w.files.not_held = "one of three members has it";
  CHECK(w.ask("POST", "isos/b?from=/small&move=true").status == 201); // the store has it
  CHECK(w.ask("POST", "isos/c?from=/large&move=true").status == 503);
  w.files.not_held.clear();
  CHECK(w.ask("POST", "isos/c?from=/large&move=true").status == 201);
}

TEST_CASE("contract 5.3: a plugin provider is kept and given back, and never run") {
  files_world w;
  const auto made = w.ask("POST", "plugin_providers/incrementer", "program");
  CHECK(made.status == 201);
  CHECK(same_json(made.body, R"({"path":"incrementer","size":7})"));
  CHECK(w.ask("GET", "plugin_providers/incrementer/binary").body == "program");
  CHECK(w.ask("GET", "plugin_providers/incrementer").body.find(R"("Name":"incrementer")") !=
        std::string::npos);
  CHECK(w.ask("DELETE", "plugin_providers/incrementer").status == 200);
  CHECK(w.ask("GET", "plugin_providers").body == "[]");
}

TEST_CASE("contract 6: watchers hear of files under the names that clients use") {
  files_world w;
  const auto socket = std::make_shared<test_socket>();
  const auto session = w.events.open(socket, w.auth.who);
  REQUIRE(session->handle("register files.*.*", {}));
  socket->sent.clear();
  REQUIRE(w.ask("POST", "files/d/a.b", "x").status == 201);
  REQUIRE(socket->sent.size() == 1); // the directory tells nothing
  const auto& text = socket->sent.front();
  CHECK(text.find(R"("Type":"files","Action":"create","Key":"/d/a.b")") != std::string::npos);
  CHECK(text.find(R"("Path":"/d/a.b","Size":1)") != std::string::npos);
}
