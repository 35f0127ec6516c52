// Carries out changes of role, step by step, each on the disk before the next one: after a crash the next start goes on. Also
// knows the other nodes: asks each for its epoch once a second, and answers them. Nothing is promoted by itself.
//
//   role_keeper.cpp     what this node is, and what it shows of it
//   role_following.cpp  whom a passive follows, and what it has reached
//   role_changes.cpp    promotion, and giving the role up
//   role_probing.cpp    clones, second active nodes, and the position for a backup
//   role_store.cpp      raft/standby.json, and the records of the pair in the store
//
// Requirements: SYN-07, SYN-09, SYN-10, SYN-11, SYN-12.
#pragma once

#include "actors/standby/roles/role_plan.hpp"
#include "actors/standby/standby_part.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace holdfast::standby {

class gate_keeper;
class stream_list;

class role_keeper : public standby_part {
public:
  role_keeper(const standby_tools& with, gate_keeper& gate, stream_list& streams);
  ~role_keeper();

  /// Looks at the files and the store, and goes on with what was under way.
  void open();
  /// Called by the room twice a second and after poke().
  void look();
  boost::asio::awaitable<msg::standby_answer> change(msg::change_standby_role wish);
  boost::asio::awaitable<msg::standby_answer> answer_epoch(msg::ask_epoch question);
  boost::asio::awaitable<msg::standby_answer> confirm_position();
  /// Adds the registered nodes that have had no stream since this node serves.
  void show(msg::standby_status& into) const;
  /// This node followed a fork to its end (fork_healer), or had its first copy: its record says so from now on. False: it could
  /// not be written, or a change of role is under way.
  boost::asio::awaitable<bool> note(msg::role_record record);

private:
  struct state;
  using work_t = boost::asio::awaitable<void>;
  /// For people: why it did not work; empty: it did.
  using failure_t = boost::asio::awaitable<std::string>;
  using answer_t = boost::asio::awaitable<msg::standby_answer>;

  // What this node is.
  work_t start();
  /// An active node that was just started, or slept: it serves once no other node says that it was overtaken.
  work_t ask_before_serving(std::chrono::milliseconds limit);
  void tell_whom_it_waits_for();
  work_t look_at_log_end();
  void serve();
  void serve_on();
  /// Nothing is served and the virtual address goes, from this moment.
  void stop_serving(msg::write_bar why);
  void show_place();
  work_t free_address();
  /// The highest one that this node has heard of.
  [[nodiscard]] msg::epoch newest_epoch() const;
  void look_at_others();
  work_t step_aside(msg::epoch newer);
  void leave_pair();
  void come_back();
  void set_trouble(std::string text);
  void probe_if_due();
  work_t probe(std::string url);

  // Following.
  void follow();
  void note_copy();
  [[nodiscard]] bool may_have_missed_writes() const;
  [[nodiscard]] std::pair<std::string, std::string> whom_to_follow() const;

  // Changes of role.
  [[nodiscard]] std::vector<heard_epoch>
  heard_and_followed(std::chrono::steady_clock::time_point since = {}) const;
  /// False: the store has not come up to the end of the log.
  boost::asio::awaitable<bool> learn_others();
  work_t await_demotion();
  answer_t carry_out(const role_answer& plan, const msg::change_standby_role& wish);
  answer_t give_up(bool force, bool dry_run, std::string warning);
  answer_t take_over(bool force, std::string warning);
  answer_t take_over_alone(bool force, std::string warning);
  /// Nothing was heard within the last second of a node that is active or has yielded.
  [[nodiscard]] bool is_source_silent() const;
  /// Until the store has applied the whole log, which large entries may take a while. False: not within 5 s.
  boost::asio::awaitable<bool> await_store();
  boost::asio::awaitable<std::uint64_t> missing_content();
  /// Of an active node that lost what `better` has. False: the role could not be written to the disk.
  boost::asio::awaitable<bool> await_decision(heard_epoch better);
  void begin_following();
  failure_t have_it_step_down();
  failure_t fetch_the_rest();
  /// Each of its steps may be the last one before a crash; it begins where raft/standby.json says.
  failure_t promote(bool forced);
  work_t go_on_promoting();
  failure_t begin_epoch();
  failure_t lead();
  boost::asio::awaitable<bool> take_address_off();
  work_t rest(std::chrono::milliseconds span) const;
  [[nodiscard]] msg::standby_answer done(std::string warning) const;

  // Disk and store.
  boost::asio::awaitable<bool> keep(msg::role_record record, const char* step);
  work_t read_records();
  boost::asio::awaitable<bool> write_records(bool with_fence);
  void keep_records_right();

  std::shared_ptr<state> state_;
};

} // namespace holdfast::standby
