#include "actors/transfer/links/transfer_links.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/runtime/inspection/waits.hpp"
#include "actors/transfer/links/upload_rules.hpp"
#include "actors/transfer/member_events.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <utility>

namespace holdfast::transfer {

using boost::asio::awaitable;
using steady = runtime::clock;

namespace {

constexpr auto state_interval = std::chrono::milliseconds(450);
constexpr auto heard_within = std::chrono::seconds(5);
constexpr auto fit_within = std::chrono::seconds(1);
constexpr auto fitness_interval = std::chrono::seconds(2);
constexpr auto ask_interval = std::chrono::seconds(1);
/// Members pin for 15 min what they say they hold; a name must be there well before that ends.
constexpr auto held_for = std::chrono::minutes(10);
/// Contents of which it is known who holds them. An archive brings 200,000.
constexpr std::size_t most_held = 400'000;
/// Who waits for a majority counts anew after that time, so that no pin he counts on ends meanwhile.
constexpr auto counted_for = std::chrono::minutes(5);
constexpr std::size_t counted_a_turn = 10'000;
/// The questions go over the link that carries the heartbeats: 128 KB at a time.
constexpr std::size_t asked_at_once = 4 * most_frame_blobs;
/// Members that heard of content want it for 30 s (puller).
constexpr auto whole_interval = std::chrono::seconds(5);
constexpr auto spread_patience = std::chrono::seconds(30);
constexpr std::uint64_t slowest_spread = 120'000; ///< bytes a second, as of the network's pace

} // namespace

void transfer_links::send(const files_frame& frame, const std::string& member) {
  if (facts_.closed || facts_.setup->alone || !config_.links)
    return;
  caf::anon_send(config_.links, msg::files_atom::value, member,
                 std::make_shared<const std::string>(encode_frame(frame)));
}

void transfer_links::take(const std::string& member, const files_frame& frame) {
  const auto now = steady::now();
  if (const auto* said = std::get_if<frames::state>(&frame)) {
    take_state(member, said->what);
  } else if (const auto* failed = std::get_if<frames::root_failed>(&frame)) {
    auto state = failed->what;
    state.root_failed = true;
    take_state(member, state);
  } else if (const auto* bad = std::get_if<frames::damaged>(&frame)) {
    const auto& members = facts_.setup->members;
    if (const auto who = std::ranges::find(members, member, &msg::file_member::raft_id); who != members.end())
      tell_bad(config_.watchers, who->consensus_id, bad->id, table_);
  } else if (const auto* held = std::get_if<frames::held>(&frame)) {
    if (held_by_.size() > most_held)
      held_by_.clear(); // whoever needs to know asks again
    for (const auto& id : held->ids)
      held_by_[id][member] = now;
    news_.set(true);
  } else if (const auto* question = std::get_if<frames::who>(&frame)) {
    answer(member, *question);
  } else if (const auto* wrong = std::get_if<frames::doubt>(&frame)) {
    held_by_.erase(wrong->id);
    ++doubts_;
  } else if (const auto* probe = std::get_if<frames::probe>(&frame)) {
    send(frames::echo{probe->stamp_us}, member);
  } else if (std::holds_alternative<frames::check_root>(frame)) {
    facts_.root_check_requested = true;
  }
}

void transfer_links::take_state(const std::string& member, const msg::files_state& state) {
  const auto before = std::exchange(facts_.heard[member], state);
  facts_.heard_at[member] = steady::now();
  if (state.root_failed && !before.root_failed) { // its disk may return empty
    for (auto& [id, holders] : held_by_)
      holders.erase(member);
    ++doubts_;
  }
  const auto& members = facts_.setup->members;
  const auto who = std::ranges::find(members, member, &msg::file_member::raft_id);
  if (who == members.end() || state.root_failed)
    return;
  if (state.full && !before.full)
    tell_full(config_.watchers, who->consensus_id, state);
  if (state.missing == 0 && before.missing > 0)
    tell_complete(config_.watchers, who->consensus_id, state);
}

bool transfer_links::has_failed_root(const std::string& member) const {
  const auto said = facts_.heard.find(member);
  return said != facts_.heard.end() && said->second.root_failed;
}

void transfer_links::promise(const std::string& member, const msg::blob_id& id) {
  auto work = [this, member, question = frames::who{{id}}]() -> awaitable<void> {
    auto look = [blobs = &blobs_, ids = question.ids] {
      return blobs->hold(ids).empty() && blobs->young().bytes > 0;
    };
    auto sync = [blobs = &blobs_] { return blobs->young().bytes == 0 || blobs->settle().ok(); };
    // A small body that came by the log would be synced only after a while.
    const bool unsynced = co_await worker_.run(work_lane::urgent, std::move(look));
    if (unsynced)
      co_await worker_.run(work_lane::bulk, std::move(sync));
    answer(member, question);
  };
  begin("confirm held content", std::move(work));
}

/// The store pins what it says it has, under the lock that sweeping asks.
void transfer_links::answer(const std::string& member, const frames::who& question) {
  auto work = [this, member, ids = question.ids]() -> awaitable<void> {
    auto look = [blobs = &blobs_, ids] { return blobs->hold(ids); };
    auto held = co_await worker_.run(work_lane::urgent, std::move(look));
    std::vector<msg::blob_id> doubtful; // not synced yet, or somebody deleted it below .holdfast
    auto next = held.begin();
    for (const auto& id : ids) {
      if (next != held.end() && *next == id)
        ++next;
      else if (table_.is_held(id))
        doubtful.push_back(id);
    }
    if (!doubtful.empty())
      co_await forget_deleted(std::move(doubtful));
    if (!held.empty())
      send(frames::held{std::move(held)}, member);
  };
  begin("report held content", std::move(work));
}

/// What is not on the disk any more is fetched again.
awaitable<void> transfer_links::forget_deleted(std::vector<msg::blob_id> ids) {
  auto look = [blobs = &blobs_, ids = std::move(ids)]() mutable {
    std::erase_if(ids, [blobs](const msg::blob_id& id) { return !blobs->path_of(id).empty(); });
    return ids;
  };
  const auto gone = co_await worker_.run(work_lane::urgent, std::move(look));
  for (const auto& id : gone)
    note(id, false);
}

void transfer_links::tell() {
  const auto now = steady::now();
  forget_old(now);
  if (now - told_ < state_interval && facts_.root_stalled == fitness_.root_stalled)
    return;
  told_ = now;
  if (facts_.root_stalled && facts_.setup->active)
    send(frames::check_root{});
  if (facts_.status.own.root_failed)
    send(frames::root_failed{facts_.status.own});
  else
    send(frames::state{facts_.status.own});
  tell_consensus(now);
}

void transfer_links::tell_consensus(instant now) {
  msg::files_fitness fitness;
  fitness.root_trouble = facts_.status.root_trouble;
  fitness.root_stalled = facts_.root_stalled;
  fitness.lacks = !facts_.setup->alone && facts_.status.own.missing > 0;
  fitness.full = !facts_.setup->alone && facts_.status.own.full;
  for (const auto& member : facts_.setup->members) {
    const auto at = facts_.heard_at.find(member.raft_id);
    const auto id = raft::parse_node_id(member.raft_id);
    if (!id)
      continue;
    if (at != facts_.heard_at.end() && facts_.heard[member.raft_id].full)
      fitness.without_room.push_back(*id);
    if (!member.votes || at == facts_.heard_at.end() || now - at->second > fit_within ||
        facts_.heard[member.raft_id].missing > 0 || has_failed_root(member.raft_id))
      continue;
    fitness.whole.push_back(*id);
    if (!facts_.heard[member.raft_id].full)
      fitness.roomy.push_back(*id);
  }
  if (fitness == fitness_ && now - judged_ < fitness_interval)
    return;
  fitness_ = fitness;
  judged_ = now;
  if (config_.consensus)
    caf::anon_send(config_.consensus, msg::files_atom::value, fitness);
}

void transfer_links::forget_old(instant now) {
  if (now - forgot_ < std::chrono::minutes(1))
    return;
  forgot_ = now;
  for (auto& [id, members] : held_by_)
    std::erase_if(members, [&](const auto& one) { return now - one.second > held_for; });
  std::erase_if(held_by_, [](const auto& one) { return one.second.empty(); });
}

std::vector<std::string> transfer_links::holders_of(const msg::blob_id& id) const {
  std::vector<std::string> out;
  const auto found = held_by_.find(id);
  if (found == held_by_.end())
    return out;
  for (const auto& member : facts_.setup->members) {
    const auto at = found->second.find(member.raft_id);
    if (member.linked && at != found->second.end() && steady::now() - at->second < held_for)
      out.push_back(member.raft_id);
  }
  return out;
}

void transfer_links::forget_holder(const msg::blob_id& id, const std::string& member) {
  if (const auto found = held_by_.find(id); found != held_by_.end())
    found->second.erase(member);
  ++doubts_;
}

bool transfer_links::count_held(const std::vector<msg::blob_id>& ids, counted& known, instant now) const {
  const auto holds = [&](const std::string& member, const msg::blob_id& id) {
    const auto found = held_by_.find(id);
    if (found == held_by_.end())
      return false;
    const auto at = found->second.find(member);
    return at != found->second.end() && now - at->second < held_for - counted_for;
  };
  std::size_t left = counted_a_turn;
  for (const auto& member : facts_.setup->members) {
    if (member.raft_id == facts_.setup->self)
      continue;
    auto& held = known.by[member.raft_id].held;
    for (; left > 0 && held < ids.size() && holds(member.raft_id, ids[held]); --left)
      ++held;
  }
  return left > 0;
}

/// This node's own copy is known to be synced.
std::vector<std::string> transfer_links::holders_of_all(std::size_t all, const counted& known) const {
  std::vector<std::string> out{facts_.setup->self};
  for (const auto& member : facts_.setup->members) {
    const auto count = known.by.find(member.raft_id);
    if (count != known.by.end() && count->second.held == all)
      out.push_back(member.raft_id);
  }
  return out;
}

/// The next question follows when the one before was answered, or after a while.
void transfer_links::ask_for_rest(const std::vector<msg::blob_id>& ids, counted& known, instant now) {
  for (auto& [member, row] : known.by) {
    if (row.held == ids.size() || (row.held < row.asked && now - row.at < ask_interval))
      continue;
    row.at = now;
    row.asked = std::min(ids.size(), row.held + asked_at_once);
    for (std::size_t at = row.held; at < row.asked; at += most_frame_blobs) {
      const auto from = ids.begin() + static_cast<std::ptrdiff_t>(at);
      const auto some = static_cast<std::ptrdiff_t>(std::min(most_frame_blobs, row.asked - at));
      send(frames::who{{from, from + some}}, member);
    }
  }
}

awaitable<std::vector<std::string>> transfer_links::majority_of(std::vector<msg::blob_id> ids, instant until,
                                                                bool own) {
  std::ranges::sort(ids);
  ids.erase(std::ranges::unique(ids).begin(), ids.end());
  counted known;
  while (!facts_.closed) {
    if (known.doubts != doubts_ || steady::now() - known.since > counted_for) {
      known = counted();
      known.since = steady::now();
      known.doubts = doubts_;
    }
    if (!known.here) {
      auto look = [blobs = &blobs_, ids] { return blobs->hold(ids).size(); };
      const auto held = co_await worker_.run(work_lane::urgent, std::move(look));
      known.here = held == ids.size();
    }
    const auto now = steady::now();
    if (!count_held(ids, known, now)) {
      co_await boost::asio::post(config_.executor, boost::asio::use_awaitable);
      continue;
    }
    auto holders = holders_of_all(ids.size(), known);
    if (!known.here)
      holders.erase(holders.begin()); // this node
    if ((known.here || !own) && is_majority(holders, *facts_.setup))
      co_return holders;
    if (now >= until)
      break;
    ask_for_rest(ids, known, now);
    const runtime::waiting_for waiting("a copy of the content", "transfer", awaited_voter(holders, *facts_.setup));
    co_await news_.changed(news_.version(), std::min(until, now + ask_interval));
  }
  co_return std::vector<std::string>{};
}

awaitable<std::string> transfer_links::spread(std::vector<msg::blob> what) {
  std::uint64_t bytes = 0;
  std::vector<msg::blob_id> ids;
  for (const auto& one : what) {
    bytes += one.size;
    ids.push_back(one.id);
  }
  const auto until = steady::now() + spread_patience + std::chrono::seconds(bytes / slowest_spread);
  while (!facts_.setup->alone) {
    for (const auto& one : what)
      send(frames::whole{{}, one});
    const auto holders = co_await majority_of(ids, std::min<instant>(until, steady::now() + whole_interval));
    if (!holders.empty())
      break;
    if (facts_.closed || steady::now() >= until)
      co_return "no majority of the members has this content yet; try again";
  }
  co_return std::string();
}

msg::file_refusal transfer_links::why_not() const {
  const auto& setup = *facts_.setup;
  if (setup.self.empty())
    return {msg::outcome::unavailable, "This node does not know its cluster yet; try again in a moment"};
  if (setup.alone)
    return {};
  std::vector<std::string> linked;
  for (const auto& member : setup.members) {
    if (member.linked && !member.able)
      return {msg::outcome::unsupported,
              "Member " + member.consensus_id +
                  " runs a version that does not store files: upgrade it, then files can be stored"};
    if (member.linked)
      linked.push_back(member.raft_id);
  }
  if (!is_majority(linked, setup))
    return {msg::outcome::unavailable, setup.joint ? "The members are changing; try again in a moment"
                                                   : "This member cannot reach a majority of the cluster"};
  std::erase_if(linked, [this](const std::string& member) { return has_failed_root(member); });
  if (!is_majority(linked, setup))
    return {msg::outcome::unavailable, "No majority of the members is reachable and has a working file root; "
                                       "see holdfast ha doctor"};
  return {};
}

std::vector<msg::member_files> transfer_links::others() const {
  std::vector<msg::member_files> out;
  for (const auto& member : facts_.setup->members) {
    if (member.raft_id == facts_.setup->self)
      continue;
    msg::member_files row;
    row.consensus_id = member.consensus_id;
    const auto at = facts_.heard_at.find(member.raft_id);
    row.heard = at != facts_.heard_at.end() && steady::now() - at->second <= heard_within;
    if (const auto said = facts_.heard.find(member.raft_id); said != facts_.heard.end())
      row.state = said->second;
    out.push_back(std::move(row));
  }
  return out;
}

} // namespace holdfast::transfer
