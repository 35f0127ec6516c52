#include "actors/standby/gate/gate_keeper.hpp"

#include "actors/runtime/clock.hpp"
#include "messages/read.hpp"
#include "store/cluster_records.hpp"
#include "util/log_line.hpp"

#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace holdfast::standby {

namespace {

using boost::asio::awaitable;
using gate_instant = sync_gate::instant;

constexpr auto records_interval = std::chrono::seconds(1);
/// The store answers within that time after the start of the daemon.
constexpr auto records_soon = std::chrono::milliseconds(50);
constexpr auto copies_look = std::chrono::milliseconds(5);
constexpr std::chrono::milliseconds learners_look{100}; ///< while there is none
/// Times until an ack are taken of so many entries at once; of more, not of each.
constexpr std::size_t most_timed = 1024;

gate_instant gate_now() {
  return runtime::clock::now();
}

std::set<std::string> registered_standbys(const msg::object_view& view) {
  std::set<std::string> out;
  view.scan(msg::cluster_prefix, msg::standby_keys,
            [&out](std::string_view key, const msg::object_ref& object) {
              if (!key.starts_with(msg::standby_keys))
                return false;
              const auto record = msg::parse_standby(object->json);
              if (record && record->purpose == msg::stream_purpose::standby)
                out.emplace(key.substr(msg::standby_keys.size()));
              return true;
            });
  return out;
}

} // namespace

struct gate_keeper::state {
  struct follower {
    msg::sync_state told = msg::sync_state::connecting;
    /// What it had on its disk when it reached the end of the log. It must hold all files up to there once; those that come
    /// later are on its disk before they have a name.
    std::optional<std::uint64_t> reached;
    gate_instant lacks_until{};                ///< by then the name of content that it lacks is in the log
    std::uint64_t on_disk = 0;                 ///< as it said last
    std::optional<std::uint64_t> as_a_learner; ///< on its disk, since it is a member without a vote
  };
  struct timed_entry {
    std::uint64_t index = 0;
    gate_instant since{};
  };

  explicit state(const standby_config& config) : alarm(config.executor), wished(config.gate->bar()) {
    if (wished == msg::write_bar::alone)
      wished = msg::write_bar::none; // found anew
  }

  std::optional<sync_gate> gate; ///< once the standbys are known
  bool serves = false;           ///< this is the active node of a pair
  std::uint64_t turn = 0;        ///< of begin_role(): an answer to an earlier one counts no more
  std::map<std::string, follower> followers;
  std::uint64_t written = 0; ///< told the gate
  /// Strict rules hold: a standby had a whole copy once. Before that a site would stop for as long as the first copy takes.
  bool copied_once = false;
  gate_verdict verdict;
  runtime::timer alarm;
  gate_instant alarm_at = gate_instant::max();
  msg::write_bar wished; ///< by whoever looks after roles

  bool reading = false;
  gate_instant next_reading{};
  bool follows_learners = false;

  std::deque<timed_entry> timed; ///< written, and not yet everywhere
  std::array<std::uint64_t, msg::ack_classes_ms.size() + 1> acks{};
  std::uint64_t acks_us = 0;

  /// A newer epoch may be there that this node did not hear of.
  [[nodiscard]] bool in_doubt() const {
    return wished == msg::write_bar::asking || wished == msg::write_bar::fenced;
  }
  void hear(const standby_facts& facts, gate_instant now);
  /// True: some standby is a learner now.
  bool hear_learners(const std::vector<msg::member_progress>& members);
  void count_acks(gate_instant now);
  /// Up to which entry all standbys in sync hold the content that is named.
  [[nodiscard]] std::uint64_t files_held(const standby_facts& facts) const;
};

gate_keeper::gate_keeper(const standby_tools& with)
    : standby_part(with), state_(std::make_shared<state>(config_)) {}

gate_keeper::~gate_keeper() = default;

