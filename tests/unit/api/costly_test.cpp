// No request holds the event loop: what is long goes to workers, fairly shared, and ends with its budget.
#include "actors/api/fast/loop_turns.hpp"
#include "actors/serving/expiry_horizon.hpp"
#include "actors/serving/fair_queue.hpp"
#include "actors/serving/round_robin.hpp"
#include "actors/serving/work_pool.hpp"
#include "api_world.hpp"
#include "tests/unit/timing.hpp"
#include "util/limits.hpp"
#include "util/work_meter.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <doctest/doctest.h>

#include <numeric>

using namespace holdfast::api;
using namespace holdfast::api::test;
using namespace std::chrono_literals;

namespace {

/// May work with ordinary objects.
class some_user final : public identity {
public:
  [[nodiscard]] const std::string& name() const override { return name_; }
  [[nodiscard]] bool superuser() const override { return false; }
  [[nodiscard]] bool may(std::string_view scope, std::string_view, std::string_view) const override {
    return scope != "users" && scope != "roles" && scope != "system";
  }
  [[nodiscard]] bool may_in_part(std::string_view scope, std::string_view action,
                                 std::string_view key) const override {
    return may(scope, action, key);
  }
  [[nodiscard]] bool hidden(std::string_view, std::string_view) const override { return false; }
  [[nodiscard]] std::optional<error_body> overreach(const msg::object_view& before,
                                                    const msg::transaction& tx,
                                                    std::string_view target) const override {
    return refuse_overreach(before, *this, tx, target);
  }

private:
  std::string name_ = "some user";
};

struct costly_world : world {
  costly_world() { shared.work_budget = holdfast::serving::loop_budget(); }
  work_pool& pool = shared.workers;

  /// Sends a request, runs the loop until it is answered, and notes the CPU time of the longest turn.
  net::http_response timed(net::http_method method, std::string_view name, std::string_view target,
                           std::string_view body = {}) {
    longest = {};
    auto began = msg::thread_cpu_time();
    const auto note = [&] {
      longest = std::max(longest, msg::thread_cpu_time() - began);
      began = msg::thread_cpu_time();
    };
    const auto exchange = start(method, name, target, body);
    note();
    while (!exchange->answer) {
      loop.restart();
      REQUIRE(loop.run_one_for(holdfast::timing::deadline) == 1);
      note();
    }
    return *exchange->answer;
  }
  /// As an earlier version may have stored it: without a look at what it holds.
  void store(std::string key_prefix, std::string key, std::string json) {
    msg::transaction tx;
    tx.mutations.push_back({std::move(key_prefix), std::move(key), std::move(json)});
    storage.apply(tx);
  }
  std::chrono::nanoseconds longest{};
};

std::string repeated(std::string_view piece, std::size_t times, std::string_view between = ",") {
  std::string out;
  for (std::size_t n = 0; n < times; ++n)
    out += (n == 0 ? "" : std::string(between)) + std::string(piece);
  return out;
}

/// `piece` with each # replaced by the number.
std::string numbered(std::string_view piece, std::size_t from, std::size_t to) {
  std::string out;
  for (auto n = from; n < to; ++n) {
    out += out.empty() ? "" : ",";
    for (const char c : piece)
      out += c == '#' ? std::to_string(n) : std::string(1, c);
  }
  return out;
}

/// Doubles at each of `levels` references.
std::string doubling_schema(int levels) {
  std::string out = R"({"$ref":"#/definitions/d0","definitions":{)";
  for (int n = 0; n < levels; ++n) {
    const auto next = R"({"$ref":"#/definitions/d)" + std::to_string(n + 1) + "\"}";
    out += "\"d" + std::to_string(n) + R"(":{"allOf":[)" + next + "," + next + "]},";
  }
  return out + "\"d" + std::to_string(levels) + R"(":{}}})";
}

struct request {
  net::http_method method;
  std::string_view name;
  std::string target;
  std::string body;
};

request patch(std::string body) {
  return {net::http_method::patch, "PATCH", "profiles/big", "[" + std::move(body) + "]"};
}
request list(std::string query) {
  return {net::http_method::get, "GET", "profiles?" + std::move(query), {}};
}
request post(std::string target, std::string body) {
  return {net::http_method::post, "POST", std::move(target), std::move(body)};
}

