#include "actors/standby/roles/role_keeper.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/runtime/tasks.hpp"
#include "actors/standby/roles/epoch_answer.hpp"
#include "actors/standby/roles/role_file.hpp"
#include "actors/standby/roles/role_state.hpp"
#include "store/enrolment_state.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <tuple>

namespace holdfast::standby {

namespace {

using boost::asio::awaitable;
using msg::standby_role;
using namespace std::chrono_literals;

constexpr auto first_question_limit = 10s;
constexpr auto one_question_limit = 1s;
constexpr auto between_epoch_questions = 1s;
constexpr auto between_counter_questions = 20ms; ///< whoever may ask, it costs no more than so many questions
/// The room looks twice a second. After a longer sleep somebody may have been promoted.
constexpr auto longest_look_gap = 2s;

std::string epoch_json(const msg::epoch& what) {
  return msg::json_object().number("Epoch", what.number).text("Node", what.node).take();
}

bool follows_another(standby_role role) {
  return role != standby_role::active && role != standby_role::promoting;
}

} // namespace

msg::write_bar bar_of(standby_role role) {
  switch (role) {
  case standby_role::waiting:
    return msg::write_bar::waiting;
  case standby_role::diverged:
    return msg::write_bar::fenced;
  case standby_role::active:
    return msg::write_bar::none;
  case standby_role::passive:
  case standby_role::promoting:
  case standby_role::yielded:
    break;
  }
  return msg::write_bar::passive;
}

role_keeper::role_keeper(const standby_tools& with, gate_keeper& gate, stream_list& streams)
    : standby_part(with), state_(std::make_shared<state>(with, gate, streams)) {}

role_keeper::~role_keeper() = default;

void role_keeper::open() {
  const auto place = config_.place->get();
  facts_.paired = place && place->paired;
  if (!facts_.paired) {
    facts_.role.role = standby_role::active; // of nobody but itself
    return;
  }
  state_->streams.on_take = [this](const std::string& node, bool force) {
    if (state_->changing || facts_.role.role != standby_role::active)
      return; // it asks every second
    msg::log_line("standby_asked_to_yield").with("node", node).info();
    begin("yield", [this, node, force]() -> work_t {
      msg::change_standby_role wish;
      wish.force = force;
      wish.principal = node;
      const auto answer = co_await change(wish);
      if (!answer.ok() && !answer.messages.empty())
        msg::log_line("standby_not_yielded").with("reason", answer.messages.front()).warn();
    });
  };
  begin("role", [this] { return start(); });
}

awaitable<void> role_keeper::start() {
  const auto held = state_;
  auto read = [raft = config_.base_root + "/raft"] {
    return std::make_shared<loaded_role>(load_role(wal::posix_file_system(), raft));
  };
  const auto found = co_await runtime::offload(held->disk_executor(), std::move(read));
  if (!found->record) {
    set_trouble("the role of this node cannot be read: " + found->error);
    msg::log_line("standby_role_unknown").with("reason", found->error).error();
    co_return;
  }
  facts_.role = *found->record;
  held->known = true;
  held->gate.begin_role();
  poke_(); // the other parts see the role before it changes
  if (facts_.role.role == standby_role::active) {
    if (config_.gate->bar() == msg::write_bar::asking || config_.gate->bar() == msg::write_bar::fenced)
      co_await ask_before_serving(first_question_limit);
    else
      serve_on(); // this room alone was started again
    co_return;
  }
  held->gate.bar(bar_of(facts_.role.role));
  show_place();
}

void role_keeper::look() {
  auto& s = *state_;
  if (facts_.closed)
    return;
  const auto own = config_.ha_state();
  if (!facts_.paired) {
    if (msg::synchronous(*own))
      come_back();
    return;
  }
  if (!s.known)
    return;
  const bool in_cluster = own->consensus_enabled;
  if (in_cluster && !s.only_vote)
    return leave_pair();
  const auto now = runtime::clock::now();
  const auto wall = std::chrono::system_clock::now(); // goes on while a virtual machine is paused
  const bool slept = s.looked != state::instant{} &&
                     (now - s.looked > longest_look_gap || wall - s.looked_at > longest_look_gap);
  if (slept && now - s.looked > config_.options.sync_wait && facts_.sink.heard + 1s > s.looked)
    s.missed_until = now + 500ms; // frames that were queued during the pause prove nothing
  s.looked = now;
  s.looked_at = wall;
  if (slept && s.serves && !s.changing && !s.asking)
    begin("epoch question", [this] { return ask_before_serving(longest_look_gap); });
  if (now >= s.next_reading && !std::exchange(s.reading, true))
    begin("standby_records", [this] { return read_records(); });
  if (in_cluster) // the first member of one: its standbys are waited for until another member votes (SYN-18)
    return show_place();
  s.nodes->claim({own->consensus_id, facts_.role.seen, own->api_url, {}}, config_.member_key);
  s.nodes->ask(between_epoch_questions);
  look_at_others();
  probe_if_due();
  if (facts_.role.role == standby_role::promoting && !std::exchange(s.changing, true))
    begin("promotion", [this] { return go_on_promoting(); });
  if (follows_another(facts_.role.role)) {
    note_copy();
    follow();
  }
  keep_records_right();
  show_place();
}

awaitable<void> role_keeper::ask_before_serving(std::chrono::milliseconds limit) {
  const auto held = state_;
  held->asking = true;
  const std::shared_ptr<void> leave(nullptr, [held](void*) { held->asking = false; });
  stop_serving(msg::write_bar::asking);
  if (!config_.former_url.empty())
    co_await probe(config_.former_url);
  const auto until = runtime::clock::now() + limit;
  bool all = false;
  while (!facts_.closed) {
    co_await read_records();
    all = co_await held->nodes->ask_all(one_question_limit);
    const auto heard = held->nodes->heard();
    if (const auto newest = newest_epoch(); overtaken(facts_.role.own, newest)) {
      set_trouble({});
      co_return co_await step_aside(newest);
    }
    if (held->records_whole && facts_.synced == 0)
      co_await look_at_log_end();
    const bool over = runtime::clock::now() >= until;
    // Strict rules want a word of somebody who can have been promoted, not of each node that is switched off.
    const bool late = over && (!config_.options.strict || !heard.empty() || held->nodes->silent().empty());
    const auto better = std::ranges::find_if(
        heard, [this](const heard_epoch& one) { return has_lost(facts_.role.own, facts_.synced, one); });
    const bool lost = better != heard.end();
    if (!lost && held->records_whole && (all || late))
      break;
    if (over && !all && !lost)
      tell_whom_it_waits_for();
    if (lost && held->records_whole && over) { // before, its log may turn out to be another one
      const auto other = *better;
      const bool follows = co_await await_decision(other);
      if (follows)
        co_return;
    }
    co_await rest(20ms);
  }
  if (facts_.closed)
    co_return;
  set_trouble({});
  if (!all)
    msg::log_line("standby_others_silent")
        .with("nodes", held->nodes->silent())
        .with("advice", "this node resumes serving; if another node was promoted, one of them steps down as "
                        "soon as they reconnect")
        .warn();
  serve();
}

/// Once: with strict rules it may be for ever.
void role_keeper::tell_whom_it_waits_for() {
  const auto silent = state_->nodes->silent();
  if (silent.empty() || !state_->trouble.empty())
    return;
  set_trouble("To prevent split brain, this node refuses writes until it knows that no other node was "
              "promoted, and there is no response from " +
              silent +
              ". Start one of them. If they are permanently lost, start this node with --ha-sync bounded and "
              "run `holdfast system ha remove ID`");
  msg::log_line("standby_waits_for_others").with("text", state_->trouble).warn();
}

awaitable<void> role_keeper::look_at_log_end() {
  const auto end = co_await config_.ask->ask(config_.log_writer, one_question_limit, msg::digests_atom::value,
                                             std::uint64_t{0});
  if (end)
    facts_.synced = std::max(facts_.synced, end.value->synced_index);
}

void role_keeper::serve() {
  auto& s = *state_;
  if (!facts_.conflict.empty())
    return stop_serving(msg::write_bar::fenced);
  if (facts_.serving_since_ms == 0)
    facts_.serving_since_ms = static_cast<std::uint64_t>(msg::wall_ms());
  s.serves = true;
  s.gate.bar(msg::write_bar::none);
  show_place();
  s.nodes->ask({}); // they ask back, and follow: until then writes rest on this disk
  begin("virtual address", [this] { return free_address(); });
}

/// The address stays where an earlier life of the room had it.
void role_keeper::serve_on() {
  const auto place = config_.place->get();
  state_->carries = place && place->carries;
  serve();
}

void role_keeper::stop_serving(msg::write_bar why) {
  auto& s = *state_;
  s.serves = s.carries = false;
  s.gate.bar(why);
  show_place();
}

/// The lease keeps the address off a node that died. It cannot tell whether one that this node does not reach still has it.
awaitable<void> role_keeper::free_address() {
  const auto held = state_;
  const auto own = config_.ha_state();
  const bool ours = !own->load_balanced && !own->virt_addr.empty() && !own->virt_interface.empty();
  bool free = !ours || held->carries || std::exchange(held->planned, false);
  while (!free && held->serves && !facts_.closed) {
    const auto asked = co_await config_.ask->ask(config_.vip, 5s, msg::owner_atom::value, own->virt_addr,
                                                 own->virt_interface);
    free = asked && asked.value->empty();
    if (free)
      break;
    const std::string who = asked ? *asked.value : std::string();
    if (!who.empty() && held->trouble.empty())
      msg::log_line("vip_held_by_another").with("address", own->virt_addr).with("mac", who).warn();
    if (!who.empty())
      set_trouble("The virtual IP " + own->virt_addr + " is still held by " + who +
                  ": power that host off, or remove the address from its interface");
    co_await rest(1s);
  }
  if (!free || !held->serves || facts_.closed)
    co_return;
  set_trouble({});
  held->carries = true;
  show_place();
}

void role_keeper::show_place() {
  const auto& s = *state_;
  auto next = std::make_shared<msg::standby_place>();
  next->paired = facts_.paired;
  next->serves = s.serves;
  next->carries = s.carries;
  next->passive = facts_.paired && facts_.role.role != standby_role::active;
  next->whole = facts_.paired && facts_.role.complete;
  if (facts_.paired && !config_.ha_state()->consensus_enabled)
    next->others = s.nodes->list();
  if (s.serves) {
    next->active_id = config_.ha_state()->consensus_id;
    next->active_url = config_.ha_state()->api_url;
  } else if (follows_another(facts_.role.role)) {
    std::tie(next->active_id, next->active_url) = whom_to_follow();
    const auto heard = s.nodes->heard();
    const bool gone = std::ranges::any_of(heard, [&](const heard_epoch& one) {
      return one.node == next->active_id && one.role != standby_role::active;
    });
    if (gone) {
      next->active_id.clear();
      next->active_url.clear();
    } else if (next->active_id.empty() && facts_.sink.state != msg::sync_state::connecting) {
      next->active_id = facts_.sink.source;
    }
  }
  const auto last = config_.place->get();
  if (last && *last == *next)
    return;
  config_.place->set(std::move(next));
  // Directly, because a fenced node must give up the address even while `cluster` is suspended or down.
  if (last && last->carries && !s.carries && !config_.ha_state()->consensus_enabled) {
    caf::anon_send(config_.vip, msg::setup_atom::value, msg::vip_setup_ptr{});
    caf::anon_send(config_.cluster, msg::neighbor_atom::value, msg::neighbor_event::vip_lost_setup);
  }
  caf::anon_send(config_.cluster, msg::neighbor_atom::value, msg::neighbor_event::pair_place_changed);
}

msg::epoch role_keeper::newest_epoch() const {
  return std::max({facts_.role.seen, state_->nodes->newest(), facts_.sink.fenced.value_or(msg::epoch{})});
}

/// Whoever is active gives way to a newer epoch, at once. Everybody keeps the newest one in mind.
void role_keeper::look_at_others() {
  auto& s = *state_;
  const auto newest = newest_epoch();
  if (s.changing || s.asking || s.writing)
    return;
  if (facts_.role.role == standby_role::active && overtaken(facts_.role.own, newest))
    return begin("step aside", [this, newest] { return step_aside(newest); });
  if (newest <= facts_.role.seen)
    return;
  s.writing = true;
  begin("epoch", [this, newest]() -> work_t {
    const std::shared_ptr<void> leave(nullptr, [held = state_](void*) { held->writing = false; });
    auto next = facts_.role;
    next.seen = newest;
    co_await keep(std::move(next), "seen");
  });
}

awaitable<void> role_keeper::step_aside(msg::epoch newer) {
  const auto held = state_;
  if (std::exchange(held->changing, true))
    co_return;
  const std::shared_ptr<void> leave(nullptr, [held](void*) { held->changing = false; });
  stop_serving(msg::write_bar::fenced);
  facts_.conflict.clear(); // the epochs resolve it
  msg::log_line("standby_fenced")
      .with("own_epoch", facts_.role.own.number)
      .with("epoch", newer.number)
      .with("node", newer.node)
      .with("advice",
            "another node was promoted: this node quarantines its diverged writes, then becomes a standby")
      .warn();
  tell("fenced", config_.ha_state()->consensus_id, {{"Epoch", newer.number}, {"Node", newer.node}});
  held->streams.refuse_all(msg::bye_code::fenced, epoch_json(newer));
  auto next = facts_.role;
  next.role = standby_role::diverged;
  next.seen = newer;
  while (!facts_.closed) {
    const bool kept = co_await keep(next, "diverged");
    if (kept)
      break;
    co_await rest(1s);
  }
}

/// The pair became a cluster of consensus: its rules hold from here on.
void role_keeper::leave_pair() {
  auto& s = *state_;
  facts_.paired = s.serves = s.carries = false;
  facts_.role.role = standby_role::active;
  s.gate.begin_role();
  s.gate.bar(msg::write_bar::none);
  show_place();
}

/// The cluster did not take this node in after all.
void role_keeper::come_back() {
  facts_.paired = true;
  state_->known = false;
  begin("role", [this] { return start(); });
}

void role_keeper::set_trouble(std::string text) {
  auto& s = *state_;
  if (!text.empty() || facts_.trouble == s.trouble)
    facts_.trouble = text;
  s.trouble = std::move(text);
}

awaitable<void> role_keeper::rest(std::chrono::milliseconds span) const {
  runtime::timer timer(config_.executor, span);
  co_await timer.async_wait(boost::asio::use_awaitable);
}

awaitable<msg::standby_answer> role_keeper::answer_epoch(msg::ask_epoch question) {
  if (!has_valid_nonce(question))
    co_return refused(outcome::malformed, "The request needs a Nonce of 16 to 128 characters");
  state_->nodes->take(question.asker);
  if (facts_.paired && newest_epoch() > facts_.role.seen)
    poke_();
  if (facts_.paired && follows_another(facts_.role.role) && question.asker.now > facts_.role.own)
    state_->nodes->ask(between_counter_questions);
  const auto node = config_.ha_state();
  if (!facts_.paired && node->consensus_enabled && runtime::clock::now() >= state_->next_reading)
    co_await read_records();
  const bool was_pair = node->consensus_enabled && facts_.fence.now.which.number != 0;
  if (!was_pair && (!facts_.paired || !state_->known))
    co_return refused(outcome::conflict, "Synchronous replication is not set up on this node");
  const auto& role = facts_.role;
  heard_epoch own{node->consensus_id, std::max(role.own, role.seen), role.role, facts_.synced,
                  question.fingerprint};
  if (role.role == standby_role::yielded && role.seen > role.own) { // its entries are none of that epoch
    own.role = standby_role::passive;
    own.index = 0;
  }
  if (was_pair) { // standbys still follow the cluster, and none of them may be promoted beside it (SYN-17)
    own.now = facts_.fence.now.which;
    own.role = node->passive ? standby_role::passive : standby_role::active;
  }
  co_return msg::standby_answer::of(sign_answer(own, question.nonce, config_.member_key));
}

void role_keeper::show(msg::standby_status& into) const {
  if (state_->serves)
    state_->nodes->add_missing(into.streams);
}

awaitable<bool> role_keeper::note(msg::role_record record) {
  if (state_->changing) // a promotion would go on in the epoch of that record, which is another node's
    co_return false;
  co_return co_await keep(std::move(record), "noted");
}

} // namespace holdfast::standby
