#include "actors/rotation/root_rotation.hpp"

#include "actors/rotation/token_plan.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/tasks.hpp"
#include "crypto/api_token.hpp"
#include "crypto/random.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <fmt/chrono.h>
#include <algorithm>
#include <cstdlib>
#include <map>
#include <utility>

namespace holdfast::rotation {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr auto status_limit = 2s;
constexpr auto lease_wait = 2s;
constexpr auto write_limit = 30s;
constexpr auto answer_limit = 15s; ///< how long an operator waits for a rotation
constexpr auto look_pause = 100ms; ///< between looks while somebody waits
constexpr std::size_t secret_size = 32;
constexpr auto clock_tolerance = std::chrono::milliseconds(1h);

} // namespace

root_rotation::root_rotation(rotation_config config)
    : config_(std::move(config)), news_([to = config_.watchers](msg::notice told) {
        caf::anon_send(to, msg::notice_atom::value, std::make_shared<const msg::notice>(std::move(told)));
      }) {}

void root_rotation::close() {
  closed_ = true;
  looks_.wake();
}

void root_rotation::poke() {
  if (closed_)
    return;
  again_ = true;
  if (std::exchange(following_, true))
    return;
  auto work = [self = shared_from_this()]() -> awaitable<void> { co_await self->follow(); };
  runtime::spawn(config_.executor, "check for a due rotation", std::move(work));
}

awaitable<void> root_rotation::follow() {
  while (std::exchange(again_, false) && !closed_) {
    try {
      co_await look();
    } catch (const std::exception& failure) {
      runtime::rethrow_cancellation(failure);
      msg::log_line("trust_rotation").with("reason", failure.what()).error();
    }
    looks_.set(0);
  }
  following_ = false;
}

awaitable<void> root_rotation::look() {
  const bool readable = co_await read_facts();
  if (!active_ && !leads_)
    asked_.reset(); // whoever asked is answered, and asks the next active node
  if (!readable || !active_)
    co_return;
  co_await renew_token();
  // The clock may jump while it is compared with the peers' clocks. The earlier reading cannot make a step due early.
  const auto before_comparison = std::chrono::system_clock::now();
  co_await mark_present();
  const auto now = std::min(before_comparison, std::chrono::system_clock::now());
  const auto step = next_step(picture_, config_.options, now, asked_.has_value());
  const auto trouble = step && depends_on_clock(*step) ? clock_trouble() : std::string();
  const auto looked = runtime::clock::now();
  const auto own_id = name_of(self_);
  news_.clock_in_the_way(own_id, trouble, looked);
  news_.look_at_clocks(own_id, clocks_, looked);
  news_.look_at_age(picture_.roots, config_.options.root_rotation, now, looked);
  if (!step || !trouble.empty() || closed_)
    co_return;
  again_ = co_await write_step(*step) || again_;
}

awaitable<bool> root_rotation::read_facts() {
  const auto status = co_await config_.ask->ask(config_.consensus, status_limit, msg::status_atom::value);
  self_ = status ? status.value->node_id : std::string();
  active_ = status && status.value->holds_activation();
  leads_ = status && status.value->leads();
  const auto read =
      co_await config_.ask->ask(config_.replay, status_limit, msg::read_atom::value, msg::consistency::local);
  if (!read || !read.value->view)
    co_return false;
  const auto& view = *read.value->view;
  const auto cluster = view.last_change(msg::cluster_prefix);
  const auto secrets = view.last_change(msg::cluster_secrets_prefix);
  const bool locked = facts_.roots.empty(); // perhaps: when they are opened, nothing changes in the store
  if (cluster == seen_ && secrets == secrets_seen_ && !locked)
    co_return true;
  auto facts = msg::read_cluster_facts(view);
  picture_ = read_picture(facts);
  add_standbys(view, picture_);
  facts_ = std::move(facts);
  const auto revision_of = [&view](std::string_view key) {
    const auto object = view.get(msg::cluster_secrets_prefix, key);
    return object ? object->rev : msg::revision{};
  };
  roots_rev_ = revision_of(msg::roots_key);
  token_rev_ = revision_of(msg::token_key);
  api_ca_rev_ = revision_of(msg::api_ca_key);
  api_ca_ = msg::read_api_ca(view).value_or(msg::api_ca_record{});
  const auto global = view.get(msg::cluster_prefix, msg::global_key);
  global_rev_ = global ? global->rev : msg::revision{};
  secrets_ = msg::read_system_secrets(view);
  seen_ = cluster;
  secrets_seen_ = secrets;
  token_due_ = {};
  co_return true;
}

awaitable<void> root_rotation::mark_present() {
  const auto rows = co_await config_.ask->ask(config_.links, status_limit, msg::status_atom::value);
  std::map<std::string, bool> up;
  clocks_.clear();
  if (rows) {
    for (const auto& row : *rows.value) {
      up[row.peer] = row.up;
      if (row.up && row.clock_ahead_ms)
        clocks_[name_of(row.peer)] = std::chrono::milliseconds(*row.clock_ahead_ms);
    }
  }
  for (auto& member : picture_.members) {
    const auto record = facts_.members.find(member.consensus_id);
    if (record == facts_.members.end())
      continue; // a standby has no link
    const auto link = up.find(record->second.raft_id);
    member.present = record->second.raft_id == self_ || (link != up.end() && link->second);
  }
}

