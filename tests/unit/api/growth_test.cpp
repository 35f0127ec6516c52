// What a request or an event costs must not grow with what it does not concern (architecture §11). These tests count
// work and look at no clock.
#include "tests/unit/api/api_world.hpp"

#include "actors/api/access/recent_table.hpp"
#include "objects/object_list.hpp"
#include "objects/proposed/proposed_view.hpp"
#include "rebar/jobs/job_log.hpp"
#include "rebar/jobs/job_rules.hpp"
#include "rebar/machines/pool_moves.hpp"
#include "rebar/network/network_rules.hpp"
#include "rebar/params/param_values.hpp"
#include "util/limits.hpp"

using namespace holdfast::api;
using namespace holdfast::api::test;

namespace {

/// Counts every object and row that it gives out.
class counted_view final : public msg::object_view {
public:
  explicit counted_view(msg::view_ptr inner) : inner_(std::move(inner)) {}
  [[nodiscard]] msg::object_ref get(std::string_view prefix, std::string_view key) const override {
    ++touched;
    return inner_->get(prefix, key);
  }
  void scan(std::string_view prefix, std::string_view from,
            const std::function<bool(std::string_view, const msg::object_ref&)>& visit) const override {
    inner_->scan(prefix, from, [&](std::string_view key, const msg::object_ref& object) {
      ++touched;
      return visit(key, object);
    });
  }
  void scan_newer(std::string_view prefix, std::string_view from, msg::revision since,
                  const std::function<bool(std::string_view, const msg::object_ref&)>& visit) const override {
    inner_->scan_newer(prefix, from, since, [&](std::string_view key, const msg::object_ref& object) {
      ++touched;
      return visit(key, object);
    });
  }
  [[nodiscard]] std::size_t count(std::string_view prefix) const override { return inner_->count(prefix); }
  [[nodiscard]] std::string key_at(std::string_view prefix, std::size_t position) const override {
    return inner_->key_at(prefix, position);
  }
  [[nodiscard]] std::uint64_t sum(std::string_view prefix) const override { return inner_->sum(prefix); }
  [[nodiscard]] msg::revision last_change(std::string_view prefix) const override {
    return inner_->last_change(prefix);
  }
  [[nodiscard]] std::uint64_t applied_index() const override { return inner_->applied_index(); }
  mutable std::size_t touched = 0;

private:
  msg::view_ptr inner_;
};

struct counted_list {
  list_answer answer;
  std::string body;
  std::size_t touched = 0;
  /// Returned, matched, total.
  [[nodiscard]] std::string counts() const {
    return std::to_string(answer.returned) + " " + std::to_string(answer.matched) + " " +
           std::to_string(answer.total);
  }
};

counted_list list_counted(world& w, std::string_view prefix, const headers& query, list_sight sight = {}) {
  const auto view = std::make_shared<counted_view>(w.storage.store.view());
  auto asked = parse_list_query(*find_kind(prefix), query, "GET");
  REQUIRE(asked);
  list_maker maker(view, *find_kind(prefix), std::move(*asked), std::move(sight));
  while (!maker.step(7)) {
  }
  auto answer = maker.take();
  auto body = answer.body.next(answer.body.size());
  return {std::move(answer), std::move(body), view->touched};
}

/// p1000 to p1999, beside the profile `global`.
void put_thousand_profiles(world& w) {
  msg::transaction many;
  for (int n = 1000; n < 2000; ++n)
    many.mutations.push_back(
        {"profiles", "p" + std::to_string(n), R"({"Name":"p)" + std::to_string(n) + "\"}"});
  w.storage.apply(many);
}

std::string make_named_machine(world& w, const std::string& name, const std::string& stage = "none") {
  const auto made = w.post("machines", R"({"Name":")" + name + R"(","Stage":")" + stage + "\"}");
  REQUIRE(made.status == 201);
  return std::string(json::text_at(parsed(made.body), "Uuid"));
}