/// Requests that cost as much as their kind can, growing with `n`.
std::vector<request> costly_requests(std::size_t n) {
  const auto size = 50 + n * 50;
  const auto id = std::to_string(n);
  const auto deep = std::string(60, '[') + std::string(60, ']');
  std::vector<request> out = {
      patch(numbered(R"({"op":"test","path":"/Meta/k19#","value":"v"})", 0, size)),
      patch(numbered(R"({"op":"add","path":"/Meta/new#","value":"v"})", 0, size)),
      patch(numbered(R"({"op":"move","from":"/Meta/k#","path":"/Meta/m#"})", 0, size)),
      patch(numbered(R"({"op":"copy","from":"/Meta","path":"/Params/c#"})", 0, size / 10)),
      patch(numbered(R"({"op":"add","path":"/Params/list/0","value":#})", 0, size)),
      patch(numbered(R"({"op":"add","path":"/Params/x#","value":)" + deep + "}", 0, size)),
      patch(repeated(R"({"op":"test","path":"","value":{}})", size)),
      {net::http_method::put, "PUT", "profiles/big",
       R"({"Name":"big","Params":{"a":[)" + numbered(R"({"a":#,"b":[#],"c":"#"})", 0, size * 20) + "]}}"},
      post("profiles", R"({"Name":"p)" + id + R"(","Profiles":[)" + numbered("\"q#\"", 0, size * 20) + "]}"),
      post("profiles",
           R"({"Name":"s)" + id + R"(","Description":")" + repeated("\u00e4", size * 200, "") + "\"}"),
      post("profiles", "{" + numbered(R"("k#":1)", 0, size * 20) + R"(,"Name":"u)" + id + "\"}"),
      post("events", R"({"Type":"a","Action":"b","Key":"c","Object":[)" + numbered("#", 0, size * 50) + "]}"),
      list("Description=Re(((a|a?){30}){" + std::to_string(1 + n) + "}b)"),
      list("Description=Re((a|b)*a(a|b){" + std::to_string(size / 2 + 1) + "}c)"),
      list("Description=Re(" + repeated("\\pL", std::min<std::size_t>(size / 10, 300), "") + ")"),
      list("Description=Re((x*)*y)&Description=Re(" + repeated(".*a?", 50, "|") + "b)&sort=Description"),
      list("sort=Description&reverse=true&slim=Params,Meta"),
      post("params", R"({"Name":"a)" + id + R"(","Schema":)" + doubling_schema(static_cast<int>(n)) + "}"),
      post("params", R"({"Name":"b)" + id + R"(","Schema":{"pattern":"((a|a?){30}){30}b","default":")" +
                         std::string(size, 'a') + "\"}}"),
      post("params", R"({"Name":"c)" + id + R"(","Schema":{"uniqueItems":true,"default":[)" +
                         numbered(R"({"a":#})", 0, size * 10) + "]}}"),
      post("params", R"({"Name":"d)" + id + R"(","Schema":{"patternProperties":{)" +
                         numbered(R"("(a|b)*#":{})", 0, size) + R"(},"default":{)" +
                         numbered(R"("aaaaaaaaaa#":1)", 0, size) + "}}}"),
      post("params", R"({"Name":"e)" + id + R"(","Schema":{"enum":[)" +
                         numbered(R"({"a":[#]})", 0, size * 10) + R"(],"default":{"a":[-1]}}})"),
      post("contents",
           R"({"meta":{"Name":"chain)" + id + R"("},"sections":{"profiles":{)" +
               numbered(R"("c#":{"Name":"c#","Profiles":["c#0"]})", n * 10'000, n * 10'000 + size) + "}}}"),
      post("contents", R"({"meta":{"Name":"wide)" + id + R"("},"sections":{"templates":{)" +
                           numbered(R"("t#":{"ID":"t#","Contents":"x"})", n * 10'000, n * 10'000 + size) +
                           "}}}")};
  out.push_back({net::http_method::get, "GET", "profiles/z0/params?aggregate=true&compose=true", {}});
  if (n == 0) // near the limit changes-a-write, and far above it
    for (const std::size_t objects : {6'000U, 15'000U})
      out.push_back(post("contents", R"({"meta":{"Name":"large"},"sections":{"profiles":{)" +
                                         numbered(R"("l#":{"Name":"l#","Profiles":["l#0"]})", 0, objects) +
                                         "}}}"));
  return out;
}

} // namespace

TEST_CASE("work goes by turns: whoever used least lately is next, and nobody has every thread") {
  fair_queue queue(2);
  const fair_queue::time now{};
  const auto a1 = *queue.enter("a");
  const auto a2 = *queue.enter("a");
  const auto b1 = *queue.enter("b");
  CHECK(queue.next(now) == a1);
  CHECK(queue.next(now) == b1); // a's second waits though it came first
  CHECK_FALSE(queue.next(now));
  queue.leave(b1, 100ms, now);
  CHECK_FALSE(queue.next(now)); // one thread is free, but a has one
  queue.leave(a1, 1s, now);
  const auto b2 = *queue.enter("b");
  CHECK(queue.next(now) == b2); // a used more
  CHECK(queue.next(now) == a2);
  queue.leave(b2, 0ms, now);
  queue.leave(a2, 0ms, now);
  const auto b3 = *queue.enter("b");
  const auto a3 = *queue.enter("a");
  CHECK(queue.next(now + 100s) == b3); // all is forgotten
  queue.leave(a3, 0ms, now);           // a client that left while it waited
  queue.leave(b3, 0ms, now);
  CHECK(queue.waiting() == 0);
  CHECK_FALSE(queue.next(now));
}

TEST_CASE("users take turns in a round robin, and each keeps its own order") {
  holdfast::serving::round_robin<char> queue;
  for (const char item : {'b', 'c', 'd'})
    queue.push_back("flooding", item);
  queue.push_back("quiet", '1');
  queue.push_front("flooding", 'a');
  std::string order;
  while (!queue.empty())
    order += queue.pop();
  CHECK(order == "a1bcd");
}

TEST_CASE("lifetimes that end during a stall expire a moment later, also if stalls repeat") {
  holdfast::serving::expiry_horizon horizon;
  const fair_queue::time start{};
  CHECK(horizon.advance(start + 500ms) == start + 500ms);
  CHECK(horizon.advance(start + 5s) == start + 500ms);
  CHECK(horizon.advance(start + 9s) == start + 5s);
  CHECK(horizon.advance(start + 9249ms) == start + 5s);
  CHECK(horizon.advance(start + 9250ms) == start + 9250ms);
}

TEST_CASE("limits waiting-work and waiting-work-in-all hold at their edge") {
  fair_queue queue(2);
  constexpr auto own = holdfast::msg::limit("waiting-work");
  constexpr auto all = holdfast::msg::limit("waiting-work-in-all");
  for (std::size_t n = 0; n < own; ++n)
    REQUIRE(queue.enter("a"));
  CHECK_FALSE(queue.enter("a"));
  for (std::size_t n = own; n < all; ++n)
    REQUIRE(queue.enter("user " + std::to_string(n)));
  CHECK_FALSE(queue.enter("b"));
}

TEST_CASE("long polls always get a place in the queue, and take none from other requests") {
  fair_queue queue(2);
  for (std::size_t n = 0; n <= holdfast::msg::limit("waiting-work-in-all"); ++n)
    REQUIRE(queue.enter("a", true));
  for (std::size_t n = 0; n < holdfast::msg::limit("waiting-work"); ++n)
    REQUIRE(queue.enter("a"));
  CHECK(queue.enter("a", true));
  CHECK(queue.next({}));
  CHECK_FALSE(queue.enter("a"));
}

TEST_CASE("a batch wakes the watchers of its keys once, and no others") {
  change_hub hub;
  std::map<std::string, int> woken;
  std::vector<change_hub::subscription> all;
  for (const char* start : {"", "app/", "app/", "app/a", "app/ab", "apq/"})
    all.push_back(hub.subscribe_below("_kv", start, [&woken, start] { ++woken[start]; }));
  std::vector<holdfast::msg::change> batch;
  for (const auto& [prefix, key] : {std::pair("_kv", "app/a"), std::pair("_kv", "app/b"), std::pair("_kv_size", "apq/a")})
    batch.push_back({{}, prefix, key, {}, {}, {}, {}});
  hub.publish(std::make_shared<const std::vector<holdfast::msg::change>>(batch));
  CHECK(woken == std::map<std::string, int>{{"", 1}, {"app/", 2}, {"app/a", 1}});
  hub.missed();
  CHECK(woken["apq/"] == 1);
  all.clear();
  CHECK(hub.size() == 0);
}

TEST_CASE("short work is done in place, long work on a worker, and both give the same answer") {
  costly_world w;
  CHECK(w.post("templates", R"({"ID":"small","Contents":"x"})").status == 201);
  CHECK(w.pool.pieces() == 0);
  const std::string large = R"({"ID":"large","Contents":")" + std::string(1 << 20, 'x') + "\"}";
  CHECK(w.timed(net::http_method::post, "POST", "templates", large).status == 201);
  CHECK(w.pool.pieces() > 0);
  CHECK(w.get("templates/large").body.size() > large.size());
}

TEST_CASE("after a costly request the next of its kind begin on a worker, until one is short") {
  costly_world w;
  w.store("templates", "large", R"({"ID":"large","Meta":{)" + numbered(R"("k#":"v")", 0, 100'000) + "}}");
  const auto pieces = [&](std::string_view target) {
    const auto before = w.pool.pieces();
    CHECK(w.timed(net::http_method::get, "GET", target).status == 200);
    return w.pool.pieces() - before;
  };
  CHECK(pieces("templates?Description=x") == 1);
  CHECK(w.shared.costly.size() == 1);
  CHECK(pieces("profiles?Description=x") == 0);
  msg::transaction tx;
  tx.mutations.push_back({"templates", "large", std::nullopt});
  w.storage.apply(tx);
  // "Short" is measured in CPU time, so with cold caches even an empty list may not be.
  const auto end = std::chrono::steady_clock::now() + holdfast::timing::deadline;
  do {
    REQUIRE(pieces("templates?Description=x") == 1);
    REQUIRE(std::chrono::steady_clock::now() < end);
  } while (w.shared.costly.size() != 0);
  CHECK(pieces("templates?Description=x") == 0);
}

TEST_CASE("what is costly is remembered for seconds, and never without bound") {
  costly_kinds known;
  const costly_kinds::time now{};
  const auto kind = costly_kinds::kind_of("low", "GET", "profiles/a/params");
  CHECK(kind == costly_kinds::kind_of("low", "GET", "profiles"));
  CHECK(kind != costly_kinds::kind_of("anna", "GET", "profiles"));
  CHECK(kind != costly_kinds::kind_of("low", "PUT", "profiles"));
  known.note_costly(kind, now);
  CHECK(known.expects(kind, now + 9s));
  CHECK_FALSE(known.expects(kind, now + 10s));
  for (int n = 0; n < 20'000; ++n)
    known.note_costly(std::to_string(n), now);
  CHECK(known.size() <= 4096);
}

TEST_CASE("what takes more than the limit worker-work in all is refused, and nothing is changed") {
  costly_world w;
  w.store("params", "p", R"({"Name":"p","Schema":)" + doubling_schema(27) + "}");
  w.post("profiles", R"({"Name":"bob"})");
  const auto refused = w.timed(net::http_method::post, "POST", "profiles/bob/params/p", "1");
  CHECK(refused.status == 422);
  CHECK(refused.body.find("Too expensive") != std::string::npos);
  CHECK(w.get("profiles/bob/params").body == "{}");
}

TEST_CASE("a client that left is noticed: its work ends long before its budget") {
  costly_world w;
  w.post("profiles", R"({"Name":"bob"})");
  w.store("params", "p", R"({"Name":"p","Schema":)" + doubling_schema(27) + "}");
  const auto exchange = w.start(net::http_method::post, "POST", "profiles/bob/params/p", "1");
  REQUIRE(exchange->when_gone);
  exchange->when_gone();
  const auto began = std::chrono::steady_clock::now();
  w.run();
  REQUIRE(exchange->answer);
  CHECK(exchange->answer->body.find("disconnected") != std::string::npos);
  holdfast::timing::figure("ending the work of a client that left", std::chrono::steady_clock::now() - began,
                           1s);
}

TEST_CASE("profiles that refer to each other in a long chain are merged without recursion, or refused") {
  costly_world w;
  constexpr auto most = holdfast::msg::limit("merged-profiles");
  msg::transaction tx;
  // All set the same param. Merging distinct ones is quadratic, and a slow host would reach the CPU budget first.
  for (std::size_t n = 0; n <= most; ++n)
    tx.mutations.push_back({"profiles", "z" + std::to_string(n),
                            numbered(R"({"Name":"z#","Params":{"p":#},"Profiles":["z)", n, n + 1) +
                                std::to_string(n + 1) + "\"]}"});
  tx.mutations.push_back(
      {"profiles", "z" + std::to_string(most + 1), R"({"Name":"end","Params":{"last":1}})"});
  w.storage.apply(tx);
  const auto merged = w.timed(net::http_method::get, "GET", "profiles/z1/params/last?aggregate=true");
  CHECK(merged.body == "1");
  const auto refused = w.timed(net::http_method::get, "GET", "profiles/z0/params?aggregate=true");
  CHECK(refused.status == 422);
  CHECK(refused.body.find("too many to merge") != std::string::npos);
}

// Unoptimized code is slower by a factor that differs from function to function.
#ifdef HOLDFAST_OPTIMIZED
constexpr auto longest_allowed = 20ms;
#else
constexpr auto longest_allowed = 200ms;
#endif

TEST_CASE("no request of a user with few rights holds the event loop") {
  costly_world w;
  w.timed(net::http_method::post, "POST", "profiles",
          R"({"Name":"big","Params":{"list":[]},"Meta":{)" + numbered(R"("k#":"v")", 0, 20'000) + "}}");
  w.timed(net::http_method::post, "POST", "profiles",
          R"({"Name":"long","Description":")" + std::string(4096, 'a') + "\"}");
  for (int n = 0; n < 2000; ++n)
    w.store("profiles", "z" + std::to_string(n),
            numbered(R"({"Name":"z#","Params":{"p#":[1,2,3]},"Profiles":["z)", n, n + 1) +
                std::to_string(n + 1) + "\"]}");
  w.auth.who = std::make_shared<some_user>();
  std::chrono::nanoseconds slowest{};
  std::string which;
  std::size_t sent = 0;
  const auto pieces_before = w.pool.pieces();
  const auto stride = holdfast::timing::sized<std::size_t>(9, 1);
  for (std::size_t n = 0; n < 10; n += stride)
    for (const auto& one : costly_requests(n)) {
      w.shared.costly = {}; // each as the first of its kind
      const auto answer = w.timed(one.method, one.name, one.target, one.body);
      ++sent;
      INFO(one.name << " " << one.target.substr(0, 100) << " " << one.body.substr(0, 100) << ": "
                    << answer.status << " " << answer.body.substr(0, 200));
      CHECK(answer.status != 500);
      if (w.longest > slowest) {
        slowest = w.longest;
        which = std::string(one.name) + " " + one.target.substr(0, 60) + " " + one.body.substr(0, 60);
      }
    }
  CHECK(sent >= holdfast::timing::sized<std::size_t>(40, 200));
  CHECK(w.pool.pieces() > pieces_before);
  holdfast::timing::figure("CPU time of the longest turn of the event loop", slowest, longest_allowed);
  MESSAGE("longest turn of " << sent << " requests: " << slowest / 1us << " us, by " << which);
}

TEST_CASE("limits patch-steps, pattern-filters, records and changes-a-write hold at their edge") {
  costly_world w;
  const auto send = [&w](net::http_method method, std::string_view name, std::string target,
                         const std::string& body) { return w.timed(method, name, target, body).status; };
  w.post("profiles", R"({"Name":"bob"})");
  const auto steps = [&](std::size_t count) {
    return send(net::http_method::patch, "PATCH", "profiles/bob",
                "[" + repeated(R"({"op":"test","path":"/Name","value":"bob"})", count) + "]");
  };
  CHECK(steps(msg::limit("patch-steps")) == 200);
  CHECK(steps(msg::limit("patch-steps") + 1) == 400);
  const auto filters = [&](std::size_t count) {
    return send(net::http_method::get, "GET", "profiles?" + repeated("Description=Re(x)", count, "&"), "");
  };
  CHECK(filters(msg::limit("pattern-filters")) == 200);
  CHECK(filters(msg::limit("pattern-filters") + 1) == 406);
  const auto claims = [&](std::size_t count) {
    return send(net::http_method::post, "POST", "roles",
                R"({"Name":"wide","Claims":[)" + repeated(R"({"scope":"jobs","action":"get"})", count) +
                    "]}");
  };
  CHECK(claims(msg::limit("records") + 1) == 400);
  CHECK(claims(msg::limit("records")) == 201);
  // The profile counts once, and so does each reference.
  const auto names = [&](std::size_t count) {
    return send(net::http_method::post, "POST", "profiles",
                R"({"Name":"wide","Profiles":[)" + numbered("\"q#\"", 0, count) + "]}");
  };
  constexpr auto fitting = msg::limit("changes-a-write") - 1;
  CHECK(names(fitting + 1) == 413);
  CHECK(names(fitting) == 201);
}

TEST_CASE("a quiet user's request passes a flood on the loop, and a user who is alone never waits") {
  boost::asio::io_context io;
  const boost::asio::any_io_executor loop = io.get_executor();
  loop_turns turns;
  std::string order;
  const auto request = [&](std::string user) -> boost::asio::awaitable<void> {
    if (!turns.try_begin(user, holdfast::runtime::clock::now(), loop))
      co_await turns.wait(user, loop);
    order += user;
  };
  for (const char user : std::string(10, 'f') + "q" + std::string(100, 'f') + "q")
    boost::asio::co_spawn(io, request(std::string(1, user)), boost::asio::detached);
  io.run();
  CHECK(order == std::string(10, 'f') + "qffffq" + std::string(96, 'f'));
}