/// Empty, or what became of it, for whoever asked.
awaitable<std::string> root_rotation::write(msg::transaction tx) {
  tx.time = {msg::wall_ms()};
  const msg::transaction_ptr sent = std::make_shared<const msg::transaction>(std::move(tx));
  const auto written = co_await config_.ask->ask(config_.replay, write_limit, msg::write_atom::value, sent);
  if (!written)
    co_return "the store does not respond: " + written.error;
  switch (written.value->status) {
  case msg::write_status::applied:
    co_return std::string();
  case msg::write_status::conflict:
    co_return "the cluster's secrets were changed concurrently: try again";
  case msg::write_status::unknown:
    co_return "it is not known whether this was written: check ha roots, then try again";
  default:
    co_return "not written: " + written.value->reason;
  }
}

msg::precondition root_rotation::unchanged(std::string_view key, msg::revision rev) {
  const auto expected = rev == msg::revision{} ? msg::expectation::absent : msg::expectation::revision;
  return {std::string(msg::cluster_secrets_prefix), std::string(key), expected, rev};
}

/// True when it was written. Whatever else became of it, the next look finds the list as it is then.
awaitable<bool> root_rotation::write_step(const planned_step& step) {
  const auto before = picture_.roots; // a status call may read the new ones meanwhile
  const auto next = apply_step(facts_, step, config_.options, std::chrono::system_clock::now());
  msg::transaction tx;
  tx.principal = asked_.value_or("system");
  tx.preconditions.push_back(unchanged(msg::roots_key, roots_rev_));
  tx.mutations.push_back(
      {std::string(msg::cluster_secrets_prefix), std::string(msg::roots_key), to_json(next)});
  const auto trouble = co_await write(std::move(tx));
  if (!trouble.empty())
    co_return false;
  asked_.reset();
  news_.stepped(step, before, std::chrono::system_clock::now());
  co_return true;
}

awaitable<void> root_rotation::renew_token() {
  const auto now = std::chrono::system_clock::now();
  if (now >= token_checked_ && now < token_due_)
    co_return;
  const auto next = next_token(facts_.token, secrets_, config_.options.token_rotation, now);
  token_checked_ = now;
  token_due_ = next ? now : token_due_at(facts_.token.current, secrets_, config_.options.token_rotation, now);
  if (!next || facts_.roots.empty()) // a node that stands alone has none
    co_return;
  // What is written before a newer root signs is sealed with a key that a removed member has (secret_seal.hpp).
  if (picture_.roots.front().number < picture_.cut_below)
    co_return;
  msg::transaction tx;
  tx.principal = "system";
  tx.preconditions.push_back(unchanged(msg::token_key, token_rev_));
  tx.mutations.push_back(
      {std::string(msg::cluster_secrets_prefix), std::string(msg::token_key), to_json(*next)});
  const auto trouble = co_await write(std::move(tx));
  if (trouble.empty())
    msg::log_line("cluster_token_changed").journal("the cluster has a new token").info();
}

/// Whoever holds a root from before is no longer believed for it alone, and the roots go at once.
void root_rotation::distrust(msg::transaction& tx) const {
  msg::trust_record record;
  for (const auto& root : picture_.roots)
    record.cut_below = std::max(record.cut_below, root.number + 1);
  record.drop = true;
  record.why = "an operator distrusts all earlier roots";
  record.by = tx.principal;
  record.time_ms = static_cast<std::uint64_t>(msg::wall_ms());
  tx.preconditions.push_back(unchanged(msg::roots_key, roots_rev_));
  tx.mutations.push_back({std::string(msg::cluster_prefix), std::string(msg::trust_key), to_json(record)});
}

/// New secrets behind all API tokens: every login and every machine's token ends.
void root_rotation::end_tokens(msg::transaction& tx) const {
  const msg::system_secrets fresh{net::random_text(secret_size), net::random_text(secret_size)};
  const std::string prefix(msg::cluster_secrets_prefix);
  tx.mutations.push_back({prefix, std::string(msg::base_token_secret), msg::secret_json(fresh.base_token)});
  tx.mutations.push_back(
      {prefix, std::string(msg::system_grantor_secret), msg::secret_json(fresh.system_grantor)});
  const auto token = fresh_token(fresh, config_.options.token_rotation, std::chrono::system_clock::now());
  tx.mutations.push_back({prefix, std::string(msg::token_key), to_json(token)});
  if (facts_.global &&
      !facts_.certificate.cert.empty()) { // whoever has its key reads what people send to the cluster
    auto global = *facts_.global;
    global.api_fingerprint.clear(); // the active makes another one
    tx.preconditions.push_back({std::string(msg::cluster_prefix), std::string(msg::global_key),
                                msg::expectation::revision, global_rev_});
    tx.mutations.push_back({std::string(msg::cluster_prefix), std::string(msg::global_key), to_json(global)});
    tx.mutations.push_back({prefix, std::string(msg::certificate_key), std::nullopt});
  }
  if (api_ca_.wanted) {
    auto next = api_ca_;
    next.revoke();
    tx.preconditions.push_back(unchanged(msg::api_ca_key, api_ca_rev_));
    tx.mutations.push_back({prefix, std::string(msg::api_ca_key), json::encode(next)});
  }
}

