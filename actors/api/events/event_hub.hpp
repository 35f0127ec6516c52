// Hands events to websocket clients (contract §6). One connection gets an event once however many of its
// registrations match, and only what its identity may get. The text is made once and shared by all who get
// it. With many clients an event is handed out in several turns of the loop, in order. Only clients that registered for its
// type and key are looked at. Event loop only.
#pragma once

#include "actors/api/access/auth.hpp"
#include "actors/api/events/event_registrations.hpp"
#include "actors/api/events/event_text.hpp"
#include "actors/api/http/request_context.hpp"
#include "actors/serving/change_hub.hpp"
#include "net/http/http_exchange.hpp"

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::api {

class event_hub {
public:
  /// Closes a stream whose client should connect again: "service restart" in the registry of RFC 6455.
  static constexpr std::uint16_t try_again = 1012;

  /// Follows the hub of changes for as long as it lives.
  explicit event_hub(change_hub& changes);
  /// Sets the executor for events that take more than one turn of the loop. Before, all are handed out at
  /// once.
  void open(boost::asio::any_io_executor loop) { loop_ = std::move(loop); }

  class session;
  using session_table = std::map<std::uint64_t, std::weak_ptr<session>>; ///< by the id of the stream

  /// One client. Registrations are bounded; a client that does not read is closed, never waited for.
  class session {
  public:
    session(std::shared_ptr<net::websocket> socket, identity_ptr who, event_hub& hub)
        : socket_(std::move(socket)), who_(std::move(who)), kept_(hub.kept_), among_(hub.sessions_),
          registered_(hub.registrations_, who_ ? who_->name() : std::string()) {}
    ~session() { among_->erase(registered_.id()); }
    session(const session&) = delete;
    session& operator=(const session&) = delete;
    /// Acts on one message and answers it with exactly one event of Type `websocket`, after it took effect.
    /// False: the message is no registration and the connection should close.
    bool handle(std::string_view message, msg::log_time now);
    /// For a member, which applies the changes of objects itself (event_relay.hpp).
    void leave_out_changes() { wants_changes_ = false; }

  private:
    friend class event_hub;
    [[nodiscard]] bool may_get(std::string_view type, std::string_view key) const;
    void send(std::shared_ptr<const std::string> text);

    std::shared_ptr<net::websocket> socket_;
    identity_ptr who_;
    const std::optional<event>& kept_;
    std::shared_ptr<session_table> among_;
    registration_table::stream registered_;
    bool closed_ = false;
    bool wants_changes_ = true;
  };
  using session_ptr = std::shared_ptr<session>;

  /// The client is served until the pointer is dropped.
  [[nodiscard]] session_ptr open(std::shared_ptr<net::websocket> socket, identity_ptr who);

  /// Hands out an event that is not a change of an object (posted ones, log lines, logins).
  void publish(const event& e);
  /// As a change that was applied here: it is not relayed to other members.
  void publish_local(const event& e) {
    if (!sessions_->empty())
      take(e, true);
  }
  /// False: publish() drops its events, because those of the active node take their place.
  void hear_own_events(bool hear) { hears_own_ = hear; }
  /// Hands out such an event of the active node, as the text that it came in.
  void publish_relayed(std::string text);

  /// Whoever registers for it within 10 s gets it too: it tells of a change that ended all streams.
  void keep(event e) { kept_ = std::move(e); }

  [[nodiscard]] std::size_t size() const { return sessions_->size(); }

  /// Ends every stream. Clients connect again and so learn that they missed events.
  void close_all(std::uint16_t code, const std::string& why);
  /// A stream has used a quarter of its buffer, or the queue a quarter of its limit. O(streams).
  [[nodiscard]] bool congested() const;
  /// Ends the streams of users whose rights may have changed, because a stream's rights are read when it is
  /// opened.
  void end_outdated(const rights_change& changed);

private:
  /// One event on its way to the sessions.
  struct news {
    std::string_view type;
    std::string_view action;
    std::string_view key;
    std::shared_ptr<const void> source; ///< what the views and make_text refer to
    std::function<std::string(bool blank)> make_text;
    const msg::object_record* owned = nullptr; ///< the changed job; `source` keeps it alive
    std::optional<std::string> agent = {};     ///< the job's machine; read when a machine's token listens
    bool applied = false;                      ///< a change of the store
    std::size_t bytes = 0;                     ///< that it keeps in memory
    std::uint64_t number = 0;
    registration_table::event_slots slots = {};
    std::uint64_t last_served = 0; ///< id of the stream that was looked at last
    /// Made when the first client needs them: the whole text, and the text without the object's `Secret`.
    std::array<std::shared_ptr<const std::string>, 2> texts = {};
    const identity* judged = nullptr; ///< the identity checked last: many sessions share one
    bool allowed = false;
    bool blank = false;
  };

  /// True when a machine's token listens and this is a job of another machine.
  static bool is_foreign(news& one, const identity* from);
  void publish_changes(const msg::changes_ptr& batch);
  void publish_file(const msg::change& change);
  void take(const event& e, bool applied);
  void take(news one);
  void hand_out();
  bool hand_out_oldest(std::size_t& left);
  /// False: the turn is over before all sessions were looked at.
  bool hand_out(news& one, std::size_t& left);

  boost::asio::any_io_executor loop_;
  registration_table registrations_;
  std::optional<event> kept_;
  std::shared_ptr<session_table> sessions_ = std::make_shared<session_table>(); ///< they may outlive this
  std::deque<news> waiting_;
  std::size_t waiting_bytes_ = 0;
  std::uint64_t last_number_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true); ///< asked by turns that were posted
  bool turn_posted_ = false;
  bool hears_own_ = true;
  change_hub::subscription following_;
};

} // namespace holdfast::api
