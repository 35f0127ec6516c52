// Entries that another thread applies (WAL-06). The test is that thread, and chooses its moment.
#include "group_fixture.hpp"

#include <doctest/doctest.h>

#include <deque>

using namespace holdfast;

namespace {

struct group_with_large_entries : testing::group_fixture {
  group_with_large_entries() {
    run_apart = [this](std::function<void()> one) { work.push_back(std::move(one)); };
    start();
  }
  ~group_with_large_entries() { work.clear(); }

  static std::shared_ptr<msg::transaction> pack(const std::string& json) {
    auto out = std::make_shared<msg::transaction>();
    for (std::size_t n = 0; n < replay::large_entry_operations; ++n)
      out->mutations.push_back({"things", "k" + std::to_string(n), json});
    return out;
  }
  auto begin(msg::transaction_ptr transaction) {
    return world.begin<msg::write_result>(replay, msg::write_atom::value, std::move(transaction));
  }
  void do_work() {
    REQUIRE(work.size() == 1);
    std::exchange(work, {}).front()();
    world.settle();
  }
  std::string local(const std::string& key) { return read(key, msg::consistency::local); }

  std::deque<std::function<void()>> work;
};

} // namespace

TEST_CASE_FIXTURE(group_with_large_entries,
                  "WAL-06: writes before a large entry are answered, later ones wait, and reads go on") {
  const auto before = begin_write("k0", "1");
  const auto first = begin(pack("2"));
  const auto between = begin_write("k1", "3");
  const auto second = begin(put("k2", std::string(replay::large_entry_bytes, '4')));
  world.settle();
  const auto after = begin_write("k0", "5");
  world.settle();
  CHECK(before->has_value());
  CHECK(local("k0") == "1");
  CHECK(local("k1").empty());
  CHECK_FALSE((first->has_value() || between->has_value()));

  do_work();
  CHECK((first->has_value() && between->has_value()));
  CHECK_FALSE((second->has_value() || after->has_value()));
  CHECK(local("k0") + local("k1") + local("k2") == "232");

  do_work();
  for (const auto& one : {before, first, between, second, after})
    CHECK(one->value_or(msg::write_result{}).status == msg::write_status::applied);
  CHECK(read("k0") + read("k1") == "53");
  CHECK(read("k2").size() == replay::large_entry_bytes);
  CHECK(fatal.empty());
}

TEST_CASE_FIXTURE(group_with_large_entries,
                  "WAL-06: a linearizable read waits for a large entry that is committed") {
  begin(pack("1"));
  world.settle();
  const auto seen = world.begin<msg::read_result>(replay, msg::read_atom::value, msg::consistency::linear);
  world.settle();
  CHECK_FALSE(seen->has_value());
  do_work();
  REQUIRE(seen->has_value());
  CHECK((*seen)->view->count("things") == replay::large_entry_operations);
}

TEST_CASE_FIXTURE(group_with_large_entries,
                  "WAL-06: a large entry whose precondition fails changes nothing") {
  auto wanted = pack("1");
  wanted->preconditions.push_back({"things", "nothing", msg::expectation::exists, {}});
  const auto answer = begin(wanted);
  world.settle();
  do_work();
  CHECK(answer->value_or(msg::write_result{}).status == msg::write_status::conflict);
  CHECK(read("k0").empty());
}

TEST_CASE_FIXTURE(group_with_large_entries,
                  "WAL-06: a snapshot that is installed meanwhile wins over a large entry") {
  const auto answer = begin(pack("1"));
  const auto later = begin_write("k0", "2");
  world.settle();
  auto image = std::make_shared<replay::loaded_state>();
  image->state.applied_index = status().commit_index;
  image->state.active = {*msg::parse_node_uid(status().node_id), status().term};
  caf::anon_send(replay, msg::snapshot_atom::value, msg::state_image_ptr(image), std::uint64_t{1},
                 image->state.applied_index);
  world.settle();
  do_work();
  for (const auto& one : {answer, later})
    CHECK((one->has_value() && (*one)->status == msg::write_status::unknown));
  CHECK(read("k0").empty());
  CHECK(write("k0", "3").has_value());
  CHECK(read("k0") == "3");
}

TEST_CASE(
    "WAL-06: a transaction applied to a copy leaves the same state and digests as one applied in place") {
  replay::object_store in_place;
  replay::object_store by_copy;
  std::uint64_t index = 0;
  for (const auto* json : {"1", "2"}) {
    auto transaction = group_with_large_entries::pack(json);
    transaction->idempotency_key = json;
    transaction->mutations.push_back({"things", "k7", std::nullopt});
    in_place.apply(++index, *transaction);
    auto copy = by_copy.copy();
    copy.apply(index, *transaction);
    CHECK(by_copy.applied_index() == index - 1);
    by_copy.adopt(std::move(copy));
    CHECK(by_copy.digest() == in_place.digest());
    CHECK(by_copy.digest_at(index) == in_place.digest_at(index));
    CHECK(by_copy.state().objects == replay::large_entry_operations - 1);
  }
  auto outdated = by_copy.copy();
  outdated.apply(index + 2, {});
  by_copy.skip(index + 1);
  CHECK_THROWS_AS(by_copy.adopt(std::move(outdated)), std::logic_error);
}

TEST_CASE("copies of a transaction share its values, and decoded values are views of their entry") {
  msg::transaction sent;
  sent.mutations = {{"things", "large", std::string(16384, '1')}, {"things", "gone", std::nullopt}};
  sent.idempotency_key = "key";
  sent.answer = {200, "answer"};
  CHECK(msg::transaction(sent).mutations[0].json->data() == sent.mutations[0].json->data());

  auto entry = std::make_shared<std::string>();
  msg::byte_buffer plain;
  REQUIRE(encode(sent, *entry) == msg::codec_error::none);
  REQUIRE(encode(sent, plain) == msg::codec_error::none);
  CHECK(std::ranges::equal(msg::as_bytes(*entry), plain));

  const auto decoded = msg::decode_transaction(msg::as_bytes(*entry), {}, entry).tx;
  const void* in_entry = entry->data() + entry->find("1111");
  const std::weak_ptr<std::string> buffer = std::exchange(entry, nullptr);
  REQUIRE_FALSE(buffer.expired());
  CHECK(static_cast<const void*>(decoded.mutations[0].json->data()) == in_entry);
  CHECK(decoded.mutations[0].json == sent.mutations[0].json);
  CHECK(decoded.answer.body == "answer");
}

TEST_CASE_FIXTURE(group_with_large_entries,
                  "a start reads no more than 16 MiB of the log ahead of the store") {
  constexpr std::size_t entries = 40;
  for (std::size_t n = 0; n < entries; ++n) {
    begin_write("k", std::string(std::size_t{1} << 20U, static_cast<char>('A' + n)));
    world.settle();
    do_work();
  }
  stop();
  const auto card = directory.open("replay", "node");
  const auto before = card->row().messages;
  start();
  CHECK(card->row().messages - before < entries - 8); // one for each entry, and a few others
  while (!work.empty())
    do_work();
  CHECK(read("k").front() == static_cast<char>('A' + entries - 1));
}
