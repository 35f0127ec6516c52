// Logs of jobs that leave the store: when, what stays, and that nothing of them is lost, doubled or left behind.
// Requirements: PRE-06.
#include "tests/unit/api/api_world.hpp"

#include "actors/api/rebar/jobs/log_reader.hpp"
#include "log_fakes.hpp"
#include "rebar/jobs/job_log.hpp"
#include "rebar/jobs/log_backlog.hpp"
#include "rebar/jobs/log_head.hpp"
#include "rebar/jobs/log_parts.hpp"
#include "store/cluster_records.hpp"

using namespace holdfast::api;
using namespace holdfast::api::test;

namespace {

struct log_world : world {
  std::string job;
  std::string sent;
  kept_files& files = shared.own_files;

  log_world() {
    const std::string machine = "11111111-2222-3333-4444-555555555555";
    REQUIRE(post("tasks", R"({"Name":"one"})").status == 201);
    REQUIRE(post("machines", R"({"Uuid":")" + machine + R"(","Name":"m1","Tasks":["one"]})").status == 201);
    const auto made = post("jobs", R"({"Machine":")" + machine + "\"}");
    REQUIRE(made.status == 201);
    const auto doc = parsed(made.body);
    job = json::text_at(doc, "Uuid");
  }
  unsigned append(const std::string& bytes) {
    const auto status = call(net::http_method::put, "PUT", "jobs/" + job + "/log", bytes,
                             {{"content-type", "application/octet-stream"}})
                            .status;
    if (status == 204)
      sent += bytes;
    return status;
  }
  void end_job() {
    REQUIRE(patch("jobs/" + job, R"([{"op":"replace","path":"/State","value":"finished"}])").status == 200);
  }
  [[nodiscard]] msg::view_ptr view() { return storage.store.view(); }
  std::optional<log_move> next_move() {
    const auto batch = log_backlog().next(*view(), shared.now());
    return batch.separate.empty() ? std::nullopt : std::optional(batch.separate.front());
  }
  /// What the active does for one log.
  bool move() {
    const auto due = next_move();
    return due && name(*due);
  }
  bool name(const log_move& due) {
    const auto tx = plan_log_part(view(), due, files.keep(due.text), shared.now());
    return !tx.mutations.empty() && storage.apply(tx).status == msg::write_status::applied;
  }
  /// The whole log, as a client gets it.
  std::string text() {
    log_reader reader(files, job, "#", log_extents(*view(), job), job_log_pieces(*view(), job));
    std::string out;
    const auto read = [&]() -> asio::awaitable<void> {
      for (auto piece = co_await reader.next(); !piece.empty(); piece = co_await reader.next())
        out += piece;
    };
    const auto size = reader.size();
    asio::co_spawn(loop, read, asio::detached);
    loop.restart();
    loop.poll();
    CHECK(out.size() == size);
    return out.substr(1);
  }
};

std::string lines_of(std::size_t size, char what) {
  return std::string(size - 1, what) + '\n';
}

} // namespace

TEST_CASE(
    "the log of a running job leaves the store once it has 1 MiB, and what comes later is appended to it") {
  log_world w;
  REQUIRE(w.append(lines_of(long_log - 10, 'a')) == 204);
  CHECK_FALSE(w.move());
  REQUIRE(w.append(lines_of(10, 'b')) == 204);
  const auto room = job_log_room(*w.view());
  CHECK(w.move());
  CHECK(job_log_room(*w.view()) < room / 10);
  CHECK_FALSE(w.move());
  REQUIRE(w.append("after\n") == 204);
  REQUIRE(w.append(lines_of(long_log, 'c')) == 204);
  CHECK(w.move());
  REQUIRE(w.append("the end\n") == 204);
  CHECK(log_parts(*w.view(), w.job).size() == 2);
  CHECK(w.text() == w.sent);
}

