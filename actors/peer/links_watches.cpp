// The part of links that carries watches between members. It sends what watch_book asks and answers from the actors' cards.
#include "actors/peer/links_actor.hpp"

#include <utility>

namespace holdfast::peer {

void links_impl::watch(const msg::watch_order& order, const caf::actor& watcher) {
  watchers_[order.watcher] = watcher.address();
  const auto ends = watches_.watch(order);
  for (const auto& [to, question] : watches_.questions()) { // ends that are over already come without a pause
    if (to == order.member && question.actor == order.actor && question.watcher == order.watcher)
      send_watch_frame(to, frame_watch, encode_watch(question));
  }
  settle_watches(ends);
}

bool links_impl::send_watch_frame(const std::string& to, std::uint8_t type, const std::string& body) {
  const auto found = table_.find(to);
  const auto link = found == table_.end() ? nullptr : found->second.links->raft.best();
  if (!link || link->protocol() < net::protocol_that_skips)
    return false;
  link->send(type, 0, body);
  return true;
}

void links_impl::take_watch_frame(const std::string& from, std::uint8_t type, const std::string& body) {
  if (type == frame_down) {
    const auto answer = decode_watch_answer(body);
    if (const auto ends = answer ? watches_.take(from, *answer) : std::vector<watch_end>{}; !ends.empty())
      settle_watches(ends);
    return;
  }
  const auto question = decode_watch_question(body);
  const auto asker = table_.find(from);
  if (!question || asker == table_.end() || is_gone(asker->second.id))
    return;
  std::optional<watched_actor> actor;
  if (const auto its_card = config_.directory->find(question->actor)) {
    auto lives = its_card->lives();
    actor = {lives.born, lives.ended, its_card->state() == runtime::life_state::failed,
             std::move(lives.last_end)};
  }
  send_watch_frame(from, frame_down, encode_watch(watches_.answer(from, *question, config_.run, actor)));
  if (!watches_tick_)
    settle_watches({});
}

void links_impl::tick_watches() {
  watches_tick_ = false;
  for (const auto& [to, question] : watches_.questions()) {
    const auto found = table_.find(to);
    if (!send_watch_frame(to, frame_watch, encode_watch(question)) && found != table_.end() &&
        found->second.face)
      watches_.hear(to);
  }
  const auto patience = config_.limits.election_timeout_max / config_.limits.heartbeat_interval;
  settle_watches(watches_.tick(static_cast<unsigned>(patience)));
}

void links_impl::settle_watches(const std::vector<watch_end>& ends) {
  for (const auto& end : ends) {
    if (const auto watcher = caf::actor_cast<caf::actor>(watchers_[end.watcher]))
      caf::anon_send(watcher, msg::remote_down_atom::value, end.down);
  }
  auto lists = watches_.lists();
  for (const auto& one : config_.directory->cards()) {
    auto& its = lists[one->name()];
    one->set_watches(std::move(its.watches), std::move(its.watched_by));
  }
  if (!watches_.empty() && !std::exchange(watches_tick_, true))
    delayed_send(this, config_.limits.heartbeat_interval, caf::tick_atom::value);
}

} // namespace holdfast::peer