std::shared_ptr<test_exchange> hold_poll(world& w, const std::string& target) {
  headers wait{{"prefer", "wait=60"}};
  if (const auto stored = w.get(target); stored.status == 200)
    wait.emplace_back("if-none-match", header_of(stored, "ETag"));
  auto held = w.start(net::http_method::get, "GET", target, {}, wait);
  REQUIRE_FALSE(held->answer);
  return held;
}

std::string replacing(const std::string& field, const std::string& text) {
  return R"([{"op":"replace","path":"/)" + field + R"(","value":")" + text + "\"}]";
}

/// A user who may get everything, and counts how often he was asked.
class asked_identity final : public identity {
public:
  explicit asked_identity(int& asked) : asked_(asked) {}
  [[nodiscard]] const std::string& name() const override { return name_; }
  [[nodiscard]] bool superuser() const override { return ++asked_ > 0; }
  [[nodiscard]] bool may(std::string_view, std::string_view, std::string_view) const override { return true; }
  [[nodiscard]] bool may_in_part(std::string_view, std::string_view, std::string_view) const override {
    return true;
  }
  [[nodiscard]] bool hidden(std::string_view, std::string_view) const override { return false; }
  [[nodiscard]] std::optional<error_body> overreach(const msg::object_view&, const msg::transaction&,
                                                    std::string_view) const override {
    return std::nullopt;
  }

private:
  int& asked_;
  std::string name_ = "agent";
};

constexpr msg::log_time some_time{1'700'000'000'000};

void create_object(world& w, std::string_view kind, const std::string& body) {
  const auto made = w.post(kind, body);
  INFO(made.body);
  REQUIRE(made.status == 201);
}

std::string reservation_text(const std::string& address, const std::string& token, bool scoped = false) {
  return fmt::format(R"({{"Addr":"{}","Token":{},"Strategy":"MAC","Scoped":{}}})", address,
                     json::quoted(token), scoped);
}

} // namespace

TEST_CASE("contract 3.6: a filter that names keys reads those objects alone, and the counts stay") {
  world w;
  put_thousand_profiles(w);
  const auto one = list_counted(w, "profiles", {{"Name", "p1500"}});
  CHECK(one.body == R"([{"Name":"p1500"}])");
  CHECK(one.counts() == "1 1 1001");
  CHECK(one.touched == 1);
  const auto some =
      list_counted(w, "profiles", {{"Key", "In(p1900,p1100,none,p1100,p1300)"}, {"Name", "Ne(p1300)"}});
  CHECK(some.body == R"([{"Name":"p1100"},{"Name":"p1900"}])");
  CHECK(some.touched == 4);

  int read = 0;
  const auto limited = list_counted(w, "profiles", {{"Name", "In(p1100,p1900)"}},
                                    {[](std::string_view key) { return key >= "p1500"; },
                                     [&read](std::string_view) { return ++read == 0; }});
  CHECK(limited.body == R"([{"Name":"p1900"}])");
  CHECK(limited.counts() == "1 1 500");
  CHECK(read == 1);
}

TEST_CASE("a tenant's list reads only the tenant's objects") {
  world w;
  put_thousand_profiles(w);
  std::set<std::string, std::less<>> members{"deleted"};
  for (int n = 1100; n < 1120; ++n)
    members.insert("p" + std::to_string(n));
  const auto may_list = [&members](std::string_view key) { return members.contains(key) && key != "p1101"; };
  for (const auto& query : {headers{}, headers{{"Name", "Gt(p1110)"}, {"limit", "3"}}, headers{{"Name", "In(p1100,p1900)"}}}) {
    const auto scanned = list_counted(w, "profiles", query, {may_list, {}});
    const auto own = list_counted(w, "profiles", query, {may_list, {}, &members});
    CHECK(own.body == scanned.body);
    CHECK(own.counts() == scanned.counts());
    CHECK(own.answer.total == 19);
    CHECK(own.touched < 2 * members.size());
  }
}

