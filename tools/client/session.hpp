// One conversation with a server: checks its certificate, logs in, keeps tokens, tries other members when one
// does not answer, and turns error bodies into text.
//
// Blocking and single-threaded: the CLI has nothing else to do while it waits.
#pragma once

#include "tools/client/local_member.hpp"
#include "tools/client/node_memory.hpp"
#include "tools/client/settings.hpp"
#include "tools/client/socket_set.hpp"
#include "tools/client/transport.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace holdfast::cli {

class session {
public:
  session(settings s, std::shared_ptr<transport> how);
  session(const session&) = delete;
  session& operator=(const session&) = delete;

  /// A reply with status < 400 (304 included). Throws failure with error_text otherwise.
  reply call(request what);
  /// The same, but any status is handed back.
  reply call_any(request what);

  [[nodiscard]] document get(const std::string& path, query parameters = {});
  [[nodiscard]] document send(const std::string& method, const std::string& path, const std::string& body,
                              query parameters = {});
  /// Any member may answer. Throws broken_off when the answer ends early, and error_answer.
  void download(request what, const answer_sink& sink);
  /// One try at the server that answered last; any status is handed back. Throws no_answer.
  reply send_body(request what, body_source body);
  /// True for a server that knows resumable uploads and repeated requests. Finds one that answers.
  [[nodiscard]] bool finds_holdfast();
  /// Servers that may take a request in place of the one that answered last.
  [[nodiscard]] std::vector<std::string> other_members();
  /// From now on that server is asked first.
  void turn_to(const std::string& endpoint) {
    endpoint_ = endpoint;
    silent_.clear();
  }
  void pause(std::chrono::milliseconds span) { how_->pause(span); }
  void watch(const std::string& path, const std::string& first,
             const std::function<bool(const std::string&)>& each);
  /// As watch(), but `each` can send further frames.
  void exchange(const std::string& path, const std::string& first, const frame_responder& each);
  /// As watch(), but once the stream has worked it reconnects, also to other members, and calls `resumed` each time. Gives up
  /// when the credentials are refused or no server responds for a minute.
  void keep_watching(const std::string& path, const std::string& first,
                     const std::function<bool(const std::string&)>& each,
                     const std::function<void()>& resumed);
  /// The log's stream of the server that answers (transport::follow).
  void follow(const msg::stream::hello& hello, const frame_taker& take);

  [[nodiscard]] const settings& config() const { return settings_; }
  /// The server that answers, once it was logged in to.
  [[nodiscard]] const std::string& endpoint();
  /// All members as the server tells them (system/consensus/peers); what it says of their certificates is
  /// remembered.
  [[nodiscard]] document members();
  /// The settings for speaking to a member out of members(): the same user, and only the certificate that the
  /// cluster told.
  [[nodiscard]] settings settings_for(const value& member) const;

  /// Why that server did not answer a session that looks (settings::looks); empty: it did, or was not asked.
  [[nodiscard]] std::string silence_of(const std::string& endpoint) const;

  /// Some server was asked, and none has answered.
  [[nodiscard]] bool all_were_silent() const { return !silent_.empty() && !answered_; }

  /// A websocket to a server of this cluster, as this user. The certificates that this session believes there are believed,
  /// and `told`: the one that the cluster has told of that member, if any.
  [[nodiscard]] socket_target socket_to(const std::string& endpoint, const std::string& told, request what);
  /// Gets a new token. False when the user has given the token, or no member gives one.
  [[nodiscard]] bool log_in_again();
  /// Gets a token from a member that takes the present one for expired. Its clock is ahead, so the others accept its token too.
  /// False if there is none; the present one is then kept.
  [[nodiscard]] bool log_in_at(const std::string& member_url);
  /// The last login failed because of the user name or password.
  [[nodiscard]] bool password_refused() const { return password_refused_; }
  /// The last connection failed because of the server's certificate.
  [[nodiscard]] bool certificate_refused() const { return refused_; }
  /// SHA-256 of the certificate that the named endpoint presented last.
  [[nodiscard]] const std::string& endpoint_certificate() const { return home_certificate_; }
  /// From now on nothing is told or asked at the terminal.
  void leave_person_alone() { settings_.person = {}; }

  /// Call this when the CLI itself has added a member: the next command asks for them all.
  void expect_new_members();

  /// Call this when the CLI itself has given the server another certificate: it is believed from now on.
  void believe(const std::string& fingerprint);

  /// Call this when the CLI itself has removed that server from the cluster: it may come back with another
  /// certificate.
  void forget(const std::string& endpoint) const { memory_.forget(endpoint); }

private:
  using sender = std::function<reply(const std::string& address)>;
  void connect();
  bool try_endpoint(const std::string& endpoint, bool last);
  bool try_cached_token();
  bool try_token(const std::string& token);
  [[nodiscard]] bool may_use_local_token() const;
  bool try_local_token();
  bool try_cluster_token();
  void remember_local_token();
  void fetch_token();
  void begin_with(const std::string& endpoint);
  void decorate(request& what) const;
  /// Connects first, which may change endpoint_.
  [[nodiscard]] request stream_request(const std::string& path, query parameters = {});
  [[nodiscard]] std::string authorization() const;
  [[nodiscard]] std::string judge(const std::string& shown, const std::string& authority);
  reply reach(const request& what, const sender& send);
  /// As reach(), but repeats the request with root's new credential if the cluster has replaced the old one.
  reply reach_logged_in(request& what, const sender& send);
  [[nodiscard]] bool renew_local_token();
  reply reach_once(const request& what, const sender& send);
  [[nodiscard]] std::vector<std::string> addresses(const request& what) const;
  void after_answer(const std::string& address, const request& what, const reply& answer);
  void meet(const std::string& shown);
  void ask_members(const std::string& shown);
  void learn(const std::string& shown, const value& peers);
  [[nodiscard]] bool vouched_for(const std::string& shown);
  [[nodiscard]] bool accept_renewal(const std::string& address, std::string shown);
  reply ask_witness(const std::string& witness, const request& what);

  settings settings_;
  std::shared_ptr<transport> how_;
  node_memory memory_;
  known_node known_;          ///< what is remembered of home_
  std::string home_;          ///< the server as the user named it
  std::string endpoint_;      ///< the server that answers: home_ or another member
  std::string asked_;         ///< the server that a connection is being made to
  std::string shown_;         ///< the certificate seen there
  bool refused_ = false;      ///< the connection failed because of that certificate
  bool patient_ = true;       ///< there is no other endpoint to try
  bool honours_keys_ = false; ///< the server knows a repeated write by its Idempotency-Key
  bool answered_ = false;
  bool password_refused_ = false;
  std::string token_;
  std::string last_error_;
  local_member local_;
  std::string home_certificate_;              ///< as last seen
  std::map<std::string, std::string> silent_; ///< silence_of(), by place_of()
};

} // namespace holdfast::cli
