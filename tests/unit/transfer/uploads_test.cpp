// Uploads: their bytes arrive once, whole and on a majority, whoever goes on with them.
// Requirements: PRE-06, STA-09.
#include "actors/transfer/links/upload_book.hpp"

#include "../runtime/loop_fixture.hpp"
#include "pull_fakes.hpp"
#include "tests/unit/timing.hpp"
#include "util/wall_clock.hpp"

#include <doctest/doctest.h>

#include <future>

namespace holdfast::transfer {

using namespace std::chrono_literals;

namespace {

/// The book of one member, without the room around it.
class desk {
public:
  explicit desk(std::size_t voters = 0) {
    config.executor = loop.io.get_executor();
    auto setup = std::make_shared<msg::files_setup>();
    setup->self = "a";
    setup->alone = voters == 0;
    for (std::size_t i = 0; i < voters; ++i) {
      msg::file_member one;
      one.raft_id = one.consensus_id = std::string(1, static_cast<char>('a' + i));
      one.votes = one.linked = one.able = true;
      setup->members.push_back(one);
    }
    facts.setup = setup;
  }
  ~desk() {
    // What the loop still does for uploads that ended is over before the parts go.
    const std::weak_ptr<void> watched = life;
    life.reset();
    runtime::loop_fixture::eventually([&] { return watched.expired(); });
  }

  msg::landing_result begin(const std::string& id, std::uint64_t offset = 0, bool resumable = false,
                            std::optional<msg::blob_id> expected = std::nullopt,
                            const std::string& user = "rocketskates") {
    auto wish = std::make_shared<msg::upload_wish>();
    wish->id = id;
    wish->principal = user;
    wish->prefix = "_files";
    wish->key = "a";
    wish->offset = offset;
    wish->resumable = resumable;
    wish->expected = expected;
    return loop.run(book.receive(wish));
  }

  template <class Answer, class Call>
  static Answer answer_to(Call call) {
    const auto place = std::make_shared<std::promise<Answer>>();
    auto answer = place->get_future();
    call([place](Answer got) { place->set_value(std::move(got)); });
    if (answer.wait_for(holdfast::timing::deadline) != std::future_status::ready)
      throw std::runtime_error("no answer");
    return answer.get();
  }
  static msg::file_refusal write(msg::landing& to, std::string piece) {
    return answer_to<msg::file_refusal>([&](auto done) { to.write(std::move(piece), std::move(done)); });
  }
  static msg::landed finish(msg::landing& to) {
    return answer_to<msg::landed>([&](auto done) { to.finish(std::move(done)); });
  }

