// Writes are planned over those that are under way, and no answer rests on one that is not committed (architecture §5).
#include "actors/consensus/proposal_indexes.hpp"
#include "objects/proposed/proposed_writes.hpp"
#include "tests/unit/api/api_world.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <random>

using namespace holdfast::api;
using namespace holdfast::api::test;

namespace {

/// A world whose log commits when the test says so.
struct slow_world : world {
  struct appended {
    msg::transaction_ptr tx;
    std::shared_ptr<asio::steady_timer> bell;
    msg::write_result result;
  };
  std::deque<std::shared_ptr<appended>> log; ///< what is not committed
  holdfast::consensus::proposal_indexes indexes;
  std::uint64_t term = 1;

  slow_world() {
    REQUIRE(post("profiles", R"({"Name":"hot","Params":{"list":[]}})").status == 201);
    storage.slowly = [this](msg::transaction_ptr tx) { return append(std::move(tx)); };
  }
  ~slow_world() { commit_all(); }
  slow_world(const slow_world&) = delete;
  slow_world& operator=(const slow_world&) = delete;

  asio::awaitable<msg::write_result> append(msg::transaction_ptr tx) {
    const auto one = std::make_shared<appended>();
    one->tx = indexes.resolve(term, tx);
    one->result.status = msg::write_status::conflict;
    if (!one->tx)
      co_return one->result;
    one->bell = std::make_shared<asio::steady_timer>(loop, asio::steady_timer::time_point::max());
    log.push_back(one);
    if (tx->proposal != 0)
      indexes.note(term, tx->proposal, storage.store.applied_index() + log.size());
    boost::system::error_code woken;
    auto token = asio::redirect_error(asio::use_awaitable, woken);
    co_await one->bell->async_wait(token);
    co_return one->result;
  }
  void settle() {
    loop.restart();
    loop.poll();
  }
  void commit_one() {
    const auto one = log.front();
    log.pop_front();
    one->result = storage.apply(*one->tx);
    if (one->bell)
      one->bell->cancel();
    settle();
  }
  void commit_all() {
    while (!log.empty())
      commit_one();
  }
  /// A writer that the API knows nothing of.
  void append_foreign(std::string key, std::string text) {
    auto tx = std::make_shared<msg::transaction>();
    tx->mutations.push_back({"profiles", std::move(key), std::move(text)});
    log.push_back(std::make_shared<appended>(appended{tx, nullptr, {}}));
  }
  /// Another leader's entries replace these, and this node is elected again. Their writers hear of it by tell().
  std::deque<std::shared_ptr<appended>> lose_log() {
    ++term;
    return std::exchange(log, {});
  }
  void tell(const std::deque<std::shared_ptr<appended>>& lost, msg::write_status status) {
    for (const auto& one : lost) {
      one->result.status = status;
      if (one->bell)
        one->bell->cancel();
    }
    settle();
  }

  std::shared_ptr<test_exchange> begin_patch(const std::string& steps, headers extra = {}) {
    return start(net::http_method::patch, "PATCH", "profiles/hot", steps, std::move(extra));
  }
  std::shared_ptr<test_exchange> begin_adding(int number, headers extra = {}) {
    return begin_patch(R"([{"op":"add","path":"/Params/list/-","value":)" + std::to_string(number) + "}]",
                       std::move(extra));
  }
  std::shared_ptr<test_exchange> begin_post(std::string_view prefix, std::string_view body) {
    return start(net::http_method::post, "POST", prefix, body);
  }
  std::string list() { return get("profiles/hot/params/list").body; }
};

unsigned status_heard(const std::shared_ptr<test_exchange>& exchange) {
  return exchange->answer ? exchange->answer->status : 0;
}

/// The numbers in the answer to begin_adding(), each with a comma after it.
std::string numbers_in(std::string_view profile) {
  const auto doc = parsed(profile);
  std::string out;
  for (const auto& number : json::member(*json::member(doc, "Params"), "list")->GetArray())
    out += json::compact(number) + ",";
  return out;
}

msg::transaction putting(std::vector<msg::mutation> mutations) {
  msg::transaction tx;
  tx.mutations = std::move(mutations);
  return tx;
}

} // namespace

TEST_CASE("64 writers of one object get one entry each, all before the first commit, and readers see none of "
          "them") {
  slow_world w;
  std::vector<std::shared_ptr<test_exchange>> asked;
  for (int i = 0; i < 64; ++i)
    asked.push_back(w.begin_adding(i));
  CHECK(w.log.size() == 64);
  CHECK(w.list() == "[]");
  std::string wanted;
  for (std::size_t i = 0; i < asked.size(); ++i) {
    CHECK(status_heard(asked[i]) == 0);
    w.commit_one();
    REQUIRE(status_heard(asked[i]) == 200);
    wanted += std::to_string(i) + ",";
    CHECK(numbers_in(asked[i]->answer->body) == wanted);
  }
  CHECK(w.log.empty());
  CHECK(w.shared.proposed->size() == 0);
}

