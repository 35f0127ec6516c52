// Short job logs share files. The oracle is the text that was appended to each log.
#include "tests/unit/api/api_world.hpp"

#include "rebar/jobs/job_log.hpp"
#include "rebar/jobs/job_rules.hpp"
#include "rebar/jobs/log_backlog.hpp"
#include "store/cluster_records.hpp"

#include <random>

using namespace holdfast::api;
using namespace holdfast::api::test;

namespace {

struct packing_world : world {
  std::map<std::string, std::string> logs;
  log_backlog backlog;
  msg::log_time now = shared.now();
  std::size_t created = 0;

  msg::view_ptr view() { return storage.store.view(); }
  void commit(const msg::transaction& tx) { REQUIRE(storage.apply(tx).status == msg::write_status::applied); }
  void set(std::string_view prefix, std::string_view key, const std::optional<std::string>& text) {
    msg::transaction tx;
    tx.mutations.push_back({std::string(prefix), std::string(key), text});
    commit(tx);
  }
  /// A member that is short of space refuses transactions that grow the store.
  void shrink(const msg::transaction& tx) {
    std::size_t before = 0;
    std::size_t after = 0;
    for (const auto& one : tx.mutations) {
      const auto old = view()->get(one.prefix, one.key);
      before += old ? one.key.size() + old->json.size() : 0;
      after += one.json ? one.key.size() + one.json->size() : 0;
    }
    CHECK(after <= before);
    commit(tx);
  }
  void append(const std::string& job, const std::string& text) {
    commit(plan_log_append(view(), job, "PUT", text, {"the first instance", now}).tx);
    logs[job] += text;
  }
  void add_jobs(std::size_t count, std::size_t bytes, const std::string& state = "finished") {
    for (; count > 0; --count) {
      const auto number = std::to_string(100'000'000'000 + ++created);
      const auto job = "00000000-0000-0000-0000-" + number;
      set("jobs", job, R"({"Machine":"m","State":")" + state + "\"}");
      append(job, (std::string(bytes, '.') + number).substr(number.size()));
    }
  }
  void purge(const std::string& job) {
    const std::vector<due_job> due{{job, view()->get("jobs", job)->rev}};
    shrink(plan_job_purge(view(), due).plan.tx);
    logs.erase(due.front().key);
  }
  bool move(log_batch batch) {
    for (const auto& one : batch.separate)
      shrink(plan_log_part(view(), one, shared.own_files.keep(one.text), now));
    const log_pack pack{unused_pack_id(*view()), shared.own_files.keep(lay_out_pack(batch.packed))};
    const std::span<const log_move> all(batch.packed);
    for (const auto half : {all.first(all.size() / 2), all.subspan(all.size() / 2)})
      shrink(plan_log_slices(view(), half, pack, now));
    return !all.empty() || !batch.separate.empty();
  }
  void move_all() {
    while (move(backlog.next(*view(), now))) {
    }
  }
  void repack(const pack_survey& survey) {
    for (const auto& group : survey.groups) {
      std::string text;
      for (const auto& pack : group)
        for (const auto& [job, slice] : pack.slices)
          text.append(shared.own_files.content.at(pack.file.id), slice.offset, slice.size);
      shrink(plan_repack(view(), group, {unused_pack_id(*view()), shared.own_files.keep(text)}));
    }
  }
  void check_logs() {
    std::size_t room = 0;
    for (const auto& [job, text] : logs) {
      const auto skipped = job_log_heading(job).size() + text.size() / 2;
      REQUIRE((get("jobs/" + job + "/log").body == job_log_heading(job) + text));
      REQUIRE((get("jobs/" + job + "/log?offset=" + std::to_string(skipped)).body ==
               text.substr(text.size() / 2)));
      const auto head = read_log_head(*view(), job);
      REQUIRE(head.moved + head.size == text.size());
      room += room_of(head);
    }
    CHECK(job_log_room(*view()) == room);
  }
  void check_empty() {
    for (const auto prefix : {job_logs_prefix, log_packs_prefix, log_slices_prefix})
      CHECK(view()->count(prefix) == 0);
    CHECK(job_log_room(*view()) == 0);
  }
};

} // namespace

