#include "actors/cluster/health.hpp"

#include "actors/cluster/own_record.hpp"
#include "actors/runtime/clock.hpp"
#include "util/error_table.hpp"
#include "util/json_text.hpp"
#include "util/wall_clock.hpp"

#include <sys/utsname.h>

#include <algorithm>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr auto part_limit = 400ms; ///< for each part, so that all of it is there within a second (STA-10)

/// A node of a pair leads its own log even while it may not serve.
bool is_fenced(const cluster_config& config) {
  const auto place = config.place ? config.place->get() : nullptr;
  return place && place->paired && !place->serves;
}

} // namespace

/// What needs no other actor.
msg::member_health health::own_facts() const {
  msg::member_health out;
  utsname host{};
  ::uname(&host);
  out.kernel = std::string(host.release) + " " + host.machine;
  out.consensus_id = known_.state->consensus_id;
  out.name = name_of_member(out.consensus_id, known_, config_);
  out.time_ms = msg::wall_ms();
  out.limits = config_.limits;
  out.errors = msg::logged_errors().current(runtime::clock::now());
  out.installed = config_.installed();
  out.supervised = config_.restart != nullptr;
  out.joining = known_.enrolment.join() != nullptr;
  out.copied = known_.copied;
  out.key_unknown = has_foreign_key(known_, config_);
  out.format = known_.records.format();
  out.upgraded_s = known_.records.global ? known_.records.global->upgraded_ms / 1000 : 0;
  out.state_differs = config_.verdict ? config_.verdict->differs.load() : 0;
  out.backup_bytes = backups_.bytes();
  const auto now_ms = static_cast<std::uint64_t>(out.time_ms);
  if (known_.backup_made_ms != 0)
    out.backup_age_s = (now_ms - std::min(now_ms, known_.backup_made_ms)) / 1000;
  out.vote_waits = known_.vote_waits;
  trust_.write_health(out);
  return out;
}

std::vector<msg::peer_health> health::members(const msg::consensus_status& status) const {
  std::vector<msg::peer_health> out;
  for (const auto& member : known_members(known_, config_)) {
    msg::peer_health row{member.consensus_id, member.name, member.api_url, member.observer, member.votes};
    const auto heard = std::ranges::find(status.digests, member.raft_id, &msg::heard_digest::id);
    // Members that tell their name also send digests, unless they went back to 0.1.0 and left their record as it was.
    // A consensus that does not answer has heard none.
    const auto link = known_.protocols.find(member.raft_id);
    const bool went_back = link != known_.protocols.end() && link->second == 1;
    if (went_back)
      row.without_console = true;
    if (const auto* record = known_.records.by_raft_id(member.raft_id)) {
      row.version = record->version;
      row.silent = !record->name.empty() && !went_back && member.raft_id != status.node_id &&
                   !status.node_id.empty() && heard == status.digests.end();
    }
    if (heard != status.digests.end()) {
      row.clock_offset_us = heard->clock_offset_us;
      row.clock_error_us = heard->clock_error_us;
    }
    out.push_back(std::move(row));
  }
  return out;
}

awaitable<msg::member_health_ptr> health::report() {
  const auto seen = co_await node_.status();
  const auto began = runtime::clock::now();
  const auto digest =
      co_await config_.ask->ask(config_.log_writer, part_limit, msg::digests_atom::value, std::uint64_t{0});
  const auto waited =
      std::chrono::duration_cast<std::chrono::microseconds>(runtime::clock::now() - began).count();
  const auto links = co_await config_.ask->ask(config_.links, part_limit, msg::status_atom::value);
  const auto actors = co_await config_.ask->ask(config_.node, part_limit, msg::actors_atom::value);
  const auto vip = co_await config_.ask->ask(config_.vip, part_limit, msg::status_atom::value);
  msg::files_status_ptr files;
  if (config_.files) {
    const auto asked = co_await config_.ask->ask(config_.files, part_limit, msg::status_atom::value);
    files = asked ? *asked.value : nullptr;
  }
  auto out = own_facts();
  out.members = members(seen);
  out.consensus = seen;
  out.consensus.leader_id = known_.to_consensus_id(seen.leader_id);
  out.consensus.active_id = is_fenced(config_) ? std::string() : known_.to_consensus_id(seen.active_id);
  for (auto& row : out.consensus.progress)
    row.id = known_.to_consensus_id(row.id);
  out.log = digest.value;
  out.log_response_us = waited;
  out.files = files;
  out.actors = actors.value.value_or(out.actors);
  out.links = links.value.value_or(out.links);
  for (auto& row : out.links)
    row.peer = known_.to_consensus_id(row.peer);
  if (vip)
    out.vip = vip_.report(*vip.value, seen);
  co_return std::make_shared<const msg::member_health>(std::move(out));
}

} // namespace holdfast::cluster
