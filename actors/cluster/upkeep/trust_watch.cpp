#include "actors/cluster/upkeep/trust_watch.hpp"

#include "actors/cluster/enrolment/enrolment_rules.hpp"
#include "actors/runtime/clock.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr std::size_t most_waiting = 16;
constexpr std::size_t most_refused = 64;
constexpr std::size_t longest_why = 300;
constexpr std::size_t longest_event_key = 64;
constexpr auto event_limit = 5s;
constexpr auto event_pause = 10s; ///< after an active that did not answer
constexpr auto shown_for = 1h;
/// The links and the API learn a member's new key a moment after this actor, and refuse it until then.
constexpr auto new_key_is_known_after = 3s;
constexpr std::string_view told_actions[] = {"refused", "renewed", "late"};

std::uint64_t epoch_seconds(std::chrono::system_clock::time_point at) {
  const auto since = std::chrono::duration_cast<std::chrono::seconds>(at.time_since_epoch()).count();
  return since > 0 ? static_cast<std::uint64_t>(since) : 0;
}

/// Whoever made a certificate wrote its names as he liked.
std::string plain_text(std::string text) {
  text.resize(std::min(text.size(), longest_why));
  for (char& c : text)
    c = c >= ' ' && c <= '~' ? c : '?';
  return text;
}

/// What a refusal is filed under. It names what made the certificate matter: the root that signed it, and the key by which the
/// member whose name it used is known.
std::string cause_of_refusal(const known_facts& known, const std::string& member, std::uint64_t root) {
  const auto found = known.records().members.find(member);
  return member + ' ' + std::to_string(root) + ' ' +
         (found == known.records().members.end() ? std::string() : found->second.public_key);
}

} // namespace

void trust_watch::look() {
  const auto now = runtime::clock::now();
  look_at_refusals(now);
  forget_rejoined();
  look_at_certificate(now);
}

void trust_watch::note_new_keys(std::chrono::steady_clock::time_point now) {
  std::erase_if(keys_, [this](const auto& row) { return !known_.records().members.contains(row.first); });
  for (const auto& [member, record] : known_.records().members) {
    auto& key = keys_.try_emplace(member, member_key{record.public_key, {}}).first->second;
    if (key.public_key != record.public_key)
      key = {record.public_key, now + new_key_is_known_after};
  }
}

void trust_watch::look_at_refusals(std::chrono::steady_clock::time_point now) {
  note_new_keys(now);
  std::erase_if(refused_, [now](const auto& row) { return now - row.second.last > shown_for; });
  // A refusal is settled when its root opens nothing any more, or its member was enrolled anew.
  std::set<std::string> settled;
  std::erase_if(refused_, [&](const auto& row) {
    const auto still_holds = [&](const net::certificate& root) {
      return cause_of_refusal(known_, row.second.member, root.info().root_number) == row.first;
    };
    const bool gone = known_.credentials && std::ranges::none_of(known_.credentials->roots, still_holds);
    if (gone)
      settled.insert(row.second.member);
    return gone;
  });
  for (const auto& seen : known_.refusals->take()) {
    const bool of_member = seen.why == net::refusal::wrong_key;
    const auto member = of_member ? known_.to_consensus_id(seen.node_id) : std::string();
    const auto key = of_member ? member : std::to_string(seen.root);
    const auto why = plain_text(seen.reason);
    const auto cause = cause_of_refusal(known_, member, seen.root);
    if (const auto found = keys_.find(member); found != keys_.end() && now < found->second.new_until)
      settled.insert(member);
    // What was noted since the last look may be from before it was settled.
    if (!settled.contains(member) && (refused_.contains(cause) || refused_.size() < most_refused)) {
      auto ids = std::move(refused_[cause].raft_ids);
      ids.insert(ids.size() < most_refused ? seen.node_id : std::string());
      refused_[cause] = {member, why, now, std::move(ids)};
    }
    if (told_.allow("refused " + key, now))
      tell({"refused", key, why});
  }
}

/// A removed node dials under its former raft id until it joins again. Any later use of that id is reported again.
void trust_watch::forget_rejoined() {
  const auto before = std::exchange(member_ids_, {});
  for (const auto& [member, record] : known_.records().members) {
    member_ids_.insert(record.raft_id);
    if (before.contains(record.raft_id))
      continue;
    const auto is_former_id = [&consensus_id = member](const std::string& id) {
      return id ==
             raft_id_of(consensus_id, raft::id_number(raft::parse_node_id(id).value_or(raft::node_id{})));
    };
    for (auto& [cause, one] : refused_)
      std::erase_if(one.raft_ids, is_former_id);
  }
  std::erase_if(refused_,
                [](const auto& row) { return row.second.member.empty() && row.second.raft_ids.empty(); });
}