  runtime::loop_fixture loop;
  file_worker worker;
  transfer_config config;
  transfer_facts facts;
  file_table table;
  memory_blobs blobs;
  no_disk disk;
  std::shared_ptr<void> life = std::make_shared<int>();
  transfer_tools tools() {
    return {.config = config,
            .facts = facts,
            .table = table,
            .worker = worker,
            .blobs = blobs,
            .disk = disk,
            .poke = [] {},
            .life = life};
  }
  transfer_links links{tools()};
  upload_book book{tools(), links, [](std::string) -> boost::asio::awaitable<void> { co_return; }};
};

} // namespace

TEST_CASE("a node that is alone keeps what came, under its digest") {
  desk here;
  auto to = here.begin("one");
  REQUIRE(to.to);
  CHECK(to.offset == 0);
  CHECK_FALSE(desk::write(*to.to, "hold"));
  CHECK_FALSE(desk::write(*to.to, "fast"));
  const auto got = desk::finish(*to.to);
  CHECK_FALSE(got.why);
  CHECK(got.what == blob_of("holdfast"));
  CHECK(got.holders == std::vector<std::string>{"a"});
  CHECK(here.blobs.all() == std::vector<msg::blob>{blob_of("holdfast")});
  CHECK(here.loop.run(here.book.state_of("one")).offset == 8);
}

TEST_CASE("content with another digest than the one sent along is refused, and nothing stays") {
  desk here;
  auto to = here.begin("one", 0, false, blob_of("something else").id);
  REQUIRE(to.to);
  CHECK_FALSE(desk::write(*to.to, "holdfast"));
  CHECK(desk::finish(*to.to).why.status == msg::outcome::invalid);
  CHECK(here.blobs.all().empty());
  CHECK(here.blobs.parts().empty());
}

TEST_CASE("an upload goes on where it was left, and nowhere else") {
  desk here;
  {
    auto to = here.begin("one", 0, true);
    REQUIRE(to.to);
    CHECK_FALSE(desk::write(*to.to, "hold"));
  }
  CHECK(here.loop.run(here.book.state_of("one")).offset == 4);
  const auto wrong = here.begin("one", 3, true);
  CHECK(wrong.why.status == msg::outcome::conflict);
  CHECK(wrong.offset == 4);
  auto right = here.begin("one", 4, true);
  REQUIRE(right.to);
  CHECK_FALSE(desk::write(*right.to, "fast"));
  CHECK(desk::finish(*right.to).what == blob_of("holdfast"));
  CHECK(here.begin("unknown", 4, true).why.status == msg::outcome::not_found);
}

TEST_CASE("an upload that another member received whole can be ended here, by whoever began it") {
  desk here(3);
  REQUIRE(here.blobs.write_young(blob_of("holdfast").id, "holdfast"));
  boost::asio::post(here.loop.io, [&] {
    here.book.take("b", frames::offer{"one", "rocketskates", "_files", "a", 8, std::nullopt, true, ""});
    here.book.take("b", frames::whole{"one", blob_of("holdfast")});
    here.links.take("c", frames::held{{blob_of("holdfast").id}});
  });
  CHECK(here.loop.run(here.book.state_of("one")).offset == 8);
  CHECK(here.begin("one", 0, true).why.status == msg::outcome::conflict);
  auto to = here.begin("one", 8, true);
  REQUIRE(to.to);
  const auto got = desk::finish(*to.to);
  CHECK_FALSE(got.why);
  CHECK(got.what == blob_of("holdfast"));
}

TEST_CASE("a part that is here counts for more than the word of a member that had the whole upload") {
  desk here(3);
  {
    auto to = here.begin("one", 0, true);
    REQUIRE(to.to);
    CHECK_FALSE(desk::write(*to.to, "hold"));
  }
  boost::asio::post(here.loop.io, [&] {
    here.book.take("b", frames::offer{"one", "rocketskates", "_files", "a", 8, std::nullopt, true, ""});
    here.book.take("b", frames::whole{"one", blob_of("holdfast")});
  });
  CHECK(here.loop.run(here.book.state_of("one")).offset == 4);
  CHECK(here.begin("one", 4, true).to);
}

TEST_CASE("a second request for an upload ends the first") {
  desk here;
  auto first = here.begin("one", 0, true);
  REQUIRE(first.to);
  CHECK_FALSE(desk::write(*first.to, "hold"));
  auto second = here.begin("one", 4, true);
  REQUIRE(second.to);
  CHECK(desk::write(*first.to, "more").status == msg::outcome::conflict);
  first.to.reset();
  CHECK_FALSE(desk::write(*second.to, "fast"));
  CHECK(desk::finish(*second.to).what == blob_of("holdfast"));
}

TEST_CASE("one user cannot take the places of everybody") {
  desk here;
  std::vector<msg::landing_result> taken;
  for (std::size_t i = 0; i < upload_book::most_of_a_user; ++i) {
    taken.push_back(here.begin("upload-" + std::to_string(i)));
    REQUIRE(taken.back().to);
  }
  CHECK(here.begin("more").why.status == msg::outcome::unavailable);
  CHECK(here.begin("others", 0, false, std::nullopt, "somebody").to);
}

TEST_CASE("uploads that were left are kept for a day, but not on a disk that is nearly full") {
  for (const bool scarce : {false, true}) {
    desk here;
    here.blobs.free = std::uint64_t{scarce ? 5U : 500U} << 30;
    for (const std::string id : {"a resumable one", "one that nobody can go on with"}) {
      part_facts left;
      left.id = left.wish.id = id;
      left.wish.principal = "somebody";
      left.wish.resumable = id.starts_with("a ");
      left.touched_ms = msg::wall_ms() - 3'600'000;
      REQUIRE(here.blobs.receive(left));
    }
    boost::asio::post(here.loop.io, [&] { here.book.look(); });
    const std::size_t kept = scarce ? 0 : 1;
    CHECK(runtime::loop_fixture::eventually([&] { return here.blobs.parts().size() == kept; }));
  }
}

TEST_CASE("a client that is slow does not keep the room from its next life") {
  desk here;
  auto to = here.begin("one", 0, true);
  REQUIRE(to.to);
  const std::weak_ptr<void> room = here.life;
  here.life.reset();
  CHECK(runtime::loop_fixture::eventually([&] { return room.expired(); }));
  CHECK(desk::write(*to.to, "hold").status == msg::outcome::unavailable);
}

TEST_CASE("in a cluster the end of an upload waits until a majority holds it") {
  desk here(3);
  auto to = here.begin("one");
  REQUIRE(to.to);
  CHECK_FALSE(desk::write(*to.to, "holdfast"));
  std::promise<msg::landed> place;
  auto answer = place.get_future();
  to.to->finish([&](msg::landed got) { place.set_value(std::move(got)); });
  CHECK(answer.wait_for(200ms) == std::future_status::timeout);
  boost::asio::post(here.loop.io, [&] { here.links.take("c", frames::held{{blob_of("holdfast").id}}); });
  REQUIRE(answer.wait_for(holdfast::timing::deadline) == std::future_status::ready);
  const auto got = answer.get();
  CHECK_FALSE(got.why);
  CHECK(got.holders == std::vector<std::string>{"a", "c"});
}

TEST_CASE("a client that was lost while its upload waited for a majority need not send it again") {
  desk here(3);
  auto to = here.begin("one", 0, true);
  REQUIRE(to.to);
  CHECK_FALSE(desk::write(*to.to, "holdfast"));
  std::promise<msg::landed> place;
  auto first = place.get_future();
  to.to->finish([&](msg::landed got) { place.set_value(std::move(got)); });
  CHECK(first.wait_for(100ms) == std::future_status::timeout);
  const auto state = here.loop.run(here.book.state_of("one"));
  CHECK_FALSE(state.why);
  CHECK(state.offset == 8);
  REQUIRE(first.wait_for(holdfast::timing::deadline) == std::future_status::ready);
  CHECK(first.get().why.status == msg::outcome::conflict);
  auto again = here.begin("one", 8, true);
  REQUIRE(again.to);
  boost::asio::post(here.loop.io, [&] { here.links.take("c", frames::held{{blob_of("holdfast").id}}); });
  CHECK(desk::finish(*again.to).what == blob_of("holdfast"));
}

TEST_CASE("a member that is too old keeps files away, and is named") {
  desk here(3);
  auto setup = std::make_shared<msg::files_setup>(*here.facts.setup);
  setup->members[1].able = false;
  here.facts.setup = setup;
  const auto refused = here.begin("one");
  CHECK(refused.why.status == msg::outcome::unsupported);
  CHECK(refused.why.text.find("Member b") != std::string::npos);
}

TEST_CASE("members that copy an upload get its bytes as they arrive, up to its end") {
  desk here;
  auto to = here.begin("one");
  REQUIRE(to.to);
  CHECK_FALSE(desk::write(*to.to, "hold"));
  const auto found = here.loop.run(here.book.open("one"));
  REQUIRE(found.from);
  const auto read = [&](std::uint64_t at) {
    return desk::answer_to<msg::file_piece>([&](auto done) { found.from->read(at, 100, std::move(done)); })
        .bytes;
  };
  CHECK(read(0) == "hold");
  auto more = std::async(std::launch::async, [&] { return read(4); });
  CHECK(more.wait_for(50ms) == std::future_status::timeout);
  CHECK_FALSE(desk::write(*to.to, "fast"));
  CHECK(more.get() == "fast");
  CHECK_FALSE(desk::finish(*to.to).why);
  CHECK(read(8).empty());
}

} // namespace holdfast::transfer
