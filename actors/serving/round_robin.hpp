// A queue in which users take turns, with one item each. Pure.
#pragma once

#include <list>
#include <string>
#include <unordered_map>

namespace holdfast::serving {

template <class Item>
class round_robin {
public:
  [[nodiscard]] bool empty() const { return lines_.empty(); }

  void push_back(const std::string& user, Item item) { add(user, std::move(item), false); }
  /// Before the user's other items.
  void push_front(const std::string& user, Item item) { add(user, std::move(item), true); }

  /// These two need a queue that is not empty.
  [[nodiscard]] const Item& front() const { return lines_.front().items.front(); }
  Item pop() {
    auto& first = lines_.front();
    Item out = std::move(first.items.front());
    first.items.pop_front();
    if (first.items.empty()) {
      by_user_.erase(first.user);
      lines_.pop_front();
    } else {
      lines_.splice(lines_.end(), lines_, lines_.begin());
    }
    return out;
  }

  /// Visits the next item of each user.
  void each_first(const auto& visit) const {
    for (const auto& one : lines_)
      visit(one.items.front());
  }

private:
  struct line {
    std::string user;
    std::list<Item> items{};
  };

  /// A failed allocation changes nothing.
  void add(const std::string& user, Item item, bool at_front) {
    if (const auto known = by_user_.find(user); known != by_user_.end()) {
      auto& items = known->second->items;
      items.insert(at_front ? items.begin() : items.end(), std::move(item));
      return;
    }
    std::list<line> added;
    added.push_back({user});
    added.back().items.push_back(std::move(item));
    by_user_.emplace(user, &added.back());
    lines_.splice(lines_.end(), added);
  }

  std::list<line> lines_; ///< in the order of their turns; none is empty
  std::unordered_map<std::string, line*> by_user_;
};

} // namespace holdfast::serving
