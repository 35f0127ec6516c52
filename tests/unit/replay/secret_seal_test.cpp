#include "actors/replay/secrets/secret_seal.hpp"

#include "crypto/trust_roots.hpp"
#include "store/cluster_records.hpp"
#include "store/system_secrets.hpp"
#include "store/transaction_codec.hpp"
#include "tests/unit/replay/store_test_support.hpp"

#include <doctest/doctest.h>

#include <algorithm>

using namespace holdfast;
using namespace holdfast::replay;
using holdfast::replay::testing::put;
using holdfast::replay::testing::snapshot_bytes;

namespace {

const std::string secrets(msg::cluster_secrets_prefix);
const std::string base_secret = msg::secret_json("thirty-two letters that sign all");
const std::string cluster_token = R"({"Current":"hf1.the-token-of-the-cluster"})";

msg::trust_root make_root(std::uint64_t number) {
  return net::to_root(net::make_root("cluster", std::chrono::system_clock::now(), number));
}

bool holds(msg::byte_view bytes, const std::string& text) {
  return std::ranges::search(bytes, msg::as_bytes(text)).begin() != bytes.end();
}

/// One member: its copy of the store, and the root keys in its ha-state.json.
struct member {
  explicit member(std::vector<msg::trust_root> roots = {}) { hold(std::move(roots)); }
  member(const member&) = delete;
  member& operator=(const member&) = delete;

  void hold(std::vector<msg::trust_root> roots) {
    msg::ha_state next;
    next.roots = std::move(roots);
    file = std::make_shared<const msg::ha_state>(std::move(next));
  }
  void look() {
    if (seal.follow(store.state()))
      store.show(secrets, seal.opened());
  }
  apply_status apply(const msg::transaction& tx) {
    const auto done = store.apply(store.applied_index() + 1, tx);
    look();
    return done.status;
  }
  void load(const member& other) {
    store.load(other.store.state());
    seal.forget();
    look();
  }
  void cut() { store.apply(store.applied_index() + 1, msg::compact_mark{store.state().generation + 1}); }
  /// What this member proposes as the active one.
  [[nodiscard]] msg::transaction propose(msg::transaction tx) const {
    const auto sealed = seal.seal(std::make_shared<const msg::transaction>(std::move(tx)), store.state());
    REQUIRE(sealed);
    return **sealed;
  }
  void write(msg::transaction tx) { REQUIRE(apply(propose(std::move(tx))) == apply_status::applied); }
  /// What readers find.
  std::string read(std::string_view key) {
    const auto object = store.view()->get(secrets, key);
    return object ? std::string(object->json) : "";
  }

  msg::ha_state_ptr file;
  object_store store;
  secret_seal seal{[this] { return file; }};
};

msg::transaction list_roots(const std::vector<msg::trust_root>& roots) {
  return put(secrets, std::string(msg::roots_key), msg::to_json(roots));
}

msg::transaction founding(const std::vector<msg::trust_root>& roots) {
  auto tx = list_roots(roots);
  tx.mutations.push_back({secrets, std::string(msg::token_key), cluster_token});
  tx.mutations.push_back({std::string(msg::cluster_prefix), std::string(msg::global_key), R"({"Format":2})"});
  return tx;
}

/// A node that stood alone, and then founded a cluster.
void found(member& node) {
  node.write(put(secrets, std::string(msg::base_token_secret), base_secret));
  node.write(founding(node.file->roots));
}

} // namespace

TEST_CASE("C-06 from format 2 on no secret is in the log or in a base, and readers see them all") {
  const auto root = make_root(1);
  member node({root});
  node.write(put(secrets, std::string(msg::base_token_secret), base_secret));
  CHECK(holds(snapshot_bytes(node.store.state()),
              base_secret)); // alone: an older program must be able to read it
  const auto tx = node.propose(founding({root}));
  REQUIRE(node.apply(tx) == apply_status::applied);
  msg::byte_buffer entry;
  REQUIRE(encode(tx, entry) == msg::codec_error::none);
  const auto base = snapshot_bytes(node.store.state());
  REQUIRE_FALSE(base.empty());
  for (const auto& secret : {base_secret, cluster_token, root.key}) {
    CHECK_FALSE(holds(entry, secret));
    CHECK_FALSE(holds(base, secret));
  }
  CHECK(node.read(msg::base_token_secret) == base_secret);
  CHECK(node.read(msg::token_key) == cluster_token);
  CHECK(node.read(msg::roots_key) == msg::to_json(std::vector{root}));
  CHECK(node.store.view()->count(secrets) == 4);
}

TEST_CASE("a node that stands alone, and a cluster of format 1, write secrets as they are") {
  member node({make_root(1)});
  node.write(put(secrets, "a", "{}"));
  auto tx = list_roots(node.file->roots);
  tx.mutations.push_back({std::string(msg::cluster_prefix), std::string(msg::global_key), R"({"HaID":"x"})"});
  node.write(tx);
  CHECK(node.store.snapshot()->get(secrets, msg::roots_key)->json == node.read(msg::roots_key));
  CHECK(node.store.view()->count(secrets) == 2);

  SUBCASE("until the cluster's format is raised: then all of them are sealed at once") {
    node.write(put(std::string(msg::cluster_prefix), std::string(msg::global_key), R"({"Format":2})"));
    CHECK_FALSE(holds(snapshot_bytes(node.store.state()), node.file->roots.front().key));
    CHECK(node.read("a") == "{}");
    CHECK(node.read(msg::roots_key) == msg::to_json(node.file->roots));
  }
}