void gate_keeper::begin_role() {
  auto& s = *state_;
  ++s.turn;
  s.gate.reset();
  s.followers.clear();
  s.timed.clear();
  s.written = 0;
  s.verdict = {};
  s.reading = false;
  s.next_reading = {};
  s.serves = facts_.paired && facts_.role.role == msg::standby_role::active;
  // Until the standbys are known nobody counts as one: answers say so, and strict rules take no write.
  if (s.serves && config_.options.strict)
    s.verdict.bar = msg::write_bar::alone;
  // Writes may still wait in the life of consensus that is about to end. They are on this disk alone, so nobody may see them,
  // and their outcome stays unknown.
  const auto role = facts_.role.role;
  const bool leaves = role == msg::standby_role::yielded || role == msg::standby_role::diverged;
  if (!leaves)
    config_.gate->set_copied(s.serves, s.serves ? std::max(facts_.synced, facts_.committed) : 0);
  config_.gate->set_files(s.serves ? 0 : msg::apply_gate::open);
  config_.gate->set_bar(s.wished != msg::write_bar::none ? s.wished : s.verdict.bar);
  if (s.serves)
    return look();
  if (!leaves)
    raise(msg::apply_gate::open);
}

void gate_keeper::bar(msg::write_bar why) {
  state_->wished = why;
  config_.gate->set_bar(why != msg::write_bar::none ? why : state_->verdict.bar);
  look();
}

void gate_keeper::look() {
  auto& s = *state_;
  if (facts_.closed || !s.serves)
    return;
  const auto now = gate_now();
  if (!s.reading && now >= s.next_reading) {
    s.reading = true;
    s.next_reading = now + records_interval;
    begin("standby_records", [this] { return read_records(); });
  }
  if (!s.gate)
    return;
  if (config_.ha_state()->consensus_enabled && !std::exchange(s.follows_learners, true))
    begin("learners", [this] { return follow_learners(); });
  s.hear(facts_, now);
  const bool was_alone = s.verdict.alone;
  s.verdict = s.gate->judge(now);
  s.count_acks(now);
  config_.gate->set_copied(true, s.verdict.copied);
  config_.gate->set_files(s.files_held(facts_));
  config_.gate->set_bar(s.wished != msg::write_bar::none ? s.wished : s.verdict.bar);
  raise(s.in_doubt() ? std::min(s.verdict.ceiling, s.verdict.copied) : s.verdict.ceiling);
  tell_states();
  if (s.verdict.alone && !was_alone) {
    msg::log_line("standby_alone")
        .with("copied_index", s.verdict.copied)
        .with("strict", config_.options.strict)
        .warn();
    tell("alone", config_.ha_state()->consensus_id);
  }
  wake_at(s.gate->next_look());
}

/// Consensus passes entries on up to there.
void gate_keeper::raise(std::uint64_t ceiling) {
  const auto last = config_.gate->ceiling();
  // Whatever lies below a ceiling took effect.
  if (last != msg::apply_gate::open && ceiling < last)
    ceiling = last;
  if (ceiling == last)
    return;
  if (last == msg::apply_gate::open)
    config_.gate->set_ceiling(ceiling);
  else
    config_.gate->raise_ceiling(ceiling);
  // Applying one entry costs its client less than waking the core, and this loop again. More of them would hold the loop.
  const bool lone = ceiling > last && ceiling - last == 1 && config_.head_door;
  caf::anon_send(lone ? config_.head_door : config_.head, msg::ceiling_atom::value);
}

/// An alarm that is set already rings earlier, and sets the next one.
void gate_keeper::wake_at(std::chrono::steady_clock::time_point when) {
  auto& s = *state_;
  if (when >= s.alarm_at)
    return;
  s.alarm_at = when;
  s.alarm.expires_at(when);
  s.alarm.async_wait([this, room = life_](const boost::system::error_code& cancelled) {
    const auto alive = room.lock();
    if (cancelled || !alive)
      return;
    state_->alarm_at = gate_instant::max();
    look();
  });
}

/// Who is registered, from the store. The gate begins with it.
awaitable<void> gate_keeper::read_records() {
  const auto turn = state_->turn;
  const auto read = co_await config_.ask->ask(config_.replay, std::chrono::seconds(2), msg::read_atom::value,
                                              msg::consistency::local);
  auto& s = *state_;
  if (facts_.closed || turn != s.turn)
    co_return;
  s.reading = false;
  const auto ceiling = config_.gate->ceiling();
  const bool restarted = ceiling != msg::apply_gate::open;
  const auto view = read ? read.value->view : nullptr;
  // After a start the store comes up to the ceiling by and by.
  const bool whole = view && facts_.synced != 0 && (!restarted || view->applied_index() >= ceiling);
  if (!view || (!s.gate && !whole)) {
    s.next_reading = gate_now() + records_soon;
    wake_at(s.next_reading);
    co_return;
  }
  take_records(registered_standbys(*view), restarted);
  look();
}