TEST_CASE("contract 3.6: unique names and referred objects are looked up, also after they changed") {
  world w;
  std::vector<std::string> keys;
  for (int n = 0; n < 40; ++n)
    keys.push_back(make_named_machine(w, "m" + std::to_string(n), n < 3 ? "local" : "none"));
  REQUIRE(w.patch("machines/" + keys[0], replacing("Name", "renamed")).status == 200);
  REQUIRE(w.patch("machines/" + keys[1], replacing("Stage", "none")).status == 200);
  REQUIRE(w.patch("machines/" + keys[9], replacing("Stage", "local")).status == 200);
  REQUIRE(w.del("machines/" + keys[2]).status == 200);
  const std::vector<std::tuple<std::string, std::string, std::size_t>> asked{{"Name", "renamed", 1},
                                                                             {"Name", "m0", 0},
                                                                             {"Name", "m2", 0},
                                                                             {"Uuid", keys[5], 1},
                                                                             {"Stage", "local", 2}};
  for (const auto& [index, text, matched] : asked) {
    INFO(index << "=" << text);
    const auto found = list_counted(w, "machines", {{index, text}});
    CHECK(found.answer.matched == matched);
    CHECK(found.touched <= 2 * matched + 1);
    const auto walked = list_counted(w, "machines", {{index, "Between(" + text + "," + text + ")"}});
    CHECK(found.body == walked.body);
    CHECK(found.counts() == walked.counts());
  }
  CHECK(list_counted(w, "machines", {{"Workflow", ""}}).answer.matched == 39); // no row says that
  REQUIRE(w.post("reservations", R"({"Addr":"10.0.0.9","Token":"aa","Strategy":"MAC"})").status == 201);
  CHECK(list_counted(w, "reservations", {{"Addr", "10.0.0.9"}}).answer.matched == 1);
  CHECK(list_counted(w, "reservations", {{"Key", "10.0.0.9"}}).answer.matched == 1);
}

TEST_CASE("contract 3.6: a page ends the walk, and is what a walk through everything gives") {
  world w;
  put_thousand_profiles(w);
  for (const auto* order : {"reverse", "sort"}) {
    const auto page = list_counted(
        w, "profiles",
        {{"offset", "10"}, {"limit", "20"}, {order, order == std::string("sort") ? "Name" : "false"}});
    CHECK(page.counts() == "20 1001 1001");
    CHECK(page.touched < 40);
  }
  const list_sight everything{[](std::string_view) { return true; }, {}};
  for (const auto* reverse : {"false", "true"})
    for (const auto* offset : {"0", "7", "995", "1001", "5000"})
      for (const auto* limit : {"0", "1", "7", "2000"}) {
        INFO("reverse=" << reverse << " offset=" << offset << " limit=" << limit);
        const headers query{{"reverse", reverse}, {"offset", offset}, {"limit", limit}};
        const auto page = list_counted(w, "profiles", query);
        const auto walked = list_counted(w, "profiles", query, everything);
        CHECK(page.body == walked.body);
        CHECK(page.counts() == walked.counts());
        CHECK(page.touched <= page.answer.returned + page.answer.returned / 7 + 1); // wherever it begins
      }
}

TEST_CASE("contract 3.6: the pieces of a list make the same text, wherever they end") {
  const msg::object_ref stored(R"({"a":"secret","b":"stays as it is"})", {1});
  const std::vector<std::string> shown{R"({"a":"","b":"stays as it is"})", "{}", std::string(stored->json),
                                       R"({"a":"other","b":"stays as it was"})", std::string(50, '1')};
  std::string whole = "[" + std::string(stored->json);
  for (const auto& one : shown)
    whole += "," + one;
  whole += "]";
  for (std::size_t most = 1; most <= whole.size() + 1; ++most) {
    stored_array array;
    array.add(stored);
    for (const auto& one : shown)
      array.add(stored, one);
    REQUIRE(array.size() == whole.size());
    std::string got;
    for (auto piece = array.next(most); !piece.empty(); piece = array.next(most)) {
      REQUIRE(piece.size() <= most);
      got += piece;
    }
    REQUIRE(got == whole);
    REQUIRE(stored.sole());
  }
  stored_array other;
  CHECK(other.next(1) == "[");
  CHECK(other.next(5) == "]");
  other = {};
  other.add(stored, shown[1]);
  CHECK(stored.sole()); // a short form keeps no long text alive
  other.add(stored, shown[0]);
  CHECK_FALSE(stored.sole()); // not copied for want of its secret
}