TEST_CASE("members have the same state and the same secrets, whichever of the roots they hold") {
  const auto first = make_root(1);
  const auto second = make_root(2);
  member active({first});
  found(active);
  const auto spread = active.propose(list_roots({first, second}));
  active.apply(spread);
  for (const auto& held : {first, second}) {
    member other({held});
    other.load(active);
    CHECK(other.read(msg::base_token_secret) == base_secret);
    CHECK(other.store.digest() == active.store.digest());
  }
  member stranger({make_root(2)}); // of another cluster
  stranger.load(active);
  CHECK(stranger.seal.locked());
}

TEST_CASE("when a root leaves, its key opens nothing any more; who followed the log needs no file") {
  const auto first = make_root(1);
  const auto second = make_root(2);
  member active({first});
  member passive({first}); // its file is never written again
  found(active);
  passive.load(active);
  const std::string before(active.store.snapshot()->get(secrets, msg::base_token_secret)->json);
  for (const auto& roots : {std::vector{first, second}, std::vector{second, first}, std::vector{second}}) {
    const auto step = active.propose(list_roots(roots));
    REQUIRE(active.apply(step) == apply_status::applied);
    REQUIRE(passive.apply(step) == apply_status::applied);
  }
  CHECK(active.store.snapshot()->get(secrets, msg::base_token_secret)->json != before);
  CHECK(passive.read(msg::base_token_secret) == base_secret);

  member late({first});
  late.load(active);
  CHECK(late.seal.locked());
  CHECK(late.read(msg::base_token_secret).find("Sealed") != std::string::npos);
  const auto tx = std::make_shared<const msg::transaction>(put(secrets, "a", "{}"));
  CHECK_FALSE(late.seal.seal(tx, late.store.state()));
  late.look();
  CHECK(late.seal.locked());
  late.hold({second}); // given by another member
  late.look();
  CHECK_FALSE(late.seal.locked());
  CHECK(late.read(msg::base_token_secret) == base_secret);
}

TEST_CASE("REM-07 once a newer root signs, nothing is sealed for a root that a removed member has") {
  const auto first = make_root(1);
  const auto second = make_root(2);
  member active({first});
  found(active);
  active.write(put(std::string(msg::cluster_prefix), std::string(msg::trust_key), R"({"CutBelow":2})"));
  active.write(list_roots({first, second}));
  active.write(list_roots({second, first}));
  member removed({first});
  removed.load(active);
  CHECK(removed.seal.locked());
  member present({first, second});
  present.load(active);
  CHECK(present.read(msg::base_token_secret) == base_secret);
}

TEST_CASE("two changes of secrets at once: the later one looks again, and nothing is lost") {
  const auto first = make_root(1);
  const auto second = make_root(2);
  member active({first});
  found(active);
  active.write(list_roots({first, second}));
  const auto one = active.propose(put(secrets, "new", R"({"Val":"1"})"));
  const auto other = active.propose(list_roots({second})); // replaces the key that `one` was sealed with
  CHECK(active.apply(other) == apply_status::applied);
  CHECK(active.apply(one) == apply_status::conflict);
  active.write(put(secrets, "new", R"({"Val":"1"})"));
  CHECK(active.read("new") == R"({"Val":"1"})");
  CHECK(active.read(msg::base_token_secret) == base_secret);
}

TEST_CASE("a secret that is deleted is gone; other writes are proposed as they are") {
  member active({make_root(1)});
  found(active);
  active.write(testing::remove(secrets, std::string(msg::token_key)));
  CHECK(active.read(msg::token_key).empty());
  const auto plain = std::make_shared<const msg::transaction>(put("machines", "m", "{}"));
  CHECK(*active.seal.seal(plain, active.store.state()) == plain);
}

TEST_CASE("the log is to be cut until no file of it can hold a secret in the clear") {
  member active({make_root(1)});
  active.write(put(secrets, std::string(msg::base_token_secret), base_secret));
  CHECK_FALSE(active.seal.leaves_clear_texts(active.store.state()));
  active.write(founding(active.file->roots));
  for (int cuts = 0; cuts < 3; ++cuts) {
    CHECK(active.seal.leaves_clear_texts(active.store.state()));
    active.cut();
  }
  CHECK_FALSE(active.seal.leaves_clear_texts(active.store.state()));
  active.write(put(secrets, "a", "{}"));
  CHECK_FALSE(active.seal.leaves_clear_texts(active.store.state()));
}

TEST_CASE("a record of the seal reads as it was written, and other texts are refused") {
  const seal_record record{.wraps = {{7, "AAAA"}, {12, "BBBB"}}, .clean_from = 3};
  seal_record read;
  REQUIRE(parse_record(to_json(record), read));
  CHECK(read == record);
  for (const auto* text :
       {"", "[]", "{}", R"({"Wraps":[]})", R"({"Wraps":{"x":"AAAA"}})", R"({"Wraps":{"7":1}})"})
    CHECK_FALSE(parse_record(text, read));
}

TEST_CASE("C-18 when the roots are deleted, a node without any reads the other secrets") {
  member node({make_root(1)});
  found(node);
  msg::transaction end;
  end.mutations.push_back({secrets, std::string(msg::roots_key), std::nullopt});
  end.mutations.push_back({secrets, std::string(msg::token_key), std::nullopt});
  node.write(end);
  member alone;
  alone.load(node);
  CHECK_FALSE(alone.seal.locked());
  CHECK(alone.read(msg::base_token_secret) == base_secret);
  CHECK(alone.store.view()->count(secrets) == 1);
}