TEST_CASE("logs stay whole under any order of appends, moves, purges and repacks") {
  packing_world w;
  std::mt19937 random(1);
  const auto any_job = [&] {
    return std::next(w.logs.begin(), static_cast<long>(random() % w.logs.size()))->first;
  };
  std::size_t repacks = 0;
  for (int round = 0; round < 30; ++round) {
    w.add_jobs(25, 1 + random() % 60'000, round % 2 == 0 ? "finished" : "running");
    const auto batch = w.backlog.next(*w.view(), w.now);
    const auto survey = survey_packs(*w.view());
    for (int n = 0; n < 20; ++n) {
      w.append(any_job(), std::string(random() % (n == 0 ? 200'000 : 5000), '-') + std::to_string(random()));
      w.purge(any_job());
    }
    w.move(batch);
    w.repack(survey);
    repacks += survey.groups.size();
    w.now.ms += idle_log_ms / 2;
    w.check_logs();
  }
  CHECK(repacks > 3);
  w.repack(survey_packs(*w.view()));
  CHECK(sparse_bytes(*w.view()) == 0);
  while (!w.logs.empty())
    w.purge(any_job());
  w.check_empty();
}

TEST_CASE("the logs of abandoned jobs move, however short they are") {
  packing_world w;
  w.add_jobs(pack_logs, 1, "running");
  w.move_all();
  CHECK(w.view()->count(log_packs_prefix) == 0);
  w.now.ms += idle_log_ms;
  w.move_all();
  CHECK(w.view()->count(job_logs_prefix) == 1);
  CHECK(job_log_room(*w.view()) == 0);
  w.check_logs();
}

TEST_CASE("many running jobs wait while their logs move, and then keep little in the store") {
  packing_world w;
  w.add_jobs(400, 50'000, "running");
  const auto job = w.logs.begin()->first;
  CHECK_FALSE(must_append_wait(*w.view(), job, 1, w.now));
  REQUIRE(w.move(w.backlog.next(*w.view(), w.now)));
  const auto waiting = w.start(net::http_method::put, "PUT", "jobs/" + job + "/log", "more");
  CHECK_FALSE(waiting->answer);
  w.move_all();
  CHECK(job_log_room(*w.view()) <= log_room_target);
  w.run();
  REQUIRE(waiting->answer);
  CHECK(waiting->answer->status == 204);
  w.logs[job] += "more";
  w.check_logs();
}

TEST_CASE("a pack does not conflict with appends to other logs") {
  packing_world w;
  w.add_jobs(350, 3000);
  auto batch = w.backlog.next(*w.view(), w.now);
  const auto tx = plan_log_slices(w.view(), batch.packed,
                                  {1, w.shared.own_files.keep(lay_out_pack(batch.packed))}, w.now);
  w.add_jobs(100, 10);
  w.shrink(tx);
  CHECK(w.view()->count(log_slices_prefix) == 350);
  w.check_logs();
}

TEST_CASE("a packed log recognizes an append that is repeated after a failover") {
  packing_world w;
  w.add_jobs(350, 3000);
  w.move_all();
  REQUIRE(job_log_room(*w.view()) == 0);
  const auto first = *w.logs.begin();
  const auto last = *w.logs.rbegin();
  w.commit(plan_log_append(w.view(), first.first, "PUT", first.second, {"another instance", w.now}).tx);
  w.append(last.first, last.second);
  w.check_logs();
}

TEST_CASE("a cluster packs logs only once its upgrade is finished") {
  packing_world w;
  w.add_jobs(350, 3000);
  msg::global_record cluster;
  cluster.consensus_enabled = true;
  for (cluster.format = 4; cluster.format <= 5; ++cluster.format) {
    w.set(msg::cluster_prefix, msg::global_key, to_json(cluster));
    w.move_all();
    CHECK(w.view()->count(log_packs_prefix) == cluster.format - 4);
  }
}

TEST_CASE("packs are freed after an earlier release has deleted their jobs") {
  packing_world w;
  w.add_jobs(350, 3000);
  w.move_all();
  CHECK(survey_packs(*w.view()).orphans.empty());
  for (const auto& [job, text] : w.logs)
    w.set("jobs", job, std::nullopt);
  w.shrink(plan_orphan_removal(w.view(), survey_packs(*w.view()).orphans));
  w.check_empty();
}
