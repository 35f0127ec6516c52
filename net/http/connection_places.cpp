#include "net/http/connection_places.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::net {

place_limits places_within(std::size_t open_files, std::uint64_t memory) {
  constexpr std::uint64_t a_connection = 80U << 10U;
  place_limits out;
  out.clients = std::min<std::uint64_t>({out.clients, open_files / 2, memory / 2 / a_connection});
  out.strangers = std::min<std::uint64_t>({out.strangers, open_files / 8, memory / 8 / a_connection});
  out.strangers_an_address = std::min(out.strangers_an_address, out.strangers / 2);
  return out;
}

connection_places::holder& connection_places::holder_of(crowd& among, const std::string& name) {
  const auto [found, made] = among.by_name.try_emplace(name);
  if (made) {
    found->second.among = &among;
    found->second.name = name;
  }
  return found->second;
}

connection_places::holder* connection_places::greediest(crowd& among) {
  // Among equals the one whose latest connection came first loses. By name, the same one would lose each
  // time.
  const auto less = [](const auto& a, const auto& b) {
    return std::pair(a.second.size(), b.second.latest) < std::pair(b.second.size(), a.second.latest);
  };
  const auto most = std::max_element(among.by_name.begin(), among.by_name.end(), less);
  return most == among.by_name.end() ? nullptr : &most->second;
}

void connection_places::put(place& one, holder& into) {
  auto& list = one.busy_ ? into.busy : into.idle;
  one.at_ = list.insert(list.end(), &one);
  one.of_ = &into;
  into.latest = ++number_;
  ++into.among->count;
}

void connection_places::leave(place& one) {
  holder* const of = std::exchange(one.of_, nullptr);
  if (of == nullptr)
    return;
  (one.busy_ ? of->busy : of->idle).erase(one.at_);
  --of->among->count;
  if (of->size() == 0)
    of->among->by_name.erase(of->among->by_name.find(of->name));
}

void connection_places::move(place& one, bool busy) {
  if (one.of_ != nullptr) {
    auto& from = one.busy_ ? one.of_->busy : one.of_->idle;
    auto& to = busy ? one.of_->busy : one.of_->idle;
    to.splice(to.end(), from, one.at_);
  }
  one.busy_ = busy;
}

void connection_places::send_away(place& one) {
  leave(one);
  one.give_way();
}

/// Null if all are busy or newcomers.
connection_places::place* connection_places::longest_idle(const holder& of) {
  const auto found = std::ranges::find_if_not(of.idle, &place::is_newcomer);
  return found == of.idle.end() ? nullptr : *found;
}

void connection_places::trim() {
  const auto kept = std::max<std::size_t>(limits_.strangers_an_address, 1); // so that no holder is erased
  for (auto& [address, of] : strangers_.by_name)
    for (place* one = nullptr; of.idle.size() > kept && (one = longest_idle(of)) != nullptr;)
      send_away(*one);
}

void connection_places::enter(place& one, const std::string& address) {
  place* leaving = nullptr;
  const auto known = strangers_.by_name.find(address);
  if (known != strangers_.by_name.end() && known->second.idle.size() >= limits_.strangers_an_address)
    leaving = longest_idle(known->second);
  if (leaving == nullptr && strangers_.count >= limits_.strangers && strangers_.count > 0) {
    const auto& most = *greediest(strangers_);
    leaving = longest_idle(most);
    if (leaving == nullptr) // the latest request has the least to lose
      leaving = most.idle.empty() ? most.busy.back() : most.idle.front();
  }
  if (leaving != nullptr)
    send_away(*leaving);
  put(one, holder_of(strangers_, address));
}

bool connection_places::make_room(const std::string& newcomer) {
  if (!crowded())
    return true;
  holder* const most = greediest(clients_);
  if (!most->idle.empty()) {
    send_away(*most->idle.front());
    return true;
  }
  if (clients_.count < limits_.clients)
    return true;
  if (most->size() <= limits_.guaranteed)
    return false;
  const auto mine = clients_.by_name.find(newcomer);
  if (mine != clients_.by_name.end() && mine->second.size() >= most->size())
    return false;
  send_away(*most->busy.front());
  return true;
}

bool connection_places::belongs_to(place& one, const std::string& user) {
  if (one.of_ == nullptr || one.of_->among == &members_)
    return true;
  const bool counted = one.of_->among == &clients_;
  if (counted && one.of_->name == user)
    return true;
  if (!counted && !make_room(user))
    return false;
  leave(one);
  put(one, holder_of(clients_, user));
  return true;
}

void connection_places::of_member(place& one) {
  leave(one);
  put(one, holder_of(members_, {}));
}

bool connection_places::stranger(const place& one) const {
  return one.of_ != nullptr && one.of_->among == &strangers_;
}

} // namespace holdfast::net
