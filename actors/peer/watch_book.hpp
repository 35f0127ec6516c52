// Both sides of the watches between members (messages/watches.hpp): those that actors of this node hold, and those that other members
// hold on actors here. Lives are numbered, and a watch names one. So an end that happens while the link is cut is told when it is
// back, and none is told twice.
//
// Pure. Time is counted in ticks, so none passes while this process stands still.
#pragma once

#include "actors/peer/watch_frames.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace holdfast::peer {

/// How an actor of this node stands.
struct watched_actor {
  std::uint64_t born = 0; ///< lives that began in this run
  std::uint64_t ended = 0;
  bool failed = false;
  std::string last_end; ///< its reason
};

struct watch_end {
  std::string watcher;
  msg::remote_down down;
};

/// Of one actor here, as ACTOR@MEMBER.
struct watch_lists {
  std::vector<std::string> watches;
  std::vector<std::string> watched_by;
};

class watch_book {
public:
  static constexpr std::size_t most_of_a_member = 64;

  /// Answered at once only when that member is watched too often.
  [[nodiscard]] std::vector<watch_end> watch(const msg::watch_order& order);
  void unwatch(const msg::watch_order& order);
  /// What is to be asked at each tick: the member, the question.
  [[nodiscard]] std::vector<std::pair<std::string, watch_question>> questions() const;
  [[nodiscard]] std::vector<watch_end> take(const std::string& from, const watch_answer& answer);
  /// The member is there, although it is too old to answer.
  void hear(const std::string& member);
  /// Ends the watches that were not answered for `patience` ticks, and forgets others' that were not asked for as long.
  [[nodiscard]] std::vector<watch_end> tick(unsigned patience);
  /// Ends all watches on that member as node_lost.
  [[nodiscard]] std::vector<watch_end> lose(const std::string& member, const std::string& reason);
  /// The same for all members, and forgets who watches here.
  [[nodiscard]] std::vector<watch_end> close(const std::string& reason);

  /// `run`: of this daemon. `actor`: nothing when there is none of that name.
  [[nodiscard]] watch_answer answer(const std::string& from, const watch_question& question,
                                    std::uint64_t run, const std::optional<watched_actor>& actor);

  [[nodiscard]] bool empty() const { return own_.empty() && others_.empty(); }
  /// By the name of the actor here.
  [[nodiscard]] std::map<std::string, watch_lists> lists() const;

private:
  struct own_watch {
    msg::watch_order order;
    unsigned silent = 0; ///< ticks
  };

  template <class Test>
  std::vector<watch_end> lose_where(Test test, const std::string& reason);

  std::map<std::uint64_t, own_watch> own_;
  std::uint64_t last_id_ = 0;
  /// Member, its watcher, the actor here; ticks since the last question.
  std::map<std::tuple<std::string, std::string, std::string>, unsigned> others_;
};

} // namespace holdfast::peer
