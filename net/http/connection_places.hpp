// Counts a server's connections, and chooses which one ends when there are too many, so that no client can
// take them all. Strangers count by address, users who have proven who they are by name. Members of the
// cluster count by themselves. Pure; one thread.
#pragma once

#include "util/limit_values.hpp"

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <string>

namespace holdfast::net {

struct place_limits {
  std::size_t strangers = msg::limit_of::strangers;
  std::size_t strangers_an_address = msg::limit_of::strangers_an_address;
  std::size_t clients = msg::limit_of::clients;
  std::size_t guaranteed = 0; ///< a user with no more connections never loses a busy one
};

/// The limits for a process that may have so many files open: three eighths of them stay for the log, the
/// members and their connections. Clients get at most half of `memory`, in bytes, and strangers an eighth.
[[nodiscard]] place_limits places_within(std::size_t open_files, std::uint64_t memory = UINT64_MAX);

class connection_places {
  struct holder;

public:
  /// One connection. It leaves by itself when it is destroyed, before the places are.
  class place {
  public:
    explicit place(connection_places& among) : among_(&among) {}
    virtual ~place() {
      if (of_ != nullptr)
        among_->leave(*this);
    }
    place(const place&) = delete;
    place& operator=(const place&) = delete;
    /// Others need the room: the connection must end soon. It does not count any more, and may not use the
    /// places from inside this call.
    virtual void give_way() = 0;
    /// It has not had the time to send its first request.
    [[nodiscard]] virtual bool is_newcomer() const { return false; }

  private:
    friend class connection_places;
    connection_places* among_;
    holder* of_ = nullptr; ///< null: not counted
    std::list<place*>::iterator at_;
    bool busy_ = false;
  };

  explicit connection_places(place_limits limits) : limits_(limits) {}

  /// Adds a connection of a stranger. When its address has too many idle connections, the longest idle one gives way,
  /// unless all are newcomers. When all strangers together have too many, the address that has most loses one, an idle
  /// one if possible. Among equal addresses the one that came first loses.
  void enter(place& one, const std::string& address);
  /// The connection is this user's from now on. Above four fifths of the limit one connection gives way: the
  /// longest idle one of the user who has most. False, and nothing changed: there is no room, and nobody has
  /// more than both this user and the guaranteed number.
  [[nodiscard]] bool belongs_to(place& one, const std::string& user);
  /// The connection is a member's, which always finds room.
  void of_member(place& one);
  void leave(place& one);
  /// Applies the limit of each address to connections that were newcomers when it was exceeded.
  void trim();

  /// A request is worked on: idle ones go first.
  void busy(place& one) { move(one, true); }
  void idle(place& one) { move(one, false); }

  [[nodiscard]] bool stranger(const place& one) const;
  /// Idle connections should not stay long.
  [[nodiscard]] bool crowded() const { return clients_.count * 5 >= limits_.clients * 4; }
  [[nodiscard]] std::size_t strangers() const { return strangers_.count; }
  [[nodiscard]] std::size_t clients() const { return clients_.count; }

private:
  struct crowd;
  struct holder {
    crowd* among = nullptr;
    std::string name;
    std::list<place*> idle; ///< longest first
    std::list<place*> busy;
    std::uint64_t latest = 0; ///< number of the connection that came last
    [[nodiscard]] std::size_t size() const { return idle.size() + busy.size(); }
  };
  struct crowd {
    std::map<std::string, holder> by_name;
    std::size_t count = 0;
  };

  static holder& holder_of(crowd& among, const std::string& name);
  static holder* greediest(crowd& among);
  static place* longest_idle(const holder& of);
  void put(place& one, holder& into);
  static void move(place& one, bool busy);
  void send_away(place& one);
  bool make_room(const std::string& newcomer);

  place_limits limits_;
  std::uint64_t number_ = 0; ///< of the latest connection
  crowd strangers_;
  crowd clients_;
  crowd members_;
};

} // namespace holdfast::net