awaitable<std::string> root_rotation::revoke(msg::rotation_order order) {
  msg::transaction tx;
  tx.principal = order.principal;
  if (order.tokens)
    end_tokens(tx);
  if (order.distrust)
    distrust(tx);
  const bool installed = order.tokens && facts_.certificate.given;
  auto trouble = co_await write(std::move(tx));
  if (trouble.empty() && installed)
    msg::log_line("installed_certificate_revoked")
        .with("principal", order.principal)
        .journal("The installed cluster certificate is no longer used, because its key may have leaked. Install one "
                 "with a new key: holdfast system certs set")
        .warn();
  co_return trouble;
}

awaitable<msg::trust_status> root_rotation::status() {
  msg::trust_status out;
  try {
    if (co_await read_facts()) {
      co_await mark_present();
      out = describe(facts_, picture_);
      out.rotations = news_.rotations();
      const auto seconds = msg::wall_ms() / 1000;
      if (const auto token = net::open_token(secrets_, facts_.token.current, seconds))
        out.token_ends_s = token->expires_s;
    } else {
      out.trouble = "this node is not serving";
    }
  } catch (const std::exception& failure) {
    runtime::rethrow_cancellation(failure);
    out.trouble = failure.what();
  }
  co_return out;
}

awaitable<msg::trust_status> root_rotation::rotate(msg::rotation_order order) {
  auto out = co_await status();
  const auto renewal_deadline = runtime::clock::now() + lease_wait;
  while (leads_ && !active_ && !closed_ && runtime::clock::now() < renewal_deadline) {
    co_await runtime::sleep_for(look_pause);
    out = co_await status();
  }
  if (!active_ || out.roots.empty()) {
    out.trouble = out.roots.empty() ? "this cluster has no roots: enroll this node first"
                                    : "this node is not active: send the request to the active node";
    co_return out;
  }
  if (order.tokens || order.distrust) {
    out.trouble = co_await revoke(order);
    if (!out.trouble.empty())
      co_return out;
  }
  const auto newest = std::ranges::max(out.roots, {}, &msg::root_row::number).number;
  const bool under_way = newest != out.roots.front().number && !order.distrust;
  const auto target = under_way ? newest : newest + 1;
  if (!order.distrust && !under_way)
    asked_ = order.principal;
  const auto deadline = runtime::clock::now() + answer_limit;
  while (!out.done && !closed_ && runtime::clock::now() < deadline) {
    const auto seen = looks_.version();
    poke();
    co_await looks_.changed(seen, deadline);
    out = co_await status();
    const bool signs = !out.roots.empty() && out.roots.front().number >= target;
    out.done = signs && (!order.distrust || out.roots.back().number >= target);
    if (!out.done) {
      runtime::timer pause(config_.executor, look_pause);
      co_await pause.async_wait(boost::asio::use_awaitable);
    }
  }
  co_return out;
}

std::string root_rotation::name_of(const std::string& raft_id) const {
  const auto* record = facts_.by_raft_id(raft_id);
  return record != nullptr ? record->consensus_id : raft_id;
}

std::string root_rotation::clock_trouble() const {
  const auto [low, high] = find_middle(clocks_);
  const auto off = -low > high ? low : high; // of two clocks nobody can say which one is right
  if (std::chrono::abs(off) <= clock_tolerance)
    return {};
  const auto minutes = std::chrono::duration_cast<std::chrono::minutes>(std::chrono::abs(off)).count();
  return "the clock of this node is " + std::to_string(minutes) + " minutes " +
         (off > 0ms ? "behind" : "ahead of") +
         " those of the other members: synchronize it (NTP); until then no root is replaced";
}

void root_rotation::describe_state(runtime::actor_state& out) const {
  out.add("role", "{}", active_ ? "decides the rotations" : "idle: the active member decides");
  if (!active_ || picture_.roots.empty())
    return;
  const auto utc = [](wall_time time) {
    return fmt::format("{:%F %T} UTC", fmt::gmtime(std::chrono::system_clock::to_time_t(time)));
  };
  const auto& signs = picture_.roots.front();
  const auto newest = std::ranges::max(picture_.roots, {}, &root_dates::number);
  out.add("next rotation", "{}", utc(newest.made + config_.options.root_rotation));
  for (const auto& root : picture_.roots)
    out.add(fmt::format("CA {}", root.number), "{}, expires {}", &root == &signs ? "signs" : "trusted", utc(root.ends));
  if (newest.number != signs.number)
    for (const auto& member : members_behind(picture_))
      out.waits_for({"trust in the new CA", "cluster", member});
}

} // namespace holdfast::rotation