void gate_keeper::take_records(const std::set<std::string>& registered, bool restarted) {
  auto& s = *state_;
  if (s.gate) {
    s.copied_once = s.copied_once && !registered.empty();
    s.gate->set_strict(config_.options.strict && s.copied_once);
    std::erase_if(s.followers, [&](const auto& one) {
      const bool gone = !registered.contains(one.first) && !facts_.streams.contains(one.first);
      if (gone)
        s.gate->forget(one.first);
      return gone;
    });
    return;
  }
  // A node that was just promoted waits for nobody. One that was restarted may have had them all in sync.
  std::vector<std::string> expected;
  const auto own = config_.ha_state()->consensus_id;
  for (const auto& node : registered) {
    if (!restarted || node == own)
      continue;
    expected.push_back(node);
    s.followers[node].told = msg::sync_state::in_sync;
  }
  s.copied_once = !registered.empty();
  const bool strict = config_.options.strict && s.copied_once;
  const auto applied = restarted ? config_.gate->ceiling() : std::max(facts_.synced, facts_.committed);
  s.gate.emplace(sync_gate::rules{config_.options.sync_wait, strict}, applied, expected, gate_now());
}

/// Gives the gate what the streams and the log's writer said.
void gate_keeper::state::hear(const standby_facts& facts, gate_instant now) {
  if (facts.synced > written) {
    written = facts.synced;
    gate->on_written(written, now);
    if (!verdict.alone && timed.size() < most_timed)
      timed.push_back({written, now});
  }
  for (const auto& [node, row] : facts.streams) {
    if (row.purpose != msg::stream_purpose::standby)
      continue;
    auto& one = followers[node];
    if (one.as_a_learner) {
      gate->on_ack(node, *one.as_a_learner, true, true, now);
      continue;
    }
    if (row.state == msg::sync_state::connecting) {
      gate->on_lost(node, now);
      one.reached.reset();
      continue;
    }
    one.on_disk = row.on_disk;
    const bool live = row.state == msg::sync_state::in_sync;
    if (live && !one.reached && now >= one.lacks_until)
      one.reached = row.on_disk;
    gate->on_ack(node, row.on_disk, live, one.reached && row.files >= *one.reached, now);
  }
  for (const auto& [node, one] : followers) {
    if (!facts.streams.contains(node))
      gate->on_lost(node, now);
  }
}

bool gate_keeper::state::hear_learners(const std::vector<msg::member_progress>& members) {
  bool any = false;
  for (auto& [node, one] : followers) {
    const auto found = std::ranges::find_if(
        members, [&id = node](const msg::member_progress& row) { return is_id_of(row.id, id); });
    one.as_a_learner.reset();
    // It kept its log. Until the leader has found out how far that goes, the standby counts as one whose stream is cut.
    if (found != members.end() && found->match >= one.on_disk)
      one.as_a_learner = found->match;
    any = any || found != members.end();
  }
  return any;
}

awaitable<void> gate_keeper::follow_learners() {
  const auto held = state_;
  runtime::timer pause(config_.executor);
  while (held->serves && !facts_.closed) {
    const auto asked =
        co_await config_.ask->ask(config_.head, std::chrono::seconds(1), msg::status_atom::value);
    const bool any = asked && held->hear_learners(asked.value->progress);
    if (any)
      look();
    pause.expires_after(any ? copies_look : learners_look);
    co_await pause.async_wait(boost::asio::use_awaitable);
  }
  held->follows_learners = false;
}

void gate_keeper::state::count_acks(gate_instant now) {
  if (verdict.alone)
    timed.clear();
  while (!timed.empty() && timed.front().index <= verdict.copied) {
    const auto took =
        std::chrono::duration_cast<std::chrono::microseconds>(now - timed.front().since).count();
    const auto us = static_cast<std::uint64_t>(std::max<std::int64_t>(took, 0));
    constexpr std::uint64_t us_per_ms = 1000;
    const auto fits = std::find_if(msg::ack_classes_ms.begin(), msg::ack_classes_ms.end(),
                                   [us](std::uint32_t most_ms) { return us <= most_ms * us_per_ms; });
    ++acks[static_cast<std::size_t>(fits - msg::ack_classes_ms.begin())];
    acks_us += us;
    timed.pop_front();
  }
}

