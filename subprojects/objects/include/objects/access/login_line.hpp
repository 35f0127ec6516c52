// Decides whose password is checked next. Addresses take turns, so an address that sends many passwords
// delays another one by a single check. Within an address, users who have logged in before come first,
// because all clients behind a load balancer share one address. Pure; one thread.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <string>

namespace holdfast::api {

class login_line {
public:
  enum class outcome : std::uint8_t { waiting, chosen, pushed_out };
  /// One waiting login. Its owner keeps it in place until leave().
  struct asker {
    std::string address;
    bool known = false;         ///< has logged in before
    std::function<void()> wake; ///< called when the outcome is there; must not use the line
    outcome what = outcome::waiting;
  };

  explicit login_line(std::size_t places) : places_(places) {}

  /// False: the line is full. A full line pushes somebody out in two cases: the last login of the address
  /// that has most, for an address that has fewer; and a stranger, for a known user.
  [[nodiscard]] bool join(asker& one);
  void leave(asker& one);
  /// Chooses whose turn it is and wakes it. False: nobody waits.
  bool choose();
  [[nodiscard]] std::size_t size() const { return size_; }

private:
  struct group {
    std::string address;
    std::list<asker*> known{};
    std::list<asker*> others{};
    [[nodiscard]] std::size_t size() const { return known.size() + others.size(); }
  };
  using place = std::list<group>::iterator;
  [[nodiscard]] place find(const std::string& address);
  [[nodiscard]] bool make_room(const asker& newcomer);
  void finish(place from, std::list<asker*>& of, std::list<asker*>::iterator who, outcome what);

  std::size_t places_;
  std::size_t size_ = 0;
  std::list<group> groups_; ///< the next turn is the first one's; none is empty
};

} // namespace holdfast::api
