#include "actors/peer/watch_book.hpp"

#include <algorithm>

namespace holdfast::peer {

namespace {

watch_end without_an_end(const msg::watch_order& order, msg::down_how how, const std::string& reason) {
  return {order.watcher, {order.member, order.actor, order.life, order.life, how, reason}};
}

watch_answer fate_of(const watch_question& question, std::uint64_t run, const watched_actor& actor) {
  const auto present = actor.ended < actor.born ? actor.born : actor.born + 1;
  const auto life = question.life.number == 0 ? msg::actor_life{run, present} : question.life;
  if (life.run != run)
    return {question.id, life, {run, 1}, msg::down_how::ended, "its daemon was restarted"};
  if (life.number > present) // the face of a member that left, and came again
    return {question.id, life, {run, present}, msg::down_how::ended, {}};
  const auto reason = life.number >= actor.ended ? actor.last_end : std::string();
  if (actor.failed && life.number >= actor.born)
    return {question.id, life, {run, present}, msg::down_how::failed, reason};
  if (life.number < present)
    return {question.id, life, {run, life.number + 1}, msg::down_how::ended, reason};
  return {question.id, life, life, std::nullopt, {}};
}

} // namespace

std::vector<watch_end> watch_book::watch(const msg::watch_order& order) {
  unwatch(order);
  const auto held = std::count_if(own_.begin(), own_.end(),
                                  [&](const auto& row) { return row.second.order.member == order.member; });
  if (static_cast<std::size_t>(held) >= most_of_a_member)
    return {without_an_end(order, msg::down_how::no_such_actor, "too many of its actors are watched")};
  own_.emplace(++last_id_, own_watch{order, 0});
  return {};
}

void watch_book::unwatch(const msg::watch_order& order) {
  std::erase_if(own_, [&](const auto& row) {
    const auto& held = row.second.order;
    return held.watcher == order.watcher && held.member == order.member && held.actor == order.actor;
  });
}

std::vector<std::pair<std::string, watch_question>> watch_book::questions() const {
  std::vector<std::pair<std::string, watch_question>> out;
  for (const auto& [id, one] : own_)
    out.emplace_back(one.order.member,
                     watch_question{id, one.order.watcher, one.order.actor, one.order.life});
  return out;
}

std::vector<watch_end> watch_book::take(const std::string& from, const watch_answer& answer) {
  const auto found = own_.find(answer.id);
  if (found == own_.end() || found->second.order.member != from)
    return {};
  auto& order = found->second.order;
  found->second.silent = 0;
  if (order.life.number == 0)
    order.life = answer.life;
  if (!answer.how ||
      answer.life != order.life) // the latter answers a question from before the life was known
    return {};
  watch_end end{order.watcher, {from, order.actor, answer.life, answer.next, *answer.how, answer.reason}};
  own_.erase(found);
  return {std::move(end)};
}

void watch_book::hear(const std::string& member) {
  for (auto& [id, one] : own_) {
    if (one.order.member == member)
      one.silent = 0;
  }
}

template <class Test>
std::vector<watch_end> watch_book::lose_where(Test test, const std::string& reason) {
  std::vector<watch_end> ends;
  for (auto at = own_.begin(); at != own_.end();) {
    if (!test(at->second)) {
      ++at;
      continue;
    }
    ends.push_back(without_an_end(at->second.order, msg::down_how::node_lost, reason));
    at = own_.erase(at);
  }
  return ends;
}

std::vector<watch_end> watch_book::tick(unsigned patience) {
  for (auto& [who, unasked] : others_)
    ++unasked;
  std::erase_if(others_, [patience](const auto& row) { return row.second > patience; });
  return lose_where([patience](own_watch& one) { return ++one.silent > patience; }, "it does not respond");
}

std::vector<watch_end> watch_book::lose(const std::string& member, const std::string& reason) {
  return lose_where([&](const own_watch& one) { return one.order.member == member; }, reason);
}

std::vector<watch_end> watch_book::close(const std::string& reason) {
  others_.clear();
  return lose_where([](const own_watch&) { return true; }, reason);
}

watch_answer watch_book::answer(const std::string& from, const watch_question& question, std::uint64_t run,
                                const std::optional<watched_actor>& actor) {
  if (!actor)
    return {question.id, question.life, question.life, msg::down_how::no_such_actor, {}};
  // The list is for people alone: a member that asks too much gets its answers, and no more room.
  const std::tuple who(from, question.watcher, question.actor);
  const auto listed = std::count_if(others_.begin(), others_.end(),
                                    [&](const auto& row) { return std::get<0>(row.first) == from; });
  if (others_.contains(who) || static_cast<std::size_t>(listed) < most_of_a_member)
    others_[who] = 0;
  return fate_of(question, run, *actor);
}

std::map<std::string, watch_lists> watch_book::lists() const {
  std::map<std::string, watch_lists> out;
  for (const auto& [id, one] : own_)
    out[one.order.watcher].watches.push_back(one.order.actor + "@" + one.order.member);
  for (const auto& [who, unasked] : others_)
    out[std::get<2>(who)].watched_by.push_back(std::get<1>(who) + "@" + std::get<0>(who));
  return out;
}

} // namespace holdfast::peer