TEST_CASE(
    "contract 3.6: a long list leaves in pieces, as it was when asked for, and holds no view meanwhile") {
  world w;
  msg::transaction many;
  std::string whole;
  for (int n = 100; n < 400; ++n) {
    const auto key = "t" + std::to_string(n);
    many.mutations.push_back(
        {"tenants", key, R"({"Name":")" + key + R"(","X":")" + std::string(4'000, 'x') + "\"}"});
    whole += (whole.empty() ? "[" : ",") + std::string(*many.mutations.back().json);
  }
  whole += "]";
  w.storage.apply(many);

  auto held = w.storage.store.view();
  const std::weak_ptr<const msg::object_view> asked = held;
  const auto list = std::make_shared<test_exchange>(w.loop);
  list->request.method = net::http_method::get;
  list->request.path = "/api/v3/tenants";
  std::size_t pieces = 0;
  std::size_t turns = 0;
  list->on_piece = [&](std::string_view piece) {
    CHECK(piece.size() <= std::size_t{256} << 10);
    CHECK(turns == pieces++); // others came between
    asio::post(w.loop, [&turns] { ++turns; });
    held.reset();
    CHECK(asked.expired());
    CHECK(w.shared.memory.streamed.bytes() == whole.size());
    msg::transaction tx;
    tx.mutations = {{"tenants", "t399", std::nullopt}};
    w.storage.apply(tx);
  };
  asio::co_spawn(w.loop, w.routes.handle(list), asio::detached);
  w.run();
  REQUIRE(list->answer);
  CHECK(pieces == 5);
  CHECK(bool{list->answer->body == whole});
  CHECK(list->announced == whole.size());
  for (const auto* name : {"X-DRP-LIST-COUNT", "X-DRP-LIST-FILTER-COUNT", "X-DRP-LIST-TOTAL-COUNT"})
    CHECK(header_of(*list->answer, name) == "300");
  CHECK(w.shared.memory.streamed.bytes() == 0);

  net::byte_budget::share unread(w.shared.memory.streamed, w.auth.who->name());
  REQUIRE(unread.resize(msg::limit("unread-answers-user")));
  CHECK(w.get("tenants").status == 503);
  CHECK(w.get("tenants?limit=5").status == 200);
}