std::uint64_t gate_keeper::state::files_held(const standby_facts& facts) const {
  auto out = msg::apply_gate::open;
  for (const auto& [node, row] : facts.streams) {
    if (gate->state_of(node) == msg::sync_state::in_sync)
      out = std::min(out, row.files);
  }
  return out;
}

/// Events and log lines of standbys that came into sync, or are not in sync any more.
void gate_keeper::tell_states() {
  auto& s = *state_;
  for (auto& [node, one] : s.followers) {
    const auto now = s.gate->state_of(node);
    const auto before = std::exchange(one.told, now);
    if (now == before)
      continue;
    if (now == msg::sync_state::in_sync) {
      s.copied_once = true;
      s.gate->set_strict(config_.options.strict);
      msg::log_line("standby_in_sync").with("node", node).info();
      tell("in_sync", node);
    } else if (before == msg::sync_state::in_sync) {
      one.reached.reset(); // content may get names without it from now on
      msg::log_line("standby_lost").with("node", node).with("state", to_string(now)).warn();
      tell("lost", node);
    }
  }
}

awaitable<bool> gate_keeper::all_have_all(std::chrono::milliseconds limit) {
  const auto end = gate_now() + limit;
  // What was accepted before the bar may still be on its way to the disk.
  const auto asked = co_await config_.ask->ask(config_.head, limit, msg::status_atom::value);
  if (!asked)
    co_return false;
  const auto last = std::max(asked.value->last_index, facts_.synced);
  runtime::timer pause(config_.executor);
  while (!facts_.closed && gate_now() < end) {
    look();
    const auto& s = *state_;
    const bool alone = !s.gate || s.verdict.alone;
    // One that has just reached the end of the log is in sync a moment later: once it holds the files, too.
    const bool hope = std::ranges::any_of(facts_.streams, [](const auto& one) {
      return one.second.purpose == msg::stream_purpose::standby &&
             one.second.state == msg::sync_state::in_sync;
    });
    if (alone && !hope)
      co_return false;
    const bool all = !alone && std::ranges::all_of(facts_.streams, [&](const auto& one) {
      return s.gate->state_of(one.first) != msg::sync_state::in_sync || one.second.on_disk >= last;
    });
    if (all && s.verdict.copied >= last)
      co_return true;
    pause.expires_after(copies_look);
    co_await pause.async_wait(boost::asio::use_awaitable);
  }
  co_return false;
}

std::set<std::string> gate_keeper::counted() const {
  std::set<std::string> out;
  for (const auto& [node, one] : state_->followers) {
    if (one.told == msg::sync_state::in_sync && !one.as_a_learner) // a learner gets content as any member
      out.insert(node);
  }
  return out;
}

msg::content_copies gate_keeper::count_holders(const std::set<std::string>& holders) {
  auto& s = *state_;
  if (!facts_.paired)
    return msg::content_copies::enough;
  look();
  auto lacking = counted();
  const bool some =
      std::erase_if(lacking, [&](const std::string& node) { return holders.contains(node); }) != 0;
  if (config_.options.strict && s.copied_once && (!some || !lacking.empty()))
    return msg::content_copies::refused;
  for (const auto& node : s.gate ? lacking : std::set<std::string>()) {
    auto& one = s.followers[node];
    one.reached.reset();
    one.lacks_until = gate_now() + config_.options.sync_wait;
    s.gate->on_lacking(node);
  }
  look();
  return some ? msg::content_copies::enough : msg::content_copies::alone;
}

void gate_keeper::show(msg::standby_status& into) const {
  const auto& s = *state_;
  into.acks = s.acks;
  into.acks_us = s.acks_us;
  if (!s.serves)
    return;
  into.alone = s.gate && s.verdict.alone;
  for (auto& row : into.streams) {
    if (row.purpose != msg::stream_purpose::standby)
      continue;
    row.state = s.gate ? s.gate->state_of(row.node) : msg::sync_state::connecting;
    row.electable = row.state == msg::sync_state::in_sync && row.files > 0; // 0: its file root has failed
  }
  if (const auto why = config_.gate->bar(); into.trouble.empty() && why != msg::write_bar::none)
    into.trouble = "This node does not accept writes: " + std::string(to_string(why));
}

} // namespace holdfast::standby
