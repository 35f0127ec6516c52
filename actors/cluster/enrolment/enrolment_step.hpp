// How far this node is with an enrolment: one state, which carries what its step needs. Loop thread only.
//
//   at_rest -> enrolling -> at_rest                        founded, or refused
//                 |  ^
//                 v  | end_join()                          taken in at once, or taken back
//              entering -> awaiting_vote -> at_rest        taken in
//                               |
//                               v
//                           going_back -> at_rest          not taken in: the old data return
#pragma once

#include "actors/runtime/watched_value.hpp"
#include "nodefiles/join_file.hpp"

#include <optional>
#include <variant>

namespace holdfast::cluster {

struct at_rest {}; ///< alone or a member
/// This node is judged, or founds its cluster, with the data of before.
struct enrolling {
  bool links_off = false; ///< a removed node shows itself to its cluster under its address meanwhile
};
/// Its data move to the backup, and the cluster is asked to take it in.
struct entering {
  join_intent intent;
};
/// Whether the cluster takes it in is found out while the node runs, also after a restart.
struct awaiting_vote {
  join_intent intent;
};
struct going_back {}; ///< a join is taken back that no enrolment waits for

class enrolment_progress {
public:
  using step = std::variant<at_rest, enrolling, entering, awaiting_vote, going_back>;
  using time_point = std::chrono::steady_clock::time_point;

  explicit enrolment_progress(const std::optional<join_intent>& cut_short)
      : step_(cut_short ? step(awaiting_vote{*cut_short}) : step(at_rest{})) {}

  /// An enrolment, or its undoing, changes this node right now.
  [[nodiscard]] bool busy() const { return !is<at_rest>() && !is<awaiting_vote>(); }
  [[nodiscard]] bool returns() const { return is<going_back>(); }
  /// The join that is under way; null: none. Valid until the next change.
  [[nodiscard]] const join_intent* join() const {
    if (const auto* now = std::get_if<entering>(&step_.get()))
      return &now->intent;
    const auto* now = std::get_if<awaiting_vote>(&step_.get());
    return now != nullptr ? &now->intent : nullptr;
  }
  [[nodiscard]] bool links_off() const {
    const auto* now = std::get_if<enrolling>(&step_.get());
    return now != nullptr && now->links_off;
  }

  void begin() { step_.set(enrolling{}); }
  void take_links_off() { step_.set(enrolling{true}); }
  void enter(join_intent intent) { step_.set(entering{std::move(intent)}); }
  /// Nobody works on the enrolment any more; a join goes on by itself.
  void end_enrolment() {
    if (is<enrolling>())
      step_.set(at_rest{});
    else if (const auto* now = std::get_if<entering>(&step_.get()))
      step_.set(awaiting_vote{now->intent});
  }
  /// This node is in, or about to be what it was before.
  void end_join() {
    if (is<entering>())
      step_.set(enrolling{});
    else if (is<awaiting_vote>())
      step_.set(at_rest{});
  }
  void go_back() { step_.set(going_back{}); }
  void end_return() { step_.set(at_rest{}); }

  /// Returns at the next change, at `until`, or on wake().
  boost::asio::awaitable<void> changed(time_point until) { return step_.changed(step_.version(), until); }
  void wake() { step_.wake(); }

private:
  template <class Step>
  [[nodiscard]] bool is() const {
    return std::holds_alternative<Step>(step_.get());
  }

  runtime::watched_value<step> step_;
};

} // namespace holdfast::cluster
