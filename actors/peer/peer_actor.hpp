// peer: the local face of one remote member while its link is up (architecture §2). It ends with a reason
// when the link is lost, so actors that monitor it get an ordinary down message; `links` makes the next one
// when the link is back. Its sender never waits: a frame that the link cannot take is dropped, and consensus
// repeats itself.
#pragma once

#include "actors/peer/bulk_frame.hpp"
#include "actors/runtime/counting_actor.hpp"
#include "messages/links.hpp"
#include "net/peer/peer_link.hpp"

#include <raft/codec.hpp>

#include <memory>
#include <string>

namespace holdfast::peer {

/// The link this node dialled, and the one the other side did. Either carries frames both ways.
struct link_pair {
  net::peer_link_ptr dialled;
  net::peer_link_ptr accepted;
  /// The link to send on; null while none is up.
  [[nodiscard]] net::peer_link_ptr best() const {
    if (dialled && dialled->up())
      return dialled;
    return accepted && accepted->up() ? accepted : nullptr;
  }
};

/// The newest version of raft messages that may be sent on a link.
[[nodiscard]] inline std::uint8_t raft_version_on(const net::peer_link& link) {
  return link.protocol() >= net::protocol_with_leases ? raft::version_with_lease : raft::protocol_version;
}

/// The links to one member; kept by `links`, read by its peer actor. Loop thread alone.
struct member_links {
  link_pair raft;
  link_pair bulk;
};
using member_links_ptr = std::shared_ptr<member_links>;

class peer_impl final : public runtime::counting_actor<msg::peer_actor::base> {
public:
  peer_impl(caf::actor_config& cfg, runtime::card_ptr card, member_links_ptr links)
      : counting_actor(cfg, std::move(card)), links_(std::move(links)) {}

  behavior_type make_behavior() override {
    return {
        [this](msg::frame_atom, const msg::frame_ptr& frame) { send_raft(*frame); },
        [this](msg::frame_atom, const msg::frame_parts& parts) {
          const auto link = links_->raft.best();
          if (link && raft::version_of(*parts.front()) <= raft_version_on(*link))
            link->send_parts(frame_raft, parts);
        },
        [this](msg::chunk_atom, const msg::snapshot_bytes_ptr& chunk) {
          // Chunks on a second connection would overtake those under way, and the member would drop them.
          auto link = chunk_link_.lock();
          if (!link || !link->up())
            chunk_link_ = link = links_->bulk.best();
          if (link)
            link->send(frame_chunk, 0, encode_chunk(*chunk));
        },
    };
  }

protected:
  void describe_state(runtime::actor_state& out) const override;
  void abandon() override { links_.reset(); }

private:
  /// A heartbeat behind a large entry would come too late on a slow link. So a copy of it takes the connection
  /// that the member dialled, which carries nothing else in this direction. The first one is still sent, since
  /// the other connection may be dead without this node knowing yet.
  void send_raft(const std::string& frame) {
    const auto link = links_->raft.best();
    if (!link)
      return;
    send_raft_on(*link, frame);
    if (frame.size() >= large_frame_bytes)
      large_frame_at_ = std::chrono::steady_clock::now();
    const auto& other = links_->raft.accepted;
    if (other && other != link && raft::is_heartbeat(frame) && (link->congested() || follows_large_frame()))
      send_raft_on(*other, frame);
  }
  /// On a narrow link, far less than a congested connection delays a heartbeat, and the kernel does not see the buffers of a
  /// tunnel or proxy. The interval keeps the copies cheap where read rounds are frequent.
  bool follows_large_frame() {
    const auto now = std::chrono::steady_clock::now();
    if (now - large_frame_at_ > std::chrono::seconds(3) || now - copied_at_ < std::chrono::milliseconds(15))
      return false;
    copied_at_ = now;
    return true;
  }
  static void send_raft_on(net::peer_link& link, const std::string& frame) {
    // The member may have been restarted with an older program since this was written.
    if (raft::version_of(frame) <= raft_version_on(link))
      link.send(frame_raft, 0, frame);
  }

  static constexpr std::size_t large_frame_bytes = 4096;

  member_links_ptr links_;
  std::chrono::steady_clock::time_point large_frame_at_;
  std::chrono::steady_clock::time_point copied_at_;
  std::weak_ptr<net::peer_link> chunk_link_;
};

} // namespace holdfast::peer
