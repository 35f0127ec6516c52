// The API's side of the fast path (net/http/fast_session.hpp, architecture §2). A session answers requests for single objects that
// come with the credential of the request before, on a node that serves. The first loop has checked that credential; the session
// ends when it expires or anybody's rights change.
//
// Sessions of a passive member only read. They stay on the first loop, as do those for requests that a member forwards.
//
// A connection that stays busy gets its sessions on further loops. These read, and update one object at a time. They leave to the
// first loop whatever changes rights, so that it knows of such a write before its answer leaves; and whatever adds, deletes or
// links objects or searches the store, so that such plans see each other.
//
// Calls come from the first loop, unless they say otherwise.
#pragma once

#include "actors/api/fast/contested_objects.hpp"
#include "actors/api/forward/read_rounds.hpp"
#include "actors/api/http/router.hpp"
#include "actors/api/system/system_services.hpp"
#include "net/http/fast_session.hpp"
#include "net/loop_pool.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <vector>

namespace holdfast::api {

struct request_loops {
  std::shared_ptr<net::loop_pool> pool; ///< null: there is no fast path
  /// The way of a further loop to the store.
  std::function<std::shared_ptr<store_client>(boost::asio::io_context&)> store_for{};
};

/// Whether a request asks for nothing that only the whole way knows: no query, and none but the most common header fields. Pure.
[[nodiscard]] bool is_plain(const net::http_head& head);

class fast_path {
public:
  /// The references are borrowed and outlive this.
  fast_path(system_services& first, const router& routes, read_rounds& reads, request_loops loops);

  /// See net::fast_session_maker. The session holds `owner`, which keeps this object.
  [[nodiscard]] std::unique_ptr<net::fast_session> offer(const net::http_head& last, bool steady,
                                                         std::shared_ptr<void> owner);
  /// No session that was offered so far takes another request.
  void end_sessions() { ++endings_; }
  [[nodiscard]] fast_figures figures() const;
  /// See services::note_contention(). Any loop.
  void contest(const msg::transaction& lost, bool costly);

private:
  class session;
  /// What a further loop has for itself.
  struct further_services final : services {
    further_services(fast_path& owner, std::shared_ptr<store_client> loop_store);
    first_loop_services& first_loop() override { throw needs_first_loop(); }
    bool may_propose(const msg::transaction& tx, const msg::object_view& view, bool dependent) const override {
      return !dependent && of.fits_further_loop(tx, view);
    }
    void note_contention(const msg::transaction& tx, bool costly_plan) override { of.contest(tx, costly_plan); }

    fast_path& of;
    const std::shared_ptr<store_client> owned_store;
  };
  struct loop_state {
    std::unique_ptr<further_services> further; ///< null on the first loop
    std::uint64_t answered = 0;
  };

  [[nodiscard]] services& services_of(std::size_t loop);
  // Any loop.
  [[nodiscard]] bool fits_further_loop(const msg::transaction& tx, const msg::object_view& before) const;

  system_services& first_;
  const router& routes_;
  read_rounds& reads_;
  request_loops loops_;
  std::vector<loop_state> states_ = std::vector<loop_state>(1); ///< by loop
  std::atomic<std::uint64_t> endings_{0};
  std::atomic<std::uint64_t> contests_{0};
  contested_objects contested_;
};

} // namespace holdfast::api