TEST_CASE("a refusal waits for the write that it was judged by, and falls with it") {
  slow_world w;
  const auto first = w.begin_post("profiles", R"({"Name":"bob"})");
  const auto second = w.begin_post("profiles", R"({"Name":"bob"})");
  CHECK(w.log.size() == 1);
  CHECK(status_heard(second) == 0);
  SUBCASE("that write is committed") {
    w.commit_all();
    CHECK(status_heard(first) == 201);
    CHECK(status_heard(second) == 409);
  }
  SUBCASE("it is lost") {
    w.tell(w.lose_log(), msg::write_status::unknown);
    w.commit_all();
    CHECK(status_heard(first) == 504);
    CHECK(status_heard(second) == 201);
  }
}

TEST_CASE("neither a 404 nor the answer that nothing changes rests on a write that is lost") {
  slow_world w;
  const std::string describe = R"([{"op":"replace","path":"/Description","value":"x"}])";
  SUBCASE("deleted") {
    w.start(net::http_method::del, "DELETE", "profiles/hot");
  }
  SUBCASE("changed alike") {
    w.begin_patch(describe);
  }
  const auto second = w.begin_patch(describe);
  CHECK(w.log.size() == 1);
  CHECK(status_heard(second) == 0);
  w.tell(w.lose_log(), msg::write_status::not_done);
  CHECK(status_heard(second) == 0);
  w.commit_all();
  CHECK(status_heard(second) == 200);
  CHECK(json::text_at(parsed(w.get("profiles/hot").body), "Description") == "x");
}

TEST_CASE("a write is not refused as too large for the sake of one that is lost") {
  slow_world w;
  const std::string half(most_written / 2, 'x');
  const auto setting = [&half](std::string_view name) {
    return R"([{"op":"add","path":"/Params/)" + std::string(name) + R"(","value":")" + half + R"("}])";
  };
  w.begin_patch(setting("one"));
  const auto second = w.begin_patch(setting("two"));
  CHECK(status_heard(second) == 0);
  w.tell(w.lose_log(), msg::write_status::not_done);
  w.commit_all();
  CHECK(status_heard(second) == 200);
}

TEST_CASE(
    "a write over a proposal of an earlier term is planned anew, though its object has that very revision") {
  slow_world w;
  const auto first = w.begin_adding(1);
  const auto lost = w.lose_log();
  w.append_foreign("hot", R"({"Name":"hot","Params":{"list":[7]}})"); // at the index that the first one had
  w.commit_all();
  const auto second = w.begin_adding(2);
  CHECK(w.log.empty());
  w.tell(lost, msg::write_status::not_done);
  w.commit_all();
  CHECK(status_heard(first) == 503);
  CHECK(status_heard(second) == 200);
  CHECK(w.list() == "[7,2]");
}

TEST_CASE("what a plan only looked at must be committed as well") {
  slow_world w;
  w.append_foreign("pea", R"({"Name":"pea","Available":false,"Errors":["broken"]})");
  const auto first = w.begin_post("profiles", R"({"Name":"pea"})");
  const auto second = w.begin_post("stages", R"({"Name":"ash","Profiles":["pea"]})");
  w.commit_all();
  CHECK(status_heard(first) == 409);
  REQUIRE(status_heard(second) == 201);
  CHECK_FALSE(json::flag_at(parsed(second->answer->body), "Available"));
}

TEST_CASE("C-08 a repeat among the writers of one object changes nothing, and those behind it lose nothing") {
  slow_world w;
  const headers key = {{"idempotency-key", "k"}};
  const auto first = w.begin_adding(1, key);
  const auto repeat = w.begin_adding(1, key);
  const auto behind = w.begin_adding(2);
  w.commit_all();
  REQUIRE(status_heard(repeat) == 200);
  CHECK(repeat->answer->body == first->answer->body);
  CHECK(status_heard(behind) == 200);
  CHECK(w.list() == "[1,2]");
}

