// The room itself: makes the parts, gives each what concerns it, and lets them look again when something changed. It decides
// nothing. Event loop only.
#pragma once

#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/standby/fork/fork_healer.hpp"
#include "actors/standby/gate/gate_keeper.hpp"
#include "actors/standby/roles/role_keeper.hpp"
#include "actors/standby/sink/contact_host.hpp"
#include "actors/standby/sink/pair_certificate.hpp"
#include "actors/standby/standby_part.hpp"
#include "actors/standby/streams/stream_list.hpp"

#include <memory>
#include <optional>

namespace holdfast::standby {

class standby : public std::enable_shared_from_this<standby> {
public:
  explicit standby(standby_config config);

  /// See msg::standby_actor.
  void on_changes(const msg::changes_ptr& batch);
  void on_synced(std::uint64_t index, const msg::log_piece_ptr& added);
  void on_sink(const msg::sink_news_ptr& news);
  void on_stream(msg::stream_offer_ptr offer);
  boost::asio::awaitable<msg::standby_answer_ptr> call(msg::standby_call_ptr what);
  boost::asio::awaitable<msg::standby_status_ptr> status();
  boost::asio::awaitable<msg::content_copies> spread(msg::blob what);

  /// Somebody here waits for the log to grow.
  [[nodiscard]] bool wants_syncs() const { return facts_.paired || !facts_.streams.empty(); }
  /// Looks at everything again, once for all calls of one turn of the loop.
  void poke();
  void describe_state(runtime::actor_state& out) const;
  /// The actor ended: nothing more begins.
  void close();

private:
  struct parts {
    explicit parts(const standby_tools& with);
    stream_list streams;
    gate_keeper gate;
    role_keeper roles;
    fork_healer forks;
    contact_host contacts;
    pair_certificate certificate;
    std::chrono::steady_clock::time_point next_holder{};
  };
  /// What this node held before it was in a pair goes to `backup/`; the next life begins with an empty log.
  void put_own_data_away();
  /// Made at the first use: a constructor has no shared_ptr to itself yet.
  parts& work();

  standby_config config_;
  standby_facts facts_;
  std::optional<parts> parts_;
  bool look_pending_ = false;
  bool own_data_goes_ = false; ///< to backup/, by the next life
};

} // namespace holdfast::standby
