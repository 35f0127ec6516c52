// system/consensus/files: what the members hold, and what an operator may have done about it.
// Requirements: PRE-07, C-23.
#include "tests/unit/api/system_world.hpp"

using namespace holdfast;
using namespace holdfast::api;
using namespace holdfast::api::system_test;

namespace {

/// Tells a status and notes what it is told to do; no bytes go in or out.
class told_files final : public file_client {
public:
  asio::awaitable<msg::landing_result> receive(msg::upload_wish) override { co_return msg::landing_result{}; }
  asio::awaitable<msg::upload_state> upload(std::string) override { co_return msg::upload_state{}; }
  asio::awaitable<msg::source_result> open_upload(std::string) override { co_return msg::source_result{}; }
  asio::awaitable<msg::file_refusal> abandon(std::string) override { co_return msg::file_refusal{}; }
  asio::awaitable<msg::source_result> open(msg::blob, bool) override { co_return msg::source_result{}; }
  asio::awaitable<msg::unpacked_ptr> unpack(msg::unpack_wish) override { co_return nullptr; }
  asio::awaitable<bool> drawn(std::uint64_t) override { co_return true; }
  asio::awaitable<msg::files_status_ptr> status() override { co_return says; }
  asio::awaitable<msg::file_refusal> control(msg::file_operation verb, std::string path) override {
    orders.push_back(std::string(std::array{"verify", "adopt", "look", "reload", "held"}.at(
                         static_cast<std::size_t>(verb))) +
                     " " + path);
    co_return refusal;
  }
  msg::files_status_ptr says;
  std::vector<std::string> orders;
  msg::file_refusal refusal;
};

} // namespace

TEST_CASE("PRE-07 system/consensus/files has a row a member, and says what is wrong") {
  const auto files = std::make_shared<told_files>();
  system_world world(nullptr, files);
  CHECK(world.get("system/consensus/files").status == 503); // the room does not answer

  auto status = std::make_shared<msg::files_status>();
  status->own.names = 3;
  status->own.free_bytes = 1000;
  status->pull_rate = 50;
  status->others.push_back({"other-member", true, {}});
  status->others.back().state.full = true;
  status->lost = {"files/a"};
  files->says = status;
  const auto answer = world.get("system/consensus/files");
  REQUIRE(answer.status == 200);
  const auto doc = parsed(answer.body);
  const auto& members = *json::member(doc, "Members");
  REQUIRE(members.Size() == 2);
  CHECK(json::text_at(members[0], "Id") == world.node->state->consensus_id);
  CHECK(json::flag_at(members[0], "Self"));
  CHECK(json::member(members[0], "Names")->GetUint64() == 3);
  CHECK(json::member(members[0], "Rate")->GetUint64() == 50);
  CHECK(json::text_at(members[1], "Id") == "other-member");
  CHECK_FALSE(json::flag_at(members[1], "Self"));
  CHECK(json::flag_at(members[1], "Full"));
  CHECK(json::member(doc, "ScrubbedSeconds")->GetInt() == -1); // never
  CHECK(json::text((*json::member(doc, "Lost"))[0]) == "files/a");
}

TEST_CASE("a superuser has content hashed and strangers adopted, and hears why not") {
  const auto files = std::make_shared<told_files>();
  system_world world(nullptr, files);
  CHECK(world.call("POST", "system/consensus/files", R"({"Verb":"verify"})").status == 204);
  files->refusal = {msg::outcome::conflict, "only the active node gives names"};
  const auto refused = world.call("POST", "system/consensus/files", R"({"Verb":"adopt","Path":"files/a"})");
  CHECK(refused.status == 409);
  CHECK(refused.body.find(files->refusal.text) != std::string::npos);
  CHECK(files->orders == std::vector<std::string>{"verify ", "adopt files/a"});
  files->refusal = {msg::outcome::pending, "it continues"}; // that is no error
  CHECK(world.call("POST", "system/consensus/files", R"({"Verb":"verify"})").status == 202);
  files->orders.pop_back();
  for (const char* bad : {"", "[]", "{}", R"({"Verb":"look"})"})
    CHECK(world.call("POST", "system/consensus/files", bad).status == 400);
  CHECK(files->orders.size() == 2);
}
