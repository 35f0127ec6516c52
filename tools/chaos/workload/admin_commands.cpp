#include "tools/chaos/workload/admin_commands.hpp"

#include "tools/chaos/cluster/json_edit.hpp"

#include <algorithm>
#include <array>

namespace holdfast::chaos {

using namespace std::chrono_literals;

namespace {

constexpr milliseconds command_limit = 90s;
constexpr auto drain_time = 5s;

/// A field of the row of one member; empty if it has none.
std::string field_of(const std::string& rows, const std::string& id, const std::string& name) {
  const auto ids = column(rows, "ConsensusID");
  const auto values = column(rows, name);
  const auto at = static_cast<std::size_t>(std::ranges::find(ids, id) - ids.begin());
  return at < values.size() ? values[at] : "";
}

} // namespace

bool is_listed(const std::string& peers, const std::string& id) {
  return !field_of(peers, id, "ConsensusID").empty();
}

bool is_listed_at(const std::string& peers, const std::string& id, const std::string& address) {
  return field_of(peers, id, "ConsensusAddr").starts_with(address + ":");
}

bool command_outcome::succeeded() const {
  return response.ok() && member_of(response.body, "Stage").value_or("member") == "member";
}

asio::awaitable<command_outcome> admin_commands_client::run(admin_command command, member& subject) {
  switch (command) {
  case admin_command::join:
  case admin_command::replace:
    return join(subject, command == admin_command::replace);
  case admin_command::leave:
  case admin_command::remove:
    return remove(subject, command == admin_command::leave);
  case admin_command::transfer:
    return transfer(subject);
  case admin_command::drain:
    return drain(subject);
  case admin_command::priority:
    return set_priority(subject);
  case admin_command::rotate:
    return rotate(subject);
  case admin_command::renumber:
    return renumber(subject);
  case admin_command::promote:
  case admin_command::yield:
    return change_role(subject, command == admin_command::promote);
  case admin_command::kill_actor:
    break;
  }
  return kill_actor(subject);
}

asio::awaitable<std::optional<std::string>> admin_commands_client::read_fresh(std::string path) {
  auto* active = co_await cluster_.find_active(0ms);
  if (active == nullptr)
    co_return std::nullopt;
  const auto starts = active->starts;
  const auto barrier = co_await cluster_.ask(*active, "GET", "/api/v3/profiles/global");
  if (!barrier.ok() || !barrier.answered_by.empty())
    co_return std::nullopt;
  const auto got = co_await cluster_.ask(*active, "GET", "/api/v3/system/" + path);
  if (!got.ok() || active->starts != starts)
    co_return std::nullopt;
  co_return got.body;
}

asio::awaitable<std::optional<std::string>> admin_commands_client::read_peers() {
  return read_fresh("consensus/peers");
}

asio::awaitable<bool> admin_commands_client::all_vote(std::string peers) {
  const auto health = co_await read_fresh("consensus/health");
  co_return health&& member_of(*health, "Voters") == std::to_string(column(peers, "ConsensusID").size());
}

asio::awaitable<bool> admin_commands_client::has_joined(member& subject) {
  const auto health = co_await cluster_.ask(subject, "GET", "/api/v3/system/consensus/health");
  const auto voters = std::stoul("0" + member_of(health.body, "Voters").value_or(""));
  const bool joined = voters > 1 && member_of(health.body, "Joining") == "false";
  if (joined)
    subject.id = member_of(health.body, "ConsensusID").value_or("");
  co_return joined;
}

asio::awaitable<api_answer> admin_commands_client::post(member& at, std::string path, std::string body) {
  return cluster_.ask(at, "POST", "/api/v3/system/" + std::move(path), std::move(body), command_limit);
}

member& admin_commands_client::any_member() {
  const auto all = cluster_.enrolled();
  return *all[dice_() % all.size()];
}

asio::awaitable<command_outcome> admin_commands_client::join(member& subject, bool replaces) {
  command_outcome out;
  std::map<std::string, std::string> wish{{"Confirmed", "true"}, {"SkipChecks", R"(["clock"])"}};
  if (cluster_.config().spec.disk == disk_kind::small) // the check asks for a reserve of 256 MiB
    wish["SkipChecks"] = R"(["clock","disk"])";
  if (subject.observer)
    wish["Observer"] = "true";
  if (replaces) {
    const auto peers = co_await read_peers();
    if (!peers) {
      out.response.trouble = "no member is active";
      co_return out;
    }
    if (is_listed(*peers, subject.id))
      wish["Replace"] = json_string(subject.id);
  }
  out.response = co_await post(any_member(), "consensus/joinTokens");
  if (!out.response.ok())
    co_return out;
  wish["Token"] = json_string(column(member_of(out.response.body, "Tokens").value_or("[]"), "Token").at(0));
  const auto own = co_await cluster_.ask(subject, "GET", "/api/v3/system/consensus/id");
  if (!own.ok())
    co_return command_outcome{own};
  out.response = co_await post(subject, "consensus/enroll/join", with_members("{}", wish));
  if (!out.succeeded())
    co_return out;
  subject.id = text_of(own.body);
  const auto peers = co_await read_peers();
  if (peers && !is_listed(*peers, subject.id))
    out.contradiction = "it is no member";
  co_return out;
}

asio::awaitable<command_outcome> admin_commands_client::remove(member& subject, bool leaves) {
  command_outcome out;
  if (leaves)
    out.response = co_await post(subject, "consensus/leave");
  else
    out.response = co_await cluster_.ask(any_member(), "DELETE",
                                         "/api/v3/system/consensus/node/" + subject.id, "", command_limit);
  if (!out.response.ok())
    co_return out;
  const auto peers = co_await read_peers();
  if (peers && is_listed(*peers, subject.id))
    out.contradiction = "it is still a member";
  co_return out;
}

asio::awaitable<command_outcome> admin_commands_client::transfer(member& subject) {
  const auto id = subject.id;
  command_outcome out;
  out.response = co_await post(any_member(), "consensus/transfer/" + id);
  if (out.response.ok() && text_of(out.response.body) != id)
    out.contradiction = "the role went to " + out.response.body;
  co_return out;
}

/// Across a restart a drain goes by the wall clock, so only a restart together with a clock jump may end it early.
asio::awaitable<command_outcome> admin_commands_client::drain(member& subject) {
  const auto starts = subject.starts;
  const auto clock_jumps = subject.clock_jumps;
  const auto id = subject.id;
  const auto ends = now_ns() + drain_time / 1ns;
  command_outcome out;
  out.response = co_await post(subject, "drain", R"({"Seconds":)" + std::to_string(drain_time.count()) + "}");
  if (!out.response.ok())
    co_return out;
  auto* active = co_await cluster_.find_active(0ms);
  if (active == nullptr || active == &subject) // it may stay active while no other member can be
    co_return out;
  const auto moved = co_await post(*active, "consensus/transfer/" + id);
  const bool may_end_early = subject.starts != starts && subject.clock_jumps != clock_jumps;
  if (moved.ok() && moved.answered_by.empty() && !may_end_early && now_ns() < ends)
    out.contradiction = "the next switchover gave it the role";
  co_return out;
}

asio::awaitable<command_outcome> admin_commands_client::set_priority(member& subject) {
  const auto priority = std::to_string(1 + dice_() % 200);
  command_outcome out;
  out.response =
      co_await post(any_member(), "consensus/priorities",
                    R"({"Member":)" + json_string(subject.id) + R"(,"Priority":)" + priority + "}");
  if (!out.response.ok())
    co_return out;
  const auto list = co_await read_fresh("consensus/priorities");
  const auto shown =
      list ? field_of(member_of(*list, "Members").value_or("[]"), subject.id, "Priority") : priority;
  if (shown != priority)
    out.contradiction = "its priority is '" + shown + "' instead of " + priority;
  co_return out;
}

asio::awaitable<command_outcome> admin_commands_client::rotate(member& subject) {
  const auto before = co_await read_fresh("consensus/roots");
  command_outcome out;
  const std::string order = dice_() % 2 == 0 ? "{}" : R"({"Now":true})";
  out.response = co_await post(subject, "consensus/rotate", order);
  if (!out.response.ok() || !before)
    co_return out;
  const auto after = co_await read_fresh("consensus/roots");
  if (after == before)
    out.contradiction = "the roots are the same";
  co_return out;
}

asio::awaitable<command_outcome> admin_commands_client::renumber(member& subject) {
  const auto wanted = subject.other_address;
  command_outcome out;
  out.response = co_await post(subject, "consensus/renumber",
                               R"({"Rules":[)" + json_string(subject.address + "=" + wanted) + "]}");
  if (!out.succeeded())
    co_return out;
  const auto peers = co_await read_peers();
  if (peers && is_listed(*peers, subject.id) && !is_listed_at(*peers, subject.id, wanted))
    out.contradiction = "its address is " + field_of(*peers, subject.id, "ConsensusAddr");
  co_return out;
}

asio::awaitable<command_outcome> admin_commands_client::change_role(member& subject, bool promotes) {
  command_outcome out;
  const std::string path = promotes ? "active" : "passive";
  out.response = co_await post(subject, path);
  if (!out.response.ok()) {
    out.unfenced = promotes && classify_write(out.response.seen) != op_outcome::refused;
    co_return out;
  }
  out.unfenced = promotes && member_of(out.response.body, "Warnings").value_or("[]") != "[]";
  const auto shown = co_await cluster_.ask(subject, "GET", "/api/v3/system/standby");
  const auto role = member_of(shown.body, "Role").value_or("");
  if (shown.ok() && (role == "active") != promotes)
    out.contradiction = "its role is " + role;
  co_return out;
}

asio::awaitable<command_outcome> admin_commands_client::kill_actor(member& subject) {
  constexpr std::array actors{"log_writer", "replay",  "consensus", "links", "transfer", "standby",
                              "cluster",    "cluster", "rotation",  "api",   "health"};
  const auto* actor =
      cluster_.serves_etcd() && dice_() % 2 == 0 ? "etcd" : actors.at(dice_() % actors.size());
  const std::string path = std::string("actors/") + actor + "/kill?force=true&why=chaos";
  command_outcome out;
  out.response = co_await post(subject, path, "");
  co_return out;
}

} // namespace holdfast::chaos