/// It is renewed at half of its life; what fails is tried again at each look.
void trust_watch::look_at_certificate(std::chrono::steady_clock::time_point now) {
  if (!known_.credentials)
    return;
  const auto& own = known_.credentials->own.cert.info();
  const bool late = own.not_after - std::chrono::system_clock::now() < (own.not_after - own.made()) / 4;
  if (!late)
    return told_.forget("late");
  if (!told_.allow("late", now))
    return;
  const std::string why = "its certificate should have been renewed by now: check its log and its clock";
  msg::log_line("trust_certificate_late").with("reason", why).warn();
  tell({"late", known_.state->consensus_id, why});
}

void trust_watch::note_renewal() {
  ++renewed_;
  tell({"renewed", known_.state->consensus_id, "it was unreachable while the roots were rotated"});
}

void trust_watch::tell(event what) {
  if (waiting_.size() < most_waiting)
    waiting_.push_back(std::move(what));
}

bool trust_watch::has_news() const {
  return !waiting_.empty() && !sending_ && !known_.closed && runtime::clock::now() >= next_try_;
}

awaitable<void> trust_watch::send() {
  sending_ = true;
  const std::shared_ptr<void> done(nullptr, [this](void*) { sending_ = false; });
  while (!waiting_.empty() && !known_.closed) {
    const auto& role = known_.role;
    if (role.holds_activation()) {
      tell_watchers(waiting_.front(), known_.state->consensus_id);
      waiting_.pop_front();
      continue;
    }
    const auto* active = known_.records().by_raft_id(to_string(role.active));
    next_try_ = runtime::clock::now() + event_pause;
    if (active == nullptr)
      co_return;
    const auto where = *active;
    const msg::member_request request = waiting_.front();
    const auto answer = co_await others_.ask(where, request, event_limit);
    if (answer.status == outcome::unavailable || answer.status == outcome::unknown ||
        answer.status == outcome::failed)
      co_return;
    waiting_.pop_front(); // also when an active of an older version knows no such call
    next_try_ = {};
  }
}

msg::cluster_answer trust_watch::take(const msg::report_trust_event& told, const std::string& caller) {
  const event what{told.action, plain_text(told.key), plain_text(told.why)};
  if (std::ranges::find(told_actions, what.action) == std::end(told_actions) || what.key.empty() ||
      what.key.size() > longest_event_key)
    return refused(outcome::malformed, "The event cannot be read");
  tell_watchers(what, known_.to_consensus_id(caller));
  return msg::cluster_answer{};
}

/// `member`: where it happened.
void trust_watch::tell_watchers(const event& what, const std::string& member) const {
  if (!config_.watchers)
    return;
  msg::notice out;
  out.time = {msg::wall_ms()};
  out.type = "trust";
  out.action = what.action;
  out.key = what.key;
  out.object = {{"ConsensusID", member}, {"Why", what.why}};
  caf::anon_send(config_.watchers, msg::notice_atom::value,
                 std::make_shared<const msg::notice>(std::move(out)));
}

msg::member_trust_status trust_watch::status() const {
  msg::member_trust_status out;
  if (known_.credentials)
    out.certificate_ends_s =
        static_cast<std::int64_t>(epoch_seconds(known_.credentials->own.cert.info().not_after));
  out.renewed = renewed_;
  for (const auto why : {net::refusal::unknown_root, net::refusal::dates, net::refusal::wrong_key,
                         net::refusal::old_root, net::refusal::own_unknown})
    out.refused[std::string(net::to_string(why))] = known_.refusals->count_of(why);
  for (const auto& [raft_id, ahead] : known_.clocks_ahead)
    out.clocks_ahead[known_.to_consensus_id(raft_id)] = ahead;
  return out;
}

void trust_watch::write_health(msg::member_health& out) const {
  if (known_.credentials) {
    const auto& own = known_.credentials->own.cert.info();
    const auto number = [](const net::certificate& root) { return root.info().root_number; };
    const auto& newest = std::ranges::max_element(known_.credentials->roots, {}, number)->info();
    out.certificates = {
        epoch_seconds(own.not_after), epoch_seconds(own.made()),       newest.root_number,
        epoch_seconds(newest.made()), epoch_seconds(newest.not_after), config_.root_rotation.count()};
  }
  const auto now = runtime::clock::now();
  for (const auto& [key, one] : refused_) {
    const auto ago = std::chrono::duration_cast<std::chrono::milliseconds>(now - one.last).count();
    out.refused.push_back({one.member, one.why, ago});
  }
}

} // namespace holdfast::cluster
