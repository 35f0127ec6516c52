// Uploads that go on after a break, and the commit that members ask the active node for. Requirement: PRE-06.
#include "tests/unit/api/files_world.hpp"

#include "actors/api/files/commit_rules.hpp"

#include <utility>

using namespace holdfast;
using namespace holdfast::api;
using namespace holdfast::api::files_test;

TEST_CASE("an upload goes on where it was, and nowhere else") {
  files_world w;
  const std::string content(200'000, 'u');
  const auto begun = w.ask("POST", "files/big", content.substr(0, 70'000), {{"upload-complete", "?0"}});
  CHECK(begun.status == 201);
  CHECK(header_of(begun, "Upload-Offset") == "70000");
  auto place = header_of(begun, "Location");
  REQUIRE(place.starts_with("/api/v3/uploads/"));
  place.erase(0, std::string_view("/api/v3/").size());
  CHECK(w.ask("GET", "files/big").status == 404); // not before it is whole

  const auto stand = w.ask("HEAD", place);
  CHECK(stand.status == 204);
  CHECK(header_of(stand, "Upload-Offset") == "70000");
  const auto resume = [&](std::size_t from) {
    return w.ask("PATCH", place, content.substr(from),
                 {{"content-type", "application/partial-upload"},
                  {"upload-offset", std::to_string(from)},
                  {"upload-complete", "?1"}});
  };
  const auto wrong = resume(80'000);
  CHECK(wrong.status == 409);
  CHECK(header_of(wrong, "Upload-Offset") == "70000");
  const auto before =
      std::exchange(w.auth.who, std::make_shared<test_identity>(std::set<std::string>(), false));
  CHECK(resume(70'000).status == 403); // he who began it lost the right since
  w.auth.who = before;
  CHECK(resume(70'000).status == 201);
  CHECK(w.ask("GET", "files/big").body == content);
}

TEST_CASE("an upload is nobody's but the user's who began it") {
  files_world w;
  auto& part = w.files.parts["someone"];
  part.wish.id = "someone";
  part.wish.principal = "anna";
  part.wish.prefix = "_files";
  part.wish.key = "x";
  part.bytes = "abc";
  CHECK(w.ask("HEAD", "uploads/someone").status == 204); // a superuser
  w.auth.who = std::make_shared<test_identity>(std::set<std::string>{"files post"}, false);
  CHECK(w.ask("HEAD", "uploads/someone").status == 404);
  CHECK(w.ask("DELETE", "uploads/someone").status == 404);
  CHECK(w.files.parts.contains("someone"));
}

TEST_CASE("whoever sends an upload learns how many members keep up with it, and no other user does") {
  files_world w;
  auto status = std::make_shared<msg::files_status>();
  status->receiving.push_back({"someone", "anna", 2, 3});
  w.files.told = status;
  CHECK(w.ask("GET", "uploads/someone/copies").status == 200);
  CHECK(w.ask("GET", "uploads/other/copies").status == 404);
  w.auth.who = std::make_shared<test_identity>(std::set<std::string>{"files post"}, false);
  CHECK(w.ask("GET", "uploads/someone/copies").status == 404);
  status->receiving.front().principal = w.auth.who->name();
  CHECK(w.ask("GET", "uploads/someone/copies").status == 200);
}

TEST_CASE("a digest that was sent along is held against the content") {
  files_world w;
  for (const std::string& content : {std::string("small"), std::string("nothing else")}) {
    const auto right = to_string(blob_of(content).id);
    CHECK(w.ask("POST", "files/x", content, {{"x-drp-sha256sum", right}}).status == 201);
    CHECK(w.ask("POST", "files/y", content + '!', {{"x-drp-sha256sum", right}}).status == 422);
    CHECK(w.ask("GET", "files/y").status == 404);
  }
}

TEST_CASE("an Idempotency-Key that is none is refused before the body is taken") {
  files_world w;
  const std::string large(200'000, 'u');
  CHECK(w.ask("POST", "files/big", large, {{"idempotency-key", std::string(300, 'k')}}).status == 400);
  CHECK(w.files.parts.empty());
}

TEST_CASE("who holds a content is believed from members alone") {
  files_world w;
  file_commit commit;
  commit.prefix = "files";
  commit.names.push_back({"x", blob_of("somewhere")});
  commit.holders = {"raft-a", "raft-b"};
  CHECK(
      w.ask("POST", "uploads/commit", encode_commit(commit), {{"content-type", "application/json"}}).status ==
      403);
  CHECK(w.ask("GET", "files").body == "[]");
}
