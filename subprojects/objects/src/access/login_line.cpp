#include "objects/access/login_line.hpp"

#include <algorithm>
#include <iterator>

namespace holdfast::api {

login_line::place login_line::find(const std::string& address) {
  return std::find_if(groups_.begin(), groups_.end(),
                      [&](const group& one) { return one.address == address; });
}

void login_line::finish(place from, std::list<asker*>& of, std::list<asker*>::iterator who, outcome what) {
  asker& one = **who;
  of.erase(who);
  --size_;
  if (from->size() == 0)
    groups_.erase(from);
  one.what = what;
  if (what != outcome::waiting && one.wake)
    one.wake();
}

bool login_line::make_room(const asker& newcomer) {
  if (size_ < places_)
    return true;
  const auto own = find(newcomer.address);
  const auto most = std::max_element(groups_.begin(), groups_.end(),
                                     [](const group& a, const group& b) { return a.size() < b.size(); });
  if (most == groups_.end())
    return false;
  const bool fewer = most->size() > (own == groups_.end() ? 0 : own->size()) + 1;
  const auto with_strangers = !newcomer.known || (fewer && !most->others.empty())
                                  ? most
                                  : std::find_if(groups_.begin(), groups_.end(),
                                                 [](const group& one) { return !one.others.empty(); });
  if (newcomer.known && with_strangers != groups_.end()) {
    finish(with_strangers, with_strangers->others, std::prev(with_strangers->others.end()),
           outcome::pushed_out);
    return true;
  }
  if (!fewer)
    return false;
  auto& last = most->others.empty() ? most->known : most->others;
  finish(most, last, std::prev(last.end()), outcome::pushed_out);
  return true;
}

bool login_line::join(asker& one) {
  if (!make_room(one))
    return false;
  auto mine = find(one.address);
  if (mine == groups_.end())
    mine = groups_.insert(groups_.end(), group{.address = one.address});
  (one.known ? mine->known : mine->others).push_back(&one);
  ++size_;
  return true;
}

void login_line::leave(asker& one) {
  const auto mine = find(one.address);
  if (one.what != outcome::waiting || mine == groups_.end())
    return;
  auto& list = one.known ? mine->known : mine->others;
  if (const auto found = std::find(list.begin(), list.end(), &one); found != list.end())
    finish(mine, list, found, outcome::waiting);
}

bool login_line::choose() {
  if (groups_.empty())
    return false;
  const auto first = groups_.begin();
  groups_.splice(groups_.end(), groups_, first);
  auto& list = first->known.empty() ? first->others : first->known;
  finish(first, list, list.begin(), outcome::chosen);
  return true;
}

} // namespace holdfast::api
