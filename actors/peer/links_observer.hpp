// Where each frame that arrives from a member goes. For links_actor.cpp alone.
#pragma once

#include "actors/peer/links_actor.hpp"
#include "actors/peer/supervisor_frames.hpp"

#include <raft/codec.hpp>

#include <map>
#include <memory>
#include <string>
#include <utility>

namespace holdfast::peer {

/// Called by net on the loop thread, outside any actor: it passes things on and decides nothing.
class links_impl::observer final : public net::peer_observer {
public:
  observer(caf::actor owner, const links_config& config)
      : owner_(std::move(owner)), consensus_(config.consensus), vip_(config.vip), files_(config.files),
        supervisor_(config.supervisor), limits_(config.limits) {}

  void on_link_up(const net::peer_link_ptr& link) override {
    tell({.what = link_event::kind::up,
          .peer = link->peer_id(),
          .purpose = link->purpose(),
          .dialled = link->dialled(),
          .trouble = {},
          .link = link,
          .reason = {}});
  }

  void on_frame(net::peer_link& link, const net::peer_frame& frame) override {
    if (frame.type == frame_raft && link.purpose() == net::link_purpose::raft) {
      // A member speaks for itself alone, whatever its frame says.
      const auto sender = raft::peek_sender(frame.body);
      if (!sender || to_string(*sender) != link.peer_id())
        return link.close("a frame that names another sender");
      auto bytes = std::make_shared<const std::string>(frame.body);
      if (raft::is_heartbeat(frame.body))
        heartbeats_[link.peer_id()] = {bytes, std::chrono::steady_clock::now()};
      caf::anon_send(consensus_, msg::frame_atom::value, std::move(bytes));
    } else if (frame.type == frame_chunk && link.purpose() == net::link_purpose::bulk) {
      auto chunk = decode_chunk(frame.body, limits_);
      if (!chunk)
        return link.close("a malformed snapshot chunk");
      caf::anon_send(consensus_, msg::chunk_atom::value,
                     std::make_shared<const msg::snapshot_bytes>(std::move(*chunk)));
    } else if (frame.type == frame_digest && frame.body.size() <= max_digest) {
      caf::anon_send(caf::actor_cast<caf::actor>(consensus_), msg::digest_atom::value, link.peer_id(),
                     std::string(frame.body));
      if (vip_)
        caf::anon_send(vip_, msg::digest_atom::value, link.peer_id(), std::string(frame.body));
    } else if (frame.type == frame_summaries && frame.body.size() <= max_summaries &&
               link.protocol() >= net::protocol_that_skips) {
      caf::anon_send(caf::actor_cast<caf::actor>(consensus_), msg::summary_atom::value, std::string(frame.body));
    } else if (frame.type == frame_notice && frame.body.size() <= max_notice) {
      if (vip_)
        caf::anon_send(vip_, msg::notice_atom::value, link.peer_id(), std::string(frame.body));
    } else if (frame.type == frame_ticket && frame.body.size() <= max_ticket) {
      if (vip_)
        caf::anon_send(vip_, msg::ticket_atom::value, link.peer_id(), std::string(frame.body));
    } else if (frame.type == frame_handled) {
      if (const auto news = decode_handled(frame.body))
        caf::anon_send(owner_, msg::handled_atom::value, link.peer_id(), *news);
    } else if (frame.type == frame_files && frame.body.size() <= max_files) {
      if (files_)
        caf::anon_send(files_, msg::frame_atom::value, link.peer_id(),
                       std::make_shared<const std::string>(frame.body));
    } else if ((frame.type == frame_watch || frame.type == frame_down) && frame.body.size() <= max_watch &&
               link.protocol() >= net::protocol_that_skips) {
      caf::anon_send(owner_, msg::watch_atom::value, link.peer_id(), frame.type, std::string(frame.body));
    } else if (frame.type == frame_supervise && frame.body.size() <= max_supervise &&
               link.protocol() >= net::protocol_that_skips) {
      if (auto message = decode_supervisor_message(frame.body); message && supervisor_)
        caf::anon_send(supervisor_, msg::supervise_atom::value, link.peer_id(), std::move(*message));
    } else if (frame.type <= frame_newest || link.protocol() < net::protocol_that_skips) {
      link.close("a frame of an unknown type, or out of its bounds");
    } // else: a newer program sent it, and must do without an answer
  }

  /// On a narrow link, heartbeats wait behind an entry that takes longer than the election timeout. Its bytes show that the leader
  /// runs, so the last heartbeat is delivered again. Raft tolerates duplicates, and the response to an old round extends no lease.
  void on_partial_frame(net::peer_link& link) override {
    const auto last = heartbeats_.find(link.peer_id());
    const auto now = std::chrono::steady_clock::now();
    if (link.purpose() != net::link_purpose::raft || last == heartbeats_.end() || now - last->second.at < limits_.heartbeat_interval)
      return;
    last->second.at = now;
    caf::anon_send(consensus_, msg::frame_atom::value, last->second.frame);
  }

  void on_link_down(net::peer_link& link, std::string_view reason) override {
    heartbeats_.erase(link.peer_id());
    tell({.what = link_event::kind::down,
          .peer = link.peer_id(),
          .purpose = link.purpose(),
          .dialled = link.dialled(),
          .trouble = {},
          .link = nullptr,
          .reason = std::string{reason}});
  }

  void on_dial_failed(const std::string& peer, net::link_purpose purpose, net::dial_trouble trouble,
                      const std::string& message) override {
    tell({.what = link_event::kind::dial_failed,
          .peer = peer,
          .purpose = purpose,
          .dialled = true,
          .trouble = trouble,
          .link = nullptr,
          .reason = message});
  }

  void on_hello_refused(const std::string& peer, net::link_purpose purpose, net::hello_verdict verdict,
                        const std::string& message) override {
    tell({.what = link_event::kind::dial_failed,
          .peer = peer,
          .purpose = purpose,
          .dialled = true,
          .trouble = net::dial_trouble::hello,
          .link = nullptr,
          .reason = message,
          .refusal = verdict});
  }

private:
  struct delivered_heartbeat {
    msg::frame_ptr frame;
    std::chrono::steady_clock::time_point at;
  };

  void tell(link_event event) {
    caf::anon_send(owner_, event_atom::value, std::make_shared<const link_event>(std::move(event)));
  }

  caf::actor owner_;
  msg::consensus_actor consensus_;
  msg::vip_actor vip_;
  msg::files_actor files_;
  msg::supervisor_channel supervisor_;
  raft::limits limits_;
  std::map<std::string, delivered_heartbeat> heartbeats_; ///< by raft ID
};

} // namespace holdfast::peer