TEST_CASE("whatever is lost or repeated on the way, each answer shows a state that was committed") {
  for (unsigned seed = 0; seed < 10; ++seed) {
    INFO("seed " << seed);
    std::mt19937 dice(seed);
    slow_world w;
    std::vector<std::pair<int, std::shared_ptr<test_exchange>>> asked;
    std::deque<std::shared_ptr<slow_world::appended>> lost;
    const auto add = [&](int number) {
      asked.emplace_back(number, w.begin_adding(number, {{"idempotency-key", std::to_string(number)}}));
    };
    for (int step = 0; step < 120; ++step) {
      const auto what = dice() % 20;
      if (what < 8)
        add(step);
      else if (what == 8 && !asked.empty())
        add(asked[dice() % asked.size()].first);
      else if (what == 9)
        w.append_foreign("other", "{}");
      else if (what == 10 && lost.empty())
        lost = w.lose_log();
      else if (what < 13)
        w.tell(std::exchange(lost, {}), msg::write_status::not_done);
      else if (!w.log.empty())
        w.commit_one();
    }
    w.tell(lost, msg::write_status::not_done);
    w.commit_all();
    const auto last = numbers_in(w.get("profiles/hot").body);
    std::set<int> done;
    for (const auto& [number, exchange] : asked) {
      if (status_heard(exchange) == 503)
        continue;
      REQUIRE(status_heard(exchange) == 200);
      const auto shown = numbers_in(exchange->answer->body);
      CHECK(last.starts_with(shown));
      CHECK(("," + shown).ends_with("," + std::to_string(number) + ","));
      done.insert(number);
    }
    CHECK(std::ranges::count(last, ',') == std::ssize(done));
    CHECK(w.shared.proposed->size() == 0);
    CHECK(w.shared.proposed->turns.empty());
  }
}

TEST_CASE("the proposed version shows puts and deletes in key order, and notes only what it has shown") {
  holdfast::replay::object_store store;
  store.apply(1, putting({{"p", "b", "1"}, {"p", "d", "2"}, {"p", "f", "3"}}));
  proposed_writes table;
  const auto write = table.add(
      putting(
          {{"p", "a", "4"}, {"p", "b", std::nullopt}, {"p", "d", "5"}, {"p", "g", "6"}, {"pp", "a", "7"}}),
      table.over(store.view()));
  const auto scanned = [](const plan_basis& basis, std::string_view from, std::size_t most) {
    std::string out;
    basis.view->scan("p", from, [&](std::string_view key, const msg::object_ref& object) {
      out.append(key).append(object->json);
      return out.size() < 2 * most;
    });
    return out;
  };
  const auto basis = table.over(store.view());
  CHECK(scanned(basis, "c", 2) == "d5f3");
  CHECK(basis.view->shown().size() == 1);
  CHECK(scanned(basis, "", 9) == "a4d5f3g6");
  CHECK(basis.view->count("p") == 4);
  CHECK(basis.view->get("p", "b") == nullptr);
  CHECK(basis.view->get("p", "d")->rev == msg::provisional_revision(write->tx->proposal));
  table.end(write, 0);
  CHECK(scanned(table.over(store.view()), "", 9) == "b1d2f3");
}

TEST_CASE("a transaction expects each proposed object that its plan saw, or waits for it") {
  holdfast::replay::object_store store;
  proposed_writes table;
  const auto seen = table.add(putting({{"p", "a", "1"}}), table.over(store.view()));
  const auto basis = table.over(store.view());
  REQUIRE(basis.view->get("p", "a"));
  const auto tx = putting({{"p", "z", "2"}});
  SUBCASE("it is the newest version") {
    CHECK_FALSE(table.judge(tx, basis, nullptr).wait_for);
    const auto mine = table.add(tx, basis);
    REQUIRE(mine->tx->preconditions.size() == 1);
    CHECK(mine->tx->preconditions.front().rev == msg::provisional_revision(seen->tx->proposal));
    table.end(seen, 0);
    CHECK(table.size() == 0);
  }
  SUBCASE("it is replaced while the plan is made") {
    const auto later = table.add(putting({{"p", "a", "3"}}), table.over(store.view()));
    CHECK(table.judge(tx, basis, store.view().get()).wait_for == end_of(seen));
    table.end(seen, 1);
    const auto verdict = table.judge(tx, basis, store.view().get());
    CHECK_FALSE((verdict.outdated || verdict.wait_for));
    CHECK(table.add(tx, basis)->tx->preconditions.empty());
  }
  SUBCASE("it is lost while the plan is made") {
    table.end(seen, 0);
    CHECK(table.judge(tx, basis, store.view().get()).outdated);
  }
}

TEST_CASE("a writer waits for the turn of another one, and is planned over what that one wrote") {
  slow_world w;
  std::optional<object_turns::turn> other;
  other.emplace(w.shared.proposed->turns, std::vector{place_of("profiles", "hot")});
  const auto first = w.begin_adding(1);
  const auto second = w.begin_adding(2);
  CHECK(w.log.empty());
  w.begin_post("profiles", R"({"Name":"cold"})");
  CHECK(w.log.size() == 1);
  other.reset();
  w.settle();
  CHECK(w.log.size() == 3);
  w.commit_all();
  CHECK(w.list() == "[1,2]");
}

TEST_CASE("a reservation's token is taken from its proposal on, although no index has it yet") {
  slow_world w;
  const auto first = w.begin_post("reservations", R"({"Addr":"10.0.0.1","Token":"aa","Strategy":"MAC"})");
  const auto second = w.begin_post("reservations", R"({"Addr":"10.0.0.2","Token":"aa","Strategy":"MAC"})");
  w.commit_all();
  CHECK(status_heard(first) == 201);
  CHECK(status_heard(second) == 422);
}