TEST_CASE(
    "until an upgrade is finished, the log of an ended job gets a file, unless that costs more than it frees") {
  log_world w;
  msg::global_record cluster;
  cluster.consensus_enabled = true;
  cluster.format = 4;
  msg::transaction tx;
  tx.mutations.push_back({std::string(msg::cluster_prefix), std::string(msg::global_key), to_json(cluster)});
  w.storage.apply(tx);
  REQUIRE(w.append(lines_of(short_log - 1, 'a')) == 204);
  w.end_job();
  CHECK_FALSE(w.move());
  REQUIRE(w.append("late\n") == 204);
  CHECK(w.move());
  CHECK(job_log_room(*w.view()) == 0);
  CHECK(w.text() == w.sent);
}

TEST_CASE("a log written by release 0.1.0 stays in the store until the upgrade is finished") {
  log_world w;
  const auto store = [&w](std::string_view prefix, const std::string& key, const std::string& text) {
    msg::transaction tx;
    tx.mutations.push_back({std::string(prefix), key, text});
    REQUIRE(w.storage.apply(tx).status == msg::write_status::applied);
  };
  REQUIRE(w.append(lines_of(long_log, 'a')) == 204);
  w.end_job();
  auto head = read_log_head(*w.view(), w.job);
  head.movable = false;
  store(job_logs_prefix, w.job, to_json(head));
  CHECK_FALSE(w.move());
  store(msg::cluster_prefix, std::string(msg::global_key), R"({"Format":2})");
  CHECK(w.move());
  CHECK(w.text() == w.sent);
}

TEST_CASE("lines that come while a log is moved stay, and a log whose moved part changed stays as it is") {
  log_world w;
  REQUIRE(w.append(lines_of(long_log, 'a')) == 204);
  REQUIRE(w.append("short") == 204);
  const auto due = w.next_move();
  REQUIRE(due);
  REQUIRE(w.append(" line\n") == 204);
  REQUIRE(w.append(lines_of(100'000, 'b')) == 204);
  CHECK(w.name(*due));
  CHECK(w.text() == w.sent);
  CHECK_FALSE(w.name(*due)); // once
  CHECK(w.text() == w.sent);

  log_world ended;
  REQUIRE(ended.append(lines_of(short_log + 10 + job_log_chunk, 'a')) == 204);
  REQUIRE(ended.append("x") == 204);
  ended.end_job();
  const auto last = ended.next_move();
  REQUIRE(last);
  REQUIRE(ended.append("late\n") == 204);
  CHECK(ended.text() == ended.sent);
  ended.name(*last);
  CHECK(ended.text() == ended.sent);
}

TEST_CASE(
    "what a client sends again after the active died is appended once, though its log was moved meanwhile") {
  log_world w;
  const auto line = lines_of(long_log, 'a');
  w.shared.instance = "first";
  REQUIRE(w.append(line) == 204);
  REQUIRE(w.move());
  w.shared.instance = "second";
  REQUIRE(w.append(line) == 204);
  CHECK(w.text() == line);
}

TEST_CASE("a log ends at 1 GiB, and a deleted job leaves nothing of its log behind") {
  log_world w;
  REQUIRE(w.append(lines_of(long_log, 'a')) == 204);
  REQUIRE(w.move());
  REQUIRE(w.append("rest\n") == 204);
  msg::transaction grown;
  grown.mutations = {{std::string(job_logs_prefix), w.job,
                      R"({"Size":0,"Chunks":0,"First":16,"Moved":)" + std::to_string(longest_log - 5) + "}"}};
  const std::string before(w.view()->get(job_logs_prefix, w.job)->json);
  w.storage.apply(grown);
  CHECK(w.append("123456") == 413);
  grown.mutations[0].json = before;
  w.storage.apply(grown);
  w.end_job();
  CHECK(w.del("jobs/" + w.job).status == 200);
  CHECK(w.view()->count(job_logs_prefix) == 0);
}

TEST_CASE("a log with a part that cannot be read is refused before anything of it is sent") {
  log_world w;
  REQUIRE(w.append(lines_of(long_log, 'a')) == 204);
  REQUIRE(w.move());
  w.files.content.clear();
  CHECK(w.get("jobs/" + w.job + "/log").status == 503);
}