TEST_CASE("contract 5.1: an append to a job's log reads no counter but its own") {
  world w;
  msg::transaction tx;
  tx.mutations = {{"jobs", "j", "{}"}};
  for (int n = 0; n < 256; ++n)
    tx.mutations.push_back({std::string(job_log_room_prefix), "part" + std::to_string(n), "1000"});
  w.storage.apply(tx);
  const auto view = std::make_shared<counted_view>(w.storage.store.view());
  const auto proposed = std::make_shared<proposed_view>(view, proposed_table{});
  CHECK(job_log_room(*proposed) == 256'000);
  CHECK_FALSE(plan_log_append(proposed, "j", "PUT", "a line", {"api", some_time}).tx.mutations.empty());
  CHECK(view->touched < 20);
}

TEST_CASE("contract 3.7: a write wakes the polls of its object and no other") {
  world w;
  put_thousand_profiles(w);
  std::vector<std::shared_ptr<test_exchange>> polls;
  for (int n = 1000; n < 1200; ++n)
    polls.push_back(hold_poll(w, "profiles/p" + std::to_string(n)));
  const auto reads_of = [&w](const std::string& key) {
    const auto before = w.storage.linear_reads;
    msg::transaction tx;
    tx.mutations = {{"profiles", key, R"({"Name":"changed"})"}};
    w.storage.apply(tx);
    w.loop.restart();
    w.loop.poll();
    return w.storage.linear_reads - before;
  };
  CHECK(reads_of("p1999") == 0);
  CHECK(reads_of("p1007") == 1);
  CHECK(polls[7]->answer);
  const auto before = w.storage.linear_reads;
  w.hub.missed();
  w.loop.poll();
  CHECK(w.storage.linear_reads - before == 199);
  w.hub.end();
  w.loop.poll();
  CHECK(std::ranges::all_of(polls, [](const auto& one) { return one->answer.has_value(); }));
  CHECK(w.hub.size() == 0);
}

TEST_CASE("contract 3.7: a poll by a unique index follows the name and the object behind it") {
  world w;
  const auto coming = hold_poll(w, "machines/Name:first");
  const auto key = make_named_machine(w, "first");
  REQUIRE(coming->answer);
  CHECK(coming->answer->status == 200);

  const auto by_name = hold_poll(w, "machines/Name:first");
  const auto by_key = hold_poll(w, "machines/Uuid:" + key);
  REQUIRE(w.patch("machines/" + key, replacing("Description", "x")).status == 200);
  CHECK(by_name->answer);
  CHECK(by_key->answer);

  const auto old_name = hold_poll(w, "machines/Name:first");
  const auto new_name = hold_poll(w, "machines/Name:second");
  const auto profile = hold_poll(w, "profiles/Name:later");
  REQUIRE(w.patch("machines/" + key, replacing("Name", "second")).status == 200);
  REQUIRE(w.post("profiles", R"({"Name":"later"})").status == 201);
  REQUIRE((old_name->answer && new_name->answer && profile->answer));
  CHECK(old_name->answer->status == 404);
  CHECK(new_name->answer->status == 200);
}

TEST_CASE("contract 6: of 10,000 watchers an event looks at those of its key, within one turn") {
  world w;
  w.events.open(w.loop.get_executor());
  int asked = 0;
  std::vector<std::shared_ptr<test_socket>> sockets;
  std::vector<event_hub::session_ptr> sessions;
  for (int n = 0; n < 10'000; ++n) {
    sockets.push_back(std::make_shared<test_socket>());
    sessions.push_back(w.events.open(sockets.back(), std::make_shared<asked_identity>(asked)));
    sessions.back()->handle("register news.*.k" + std::to_string(n), some_time);
  }
  asked = 0;
  w.events.publish({some_time, "news", "comes", "k9999", "x"});
  w.events.publish({some_time, "other", "comes", "k5", "x"});
  CHECK(sockets.back()->sent.size() == 2); // behind the acknowledgement
  CHECK(asked == 1);
  sessions.resize(1);
  CHECK(w.events.size() == 1);
  w.events.publish({some_time, "news", "comes", "k9999", "x"});
  CHECK(asked == 1);
}

TEST_CASE("contract 6: the table of registrations misses no event that a pattern matches") {
  const std::vector<std::string> parts{"*", "a", "a,b,c", "b,*", "a,c,d,e,f,g,h,i,j,k"};
  for (const auto& types : parts)
    for (const auto& keys : parts) {
      change_hub changes;
      event_hub hub(changes);
      const auto socket = std::make_shared<test_socket>();
      const auto session = hub.open(socket, std::make_shared<test_identity>());
      const auto text = types + ".*." + keys;
      for (const auto* verb : {"register ", "register ", "deregister "}) // one of two stays
        session->handle(verb + text, some_time);
      for (const auto* type : {"a", "b", "k", "z"})
        for (const auto* key : {"a", "b", "k", "z", ""}) {
          INFO(text << " and " << type << "." << key);
          socket->sent.clear();
          hub.publish({some_time, type, "comes", key, "x"});
          CHECK(socket->sent.size() == (event_pattern::parse(text)->matches(type, "comes", key) ? 1 : 0));
        }
    }
}

TEST_CASE("contract 6: watchers that leave while an event is handed out cost the others nothing") {
  world w;
  w.events.open(w.loop.get_executor());
  std::vector<std::shared_ptr<test_socket>> sockets;
  std::vector<event_hub::session_ptr> sessions;
  for (int n = 0; n < 300; ++n) {
    sockets.push_back(std::make_shared<test_socket>());
    sessions.push_back(w.events.open(sockets.back(), w.auth.who));
    sessions.back()->handle(n % 3 == 0 ? "register news.*.*" : "register *.*.k", some_time);
  }
  w.events.publish({some_time, "news", "comes", "k", "x"});
  REQUIRE(sockets.back()->sent.size() == 1);
  for (std::size_t n = 0; n < sessions.size(); n += 2)
    sessions[n].reset();
  w.run();
  for (std::size_t n = 1; n < sockets.size(); n += 2)
    CHECK(sockets[n]->sent.size() == 2);
}

TEST_CASE("contract 1.1: a full table forgets the entry that was least recently used, and no other") {
  recent_table<int, int> table(3);
  for (const int key : {1, 2, 3})
    table.put(key, key);
  CHECK(table.use(1));
  table.put(2, 20);
  table.put(4, 4);
  CHECK_FALSE(table.use(3));
  REQUIRE((table.use(1) && table.use(2) && table.use(4)));
  CHECK(*table.use(2) == 20);
  table.clear();
  CHECK_FALSE(table.use(1));
}

TEST_CASE("a param's default is looked up, and is what the aggregation of all params gives") {
  world w;
  for (int n = 0; n < 100; ++n)
    create_object(w, "params", fmt::format(R"({{"Name":"list{0}","Schema":{{"default":[{0}]}}}})", n));
  const auto machine = parsed(R"({"Uuid":"m","Params":{"list7":["own"]}})");
  const auto view = std::make_shared<counted_view>(w.storage.store.view());
  const auto read = [&](const param_query& query) {
    return params_of(*view, *find_kind("machines"), machine, query, w.auth.who.get()).values;
  };
  for (const bool compose : {false, true}) {
    const auto all = read({.aggregate = true, .compose = compose, .names = {}});
    view->touched = 0;
    const auto some = read(
        {.aggregate = true, .compose = compose, .only = true, .names = {"list9", "list7", "none", "list7"}});
    CHECK(view->touched < 10);
    CHECK(json::compact(some) == fmt::format(R"({{"list9":{},"list7":{}}})",
                                             json::compact(*json::member(all, "list9")),
                                             json::compact(*json::member(all, "list7"))));
  }
}

TEST_CASE("a user's tenant is looked up, also after the user moved") {
  world w;
  for (int n = 0; n < 50; ++n)
    create_object(w, "tenants", fmt::format(R"({{"Name":"t{0}","Members":{{}},"Users":["u{0}"]}})", n));
  // This name gives a row that looks like a reference of t1 to u2.
  create_object(w, "tenants", R"({"Name":"odd","Members":{},"Users":["u2\ntenants\nt1"]})");
  const auto tenant = [&w](std::string_view user) {
    const counted_view view(w.storage.store.view());
    auto found = tenant_of(view, user);
    CHECK(view.touched < 10);
    return found;
  };
  CHECK(tenant("u2") == "t2");
  CHECK(tenant("u49") == "t49");
  CHECK(tenant("u").empty());
  REQUIRE(w.put("tenants/t49", R"({"Members":{},"Users":[]})").status == 200);
  CHECK(tenant("u49").empty());
  REQUIRE(w.put("tenants/t3", R"({"Members":{},"Users":["u3","u49"]})").status == 200);
  CHECK(tenant("u49") == "t3");
}

TEST_CASE("the active pools cost one machine each, unless the user may not see it") {
  world w;
  const std::vector<std::string> pools{"a", "a b", "ab", "default"};
  std::map<std::string, std::set<std::string>> keys;
  for (std::size_t n = 0; n < 100; ++n) {
    const auto& pool = pools[n % pools.size()];
    const auto made = w.post("machines", fmt::format(R"({{"Name":"m{}","Pool":"{}"}})", n, pool));
    REQUIRE(made.status == 201);
    keys[pool].emplace(json::text_at(parsed(made.body), "Uuid"));
  }
  const counted_view view(w.storage.store.view());
  test_identity asker;
  CHECK(active_pools_json(view, asker) == R"(["a","a b","ab","default"])");
  CHECK(view.touched < 20);
  asker.hide = keys["a b"];
  asker.hide.insert(keys["ab"].begin(), std::prev(keys["ab"].end()));
  CHECK(active_pools_json(view, asker) == R"(["a","ab","default"])");
}

TEST_CASE("a reservation's checks read those with its token, and a subnet's those in its range") {
  world w;
  const std::string token = std::string(100, '"'); // longer than what is indexed of it
  for (const auto* network : {"10.0.0", "10.0.1", "10.0.2"})
    create_object(w, "subnets",
                  fmt::format(R"({{"Name":"n{0}","Subnet":"{0}.0/24","OnlyReservations":true}})", network));
  for (int n = 1; n <= 50; ++n)
    for (const auto* network : {"10.0.0.", "10.0.2."})
      create_object(w, "reservations",
                    reservation_text(network + std::to_string(n), std::to_string(n), true));
  create_object(w, "reservations", reservation_text("10.0.1.1", token + "a"));
  create_object(w, "reservations", reservation_text("10.0.1.2", token + "b"));
  const auto defects = [&w](const std::string& wanted) {
    const auto view = std::make_shared<counted_view>(w.storage.store.view());
    auto found = reservation_defects("0A000109", parsed(reservation_text("10.0.1.9", wanted)),
                                     transaction_draft(view));
    CHECK(view->touched < 20);
    return found;
  };
  const std::vector<std::string> taken{"Reservation 10.0.1.2 has the same Strategy and Token"};
  CHECK(defects(token + "b") == taken);
  CHECK(defects(token + "c").empty());
  REQUIRE(w.patch("reservations/10.0.1.2", replacing("Token", "other")).status == 200);
  CHECK(defects(token + "b").empty());
  CHECK(defects("other") == taken);

  const auto view = std::make_shared<counted_view>(w.storage.store.view());
  CHECK_NOTHROW(refuse_used_subnet(transaction_draft(view), *find_kind("subnets"), "n10.0.1",
                                   parsed(R"({"Subnet":"10.0.1.0/24"})")));
  CHECK(view->touched < 10);
  create_object(w, "reservations", reservation_text("10.0.1.254", "scoped", true));
  check_error(w.del("subnets/n10.0.1"), "subnets", "n10.0.1", "StillInUseError",
              {"In use by Reservation 10.0.1.254"}, 409);
}

TEST_CASE("one search for old jobs serves many writes, which leave a job that has changed since") {
  world w;
  msg::transaction tx;
  for (std::size_t n = 0; n < 10 * most_purged; ++n)
    tx.mutations.push_back({"jobs", std::to_string(n), R"({"Machine":"gone","State":"finished"})"});
  w.storage.apply(tx);
  const auto due = due_jobs(*w.storage.store.view(), some_time, [](std::string_view) { return true; }).jobs;
  REQUIRE(due.size() == tx.mutations.size());
  tx.mutations = {{"jobs", due[3].key, R"({"Machine":"gone","State":"failed"})"}};
  w.storage.apply(tx);
  const auto view = std::make_shared<counted_view>(w.storage.store.view());
  const auto purge = plan_job_purge(view, std::span(due).first(10));
  CHECK(view->touched < 100);
  CHECK(purge.deleted == 9);
  CHECK(purge.remaining == 0);
  w.storage.apply(purge.plan.tx);
  CHECK(w.storage.store.view()->get("jobs", due[3].key));
}
