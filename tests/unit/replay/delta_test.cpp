// Deltas of large objects: they are small, and the store ends up exactly as it would without them.
#include "store/cluster_records.hpp"
#include "store/delta/text_delta.hpp"
#include "store/delta/transaction_delta.hpp"
#include "store/derived/outline.hpp"
#include "store/file_records.hpp"
#include "tests/unit/replay/store_test_support.hpp"

#include <doctest/doctest.h>

using namespace holdfast;
using namespace holdfast::replay;
using namespace holdfast::replay::testing;

namespace {

/// About 30 KB in which short strings repeat, as in real inventories.
std::string device_list(int changed_slot = -1) {
  std::string text = "[";
  for (int slot = 0; slot < 400; ++slot)
    text += R"({"Vendor":"Example Devices Incorporated","Online":)" +
            std::string(slot == changed_slot ? "false" : "true") + R"(,"Slot":)" + std::to_string(slot) +
            "},";
  text.back() = ']';
  return text;
}

std::string machine_at(int step, const std::string& first_params = "", int changed_slot = -1) {
  return R"({"Name":"m","CurrentJob":")" + std::to_string(step * 7919) + R"(","Params":{)" + first_params +
         R"("inventory":)" + device_list(changed_slot) + R"(,"rack":1},"CurrentTask":)" +
         std::to_string(step) + "}";
}

void begin_cluster(object_store& store, std::uint32_t format, bool clustered = true) {
  msg::global_record global;
  global.consensus_enabled = clustered;
  global.format = format;
  store.apply(1, msg::version_gate{format});
  store.apply(2, put(std::string(msg::cluster_prefix), std::string(msg::global_key), to_json(global)));
  store.apply(3, put("machines", "m", machine_at(0)));
}

msg::transaction update_of(const object_store& store, std::string json) {
  auto tx = put("machines", "m", std::move(json));
  tx.preconditions.push_back(
      {"machines", "m", msg::expectation::revision, (*store.state().find("machines", "m"))->rev});
  return tx;
}

msg::byte_buffer logged_bytes(const object_store& store, const msg::transaction& tx) {
  msg::byte_buffer bytes;
  REQUIRE(encode(*with_deltas(std::make_shared<msg::transaction>(tx), store.state()), bytes) ==
          msg::codec_error::none);
  return bytes;
}

bool is_logged_whole(const object_store& store, const msg::transaction& tx) {
  return logged_bytes(store, tx).size() > machine_at(0).size();
}

} // namespace

TEST_CASE("a delta yields its text after any edits") {
  std::mt19937 random(5);
  const auto whole = machine_at(1);
  for (int round = 0; round < 1000; ++round) {
    const auto base = whole.substr(random() % 100, round % 10 == 0 ? random() % 80 : random() % 6000);
    auto text = base;
    for (auto edits = random() % 6; edits > 0; --edits) {
      const std::size_t most = random() % 4 == 0 ? 2000 : 20;
      const auto at = random() % (text.size() + 1);
      const auto removed = random() % most;
      const auto from = random() % whole.size();
      text.replace(at, removed, whole, from, random() % most);
    }
    const auto delta = msg::make_delta(base, text);
    REQUIRE(msg::delta_result_size(delta) == text.size());
    REQUIRE(msg::apply_delta(base, delta) == text);
  }
}

TEST_CASE("a delta is about as large as the change") {
  const auto base = machine_at(1);
  const auto added = R"("added":")" + std::string(3000, 'x') + R"(",)";
  CHECK(msg::make_delta(base, machine_at(2)).size() < 50);
  CHECK(msg::make_delta(base, machine_at(2, R"("small":1,)", 200)).size() < 200);
  CHECK(msg::make_delta(base, machine_at(2, added)).size() < added.size() + 100);
  CHECK(msg::make_delta(machine_at(2, added), base).size() < 100);
}

TEST_CASE("a delta that is cut short or does not fit its base is refused") {
  const auto base = machine_at(1);
  const auto delta = msg::make_delta(base, machine_at(2));
  for (std::size_t size = 0; size < delta.size(); ++size)
    CHECK_FALSE(msg::delta_result_size(delta.substr(0, size)));
  CHECK_FALSE(msg::apply_delta(base.substr(0, base.size() / 2), delta));

  object_store store;
  store.apply(1, put("machines", "short", "{}"));
  for (const char* key : {"short", "absent"}) {
    auto tx = put("machines", "other", "{}");
    tx.mutations.push_back({"machines", key, "", delta});
    CHECK(store.apply(store.applied_index() + 1, tx).status == apply_status::conflict);
  }
  CHECK(store.state().objects == 1);
}

TEST_CASE("the objects that deltas describe count against the limits of a transaction") {
  msg::transaction tx;
  tx.mutations.push_back({"machines", "m", "", msg::make_delta(machine_at(1), machine_at(2))});
  msg::byte_buffer bytes;
  REQUIRE(encode(tx, bytes) == msg::codec_error::none);
  CHECK(delta_result_bytes(msg::decode_transaction(bytes).tx) == machine_at(2).size());
  CHECK(msg::decode_transaction(bytes, {.json = 1000}).error == msg::codec_error::over_limit);
  CHECK(msg::decode_transaction(bytes, {.total = 1000}).error == msg::codec_error::over_limit);
  tx.mutations.front().prefix = "_cluster";
  CHECK(check(tx) == msg::codec_error::malformed);
}

TEST_CASE("state, digest, events and param offsets are the same with deltas") {
  object_store plain;
  object_store with;
  begin_cluster(plain, msg::delta_format);
  begin_cluster(with, msg::delta_format);
  for (int step = 1; step < 30; ++step) {
    const auto tx = update_of(plain, machine_at(step * step, step % 3 == 0 ? R"("a":true,)" : "", step / 10));
    const auto bytes = logged_bytes(with, tx);
    CHECK(bytes.size() < 400);
    const auto index = plain.applied_index() + 1;
    plain.apply(index, tx);
    const auto result = with.apply(index, msg::decode_transaction(bytes).tx);
    REQUIRE(result.changes.size() == 1);
    const auto& stored = *result.changes.front().object;
    CHECK(stored.json == tx.mutations.front().json);
    CHECK(std::ranges::equal(stored.offsets(), msg::outlined_record(stored.json, {})->offsets()));
  }
  CHECK(snapshot_bytes(plain.state()) == snapshot_bytes(with.state()));
}

TEST_CASE("objects are logged whole before the format gate, and outside a cluster") {
  for (const auto& [format, clustered] :
       {std::pair(msg::delta_format - 1, true), std::pair(msg::delta_format, false)}) {
    object_store store;
    begin_cluster(store, format, clustered);
    CHECK(is_logged_whole(store, update_of(store, machine_at(1))));
  }
}

TEST_CASE("an object is logged whole unless its stored revision is required, or beside the name of a file") {
  object_store store;
  begin_cluster(store, msg::delta_format);
  auto tx = update_of(store, machine_at(1));
  CHECK_FALSE(is_logged_whole(store, tx));
  SUBCASE("no precondition") {
    tx.preconditions.clear();
  }
  SUBCASE("the revision of a pending write") {
    tx.preconditions.front().rev = msg::provisional_revision(7);
  }
  SUBCASE("a file") {
    tx.mutations.push_back({std::string(msg::files_prefix), "a", "{}"});
  }
  CHECK(is_logged_whole(store, tx));
}
