// `ha init` and `ha join`: they infer settings, run checks and then call the ordinary enrolment. Loop thread only.
#pragma once

#include "actors/cluster/enrolment/enrolment.hpp"
#include "actors/cluster/setup/preflight.hpp"
#include "nodefiles/join_token.hpp"

namespace holdfast::cluster {

class node_setup : cluster_part {
public:
  node_setup(const cluster_tools& with, enrolment& enrols)
      : cluster_part(with), enrols_(enrols), checks_(with),
        secret_hash_(with.config.loaded->join ? with.config.loaded->join->token_hash : "") {}

  /// Why the node may not join that cluster, or an empty string.
  using cluster_check = std::function<std::string(const msg::introduction&)>;

  answer_t init(msg::init_cluster call);
  /// Returns once the cluster has admitted this node. The answer is pending while it catches up.
  answer_t join_with_token(msg::join_cluster call, cluster_check check = {});
  answer_t progress(msg::get_join_progress call);
  /// Tries cluster_config::join_token_file until this node is a member.
  boost::asio::awaitable<void> join_unattended();

private:
  /// Adds this node's addresses to the cluster's settings in `state`. `neighbor` is as in choose_address().
  [[nodiscard]] msg::result<void> place(msg::ha_state& state, const msg::node_options& options,
                                        const host_facts& host, const std::string& neighbor) const;
  [[nodiscard]] bool is_member() const;
  /// Fails if a repeated command asks for other settings than this member has.
  [[nodiscard]] msg::cluster_answer compare(const msg::node_options& options) const;
  answer_t create(const msg::init_cluster& call, msg::ha_state state);
  answer_t await_service();
  /// `granted` gets what the token was exchanged for.
  answer_t attempt_join(const msg::join_cluster& call, const join_token& token, const cluster_check& check,
                        std::optional<msg::join_grant>& granted);
  answer_t fetch_grant(const msg::join_cluster& call, const join_token& token, bool remove);
  answer_t require_no_data();
  answer_t report_join(const msg::node_options& options, const std::string& replace, const join_token& token);

  enrolment& enrols_;
  preflight checks_;
  std::string secret_hash_; ///< of the token of the latest join
};

} // namespace holdfast::cluster
