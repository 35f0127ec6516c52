// A node that is a member, and that the others refuse all the same: raft/member.key was lost, or came from an old
// backup, and maybe its roots are old too. It proves itself by what an operator gave it, as a newcomer does, and
// stays the member it is, with its log (TLS-08).
#include "actors/cluster/enrolment/join.hpp"

#include "crypto/trust_roots.hpp"
#include "util/log_line.hpp"

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;

} // namespace

awaitable<msg::cluster_answer> join::renew(msg::ha_state posted) {
  join_intent who; // of a join it has what the active is told
  who.join_url = posted.consensus_join;
  who.raft_id = known_.own_raft_id();
  who.incarnation = known_.incarnation;
  who.state = *known_.state;
  who.state.roots = posted.roots;
  who.state.token = posted.token;
  std::string why;
  auto url = net::parse_url(who.join_url, 8092, why);
  if (!url || posted.roots.empty() || posted.token.empty())
    co_return refused(outcome::invalid,
                      "ConsensusJoin, Roots or Token of the introduction are missing: get a new one");
  net::http_client client(config_.executor, {});
  const auto stranger = co_await prove(client, who);
  if (!stranger.empty())
    co_return refused(outcome::bad_peer, stranger);
  auto told = co_await tell_active(client, who, msg::admission_phase::renew);
  if (!told.ok())
    co_return told;
  auto next = *known_.state; // which may have changed meanwhile
  next.roots =
      posted.roots; // whatever this node believes by now: somebody may have given it roots of his own
  next.token = posted.token;
  const auto unsaved = co_await files_.keep_state(std::move(next));
  if (!unsaved.empty())
    co_return refused(outcome::unavailable, "The new trust roots could not be saved: " + unsaved);
  known_.told_out = false;
  const auto unlinked = co_await links_.set_up();
  if (!unlinked.empty())
    co_return refused(outcome::unknown, "The links to the other members could not be set up: " + unlinked);
  msg::log_line("member_renewed").with("raft_id", who.raft_id).info();
  co_return told;
}

} // namespace holdfast::cluster
