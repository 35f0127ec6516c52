// Secrets at rest, with the actors that write and read the log.
#include "group_fixture.hpp"

#include "crypto/trust_roots.hpp"
#include "store/cluster_records.hpp"
#include "store/system_secrets.hpp"

#include <doctest/doctest.h>

#include <fstream>
#include <iterator>

using namespace holdfast;
using namespace std::chrono_literals;
using testing::group_fixture;

namespace {

const std::string signing_secret = "thirty-two letters that sign all";

/// Whether a file of the log contains that text.
bool log_holds(const group_fixture& group, const std::string& text) {
  for (const auto& file : std::filesystem::directory_iterator(group.path("wal"))) {
    std::ifstream in(file.path(), std::ios::binary);
    const std::string content{std::istreambuf_iterator<char>(in), {}};
    if (content.find(text) != std::string::npos)
      return true;
  }
  return false;
}

msg::write_status write(group_fixture& group, std::vector<msg::mutation> mutations) {
  auto tx = std::make_shared<msg::transaction>();
  tx->mutations = std::move(mutations);
  const auto answer = group.world.ask<msg::write_result>(group.replay, msg::write_atom::value,
                                                         msg::transaction_ptr(std::move(tx)));
  return answer ? answer->status : msg::write_status::unknown;
}

std::string read_signing_secret(group_fixture& group) {
  const auto answer =
      group.world.ask<msg::read_result>(group.replay, msg::read_atom::value, msg::consistency::local);
  return answer && answer->view ? msg::read_system_secrets(*answer->view).base_token : "";
}

} // namespace

TEST_CASE("secrets that are written at once are all written, though each changes the seal") {
  const std::string secrets(msg::cluster_secrets_prefix);
  group_fixture group;
  const auto state = std::make_shared<msg::ha_state>();
  state->roots = {net::first_root("cluster", {})};
  group.ha_state = [&state] { return msg::ha_state_ptr(state); };
  group.start();
  CHECK(write(group, {{secrets, std::string(msg::roots_key), msg::to_json(state->roots)},
                      {std::string(msg::cluster_prefix), std::string(msg::global_key), R"({"Format":2})"}}) ==
        msg::write_status::applied);
  std::vector<std::shared_ptr<std::optional<msg::write_result>>> answers;
  for (const auto* key : {"a", "b", "c"}) {
    auto tx = std::make_shared<msg::transaction>();
    tx->mutations = {{secrets, key, "{}"}};
    answers.push_back(group.world.begin<msg::write_result>(group.replay, msg::write_atom::value,
                                                           msg::transaction_ptr(std::move(tx))));
  }
  group.world.settle();
  for (const auto& answer : answers) {
    REQUIRE(*answer);
    CHECK((*answer)->status == msg::write_status::applied);
  }
  const auto read =
      group.world.ask<msg::read_result>(group.replay, msg::read_atom::value, msg::consistency::local);
  REQUIRE((read && read->view));
  for (const auto* key : {"a", "b", "c"}) {
    const auto object = read->view->get(secrets, key);
    REQUIRE(object);
    CHECK(object->json == "{}");
  }
}

TEST_CASE("C-06 a founded cluster seals its secrets, and those from before leave the files of the log") {
  const std::string secrets(msg::cluster_secrets_prefix);
  auto state = std::make_shared<msg::ha_state>();
  state->roots = {net::first_root("cluster", {})};
  group_fixture group;
  group.ha_state = [&state] { return msg::ha_state_ptr(state); };
  group.start();
  const auto applied = msg::write_status::applied;
  CHECK(write(group, {{secrets, std::string(msg::base_token_secret), msg::secret_json(signing_secret)}}) ==
        applied);
  CHECK(log_holds(group, signing_secret)); // it stands alone
  CHECK(write(group, {{secrets, std::string(msg::roots_key), msg::to_json(state->roots)},
                      {std::string(msg::cluster_prefix), std::string(msg::global_key), R"({"Format":2})"}}) ==
        applied);
  CHECK_FALSE(log_holds(group, state->roots.front().key));
  CHECK(read_signing_secret(group) == signing_secret);
  for (int cut = 0; cut < 4; ++cut) {
    group.world.advance(2s);
    group.write("a", "{}");
  }
  group.world.advance(2s);
  CHECK_FALSE(log_holds(group, signing_secret));
  group.stop();
  group.start();
  CHECK(read_signing_secret(group) == signing_secret);

  // Without the key nothing is served that needs it; everything else is.
  const auto kept = state;
  group.stop();
  state = std::make_shared<msg::ha_state>();
  group.start();
  CHECK(read_signing_secret(group).empty());
  CHECK(group.read("a") == "{}");
  CHECK(write(group, {{"things", "b", "{}"}}) == applied);
  CHECK(write(group, {{secrets, "b", "{}"}}) == msg::write_status::not_done);
  state = kept; // another member gave it
  CHECK(read_signing_secret(group) == signing_secret);
  CHECK(group.fatal.empty());
}
