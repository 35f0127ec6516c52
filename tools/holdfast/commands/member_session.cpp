#include "tools/holdfast/commands/member_session.hpp"

#include "tools/client/documents/json_access.hpp"
#include "tools/client/documents/printable.hpp"
#include "util/http_status.hpp"

#include <utility>

namespace holdfast::cli {

namespace {

/// How to reach a member through the server that the user named.
struct member_relay {
  std::string member_id;
  socket_target server; ///< its address, the check of its certificate, and a request for its ConsensusID
  std::function<std::shared_ptr<transport>()> make_transport;
  std::shared_ptr<std::atomic<bool>> preferred; ///< context::prefers_relay
  std::string direct_error;                     ///< why the member's address has failed already; may be empty
};

/// Sends each request to the member's own address or through the relay, and tries the other route if the first fails.
/// A change takes the second route only if nothing was sent on the first.
class member_transport final : public transport {
public:
  explicit member_transport(member_relay relay) : relay_{std::move(relay)}, direct_{relay_.make_transport()} {}

  void check_servers(const std::string& ca_file, judge says) override {
    direct_->check_servers(
        ca_file, [this, says = std::move(says)](const std::string& shown, const std::string& authority) {
          auto why = says(shown, authority);
          wrong_certificate_ = !why.empty();
          return why;
        });
  }
  void be_brief(std::chrono::milliseconds limit) override {
    limit_ = limit;
    direct_->be_brief(limit);
  }
  void pause(std::chrono::milliseconds span) override { direct_->pause(span); }

  reply perform(const std::string& endpoint, const request& what) override {
    const bool relay_first = *relay_.preferred;
    std::string first_error;
    try {
      return relay_first ? relayed(what) : direct(endpoint, what);
    } catch (const no_answer& lost) {
      // A member that accepted a read and hangs is not asked twice. A wrong certificate must be reported.
      if (wrong_certificate_ || (lost.sent && !(relay_first && what.method == "GET")))
        throw;
      first_error = lost.what();
    }
    try {
      return relay_first ? direct(endpoint, what) : relayed(what);
    } catch (const no_answer& lost) {
      const std::string second_error = lost.what();
      throw no_answer{(relay_first ? second_error : first_error) + "; nor through " + relay_.server.endpoint +
                          ": " + (relay_first ? first_error : second_error),
                      lost.sent};
    }
  }

  void watch(const std::string& endpoint, const request& what, const std::string& first,
             const std::function<bool(const std::string&)>& each) override {
    if (streams_through_relay(what))
      return server().watch(relay_.server.endpoint, what, first, each);
    direct_->watch(endpoint, what, first, each);
  }
  void exchange(const std::string& endpoint, const request& what, const std::string& first,
                const frame_responder& each) override {
    if (streams_through_relay(what))
      return server().exchange(relay_.server.endpoint, what, first, each);
    direct_->exchange(endpoint, what, first, each);
  }
  std::string get_unverified(const std::string& endpoint, const std::string& path) override {
    return direct_->get_unverified(endpoint, path);
  }
  reply download(const std::string& endpoint, const request& what, const answer_sink& sink) override {
    return direct_->download(endpoint, what, sink);
  }
  reply upload(const std::string& endpoint, const request& what, const body_source& body) override {
    return direct_->upload(endpoint, what, body);
  }

private:
  /// The console stream of any member serves all members.
  [[nodiscard]] bool streams_through_relay(const request& what) const {
    return last_was_relayed_ && what.path.ends_with("/system/console");
  }

  transport& server() {
    if (!server_) {
      server_ = relay_.make_transport();
      server_->check_servers(relay_.server.ca_file, relay_.server.says);
      if (limit_.count() != 0)
        server_->be_brief(limit_);
    }
    return *server_;
  }

  reply direct(const std::string& endpoint, const request& what) {
    if (!relay_.direct_error.empty())
      throw no_answer{relay_.direct_error, false};
    reply answer = direct_->perform(endpoint, what);
    *relay_.preferred = last_was_relayed_ = false;
    return answer;
  }

  reply relayed(request what) {
    if (what.path.ends_with("/token")) // every member accepts the token of any other
      return server().perform(relay_.server.endpoint, what);
    what.parameters.emplace_back("member", relay_.member_id);
    if (!relay_.direct_error.empty() && !last_was_relayed_) // the command has waited for this member already
      what.limit = std::chrono::milliseconds(600);
    reply answer = server().perform(relay_.server.endpoint, what);
    if (answer.header("x-holdfast-answered-by") != relay_.member_id) {
      if (answer.status == http_status::service_unavailable || answer.status == http_status::gateway_timeout)
        throw no_answer{error_text(answer), answer.status == http_status::gateway_timeout};
      // Earlier releases ignore the parameter in reads, and describe themselves.
      if (what.method == "GET" && !http_status::is_error(answer.status) && !server_is_member(what.headers))
        throw no_answer{"it runs a release before 0.4.0, which cannot relay: run this command on a member",
                        false};
    }
    *relay_.preferred = last_was_relayed_ = true;
    return answer;
  }

  bool server_is_member(const header_list& headers) {
    request what = relay_.server.what;
    what.headers = headers;
    const reply answer = server().perform(relay_.server.endpoint, what);
    if (http_status::is_error(answer.status))
      throw no_answer{error_text(answer), false};
    const document id = parse_json(answer.body, "the response");
    return id.IsString() && id.GetString() == relay_.member_id;
  }

  member_relay relay_;
  std::shared_ptr<transport> direct_;
  std::shared_ptr<transport> server_; ///< null until the relay is needed
  std::chrono::milliseconds limit_{0};
  bool wrong_certificate_ = false; ///< at the member's own address
  bool last_was_relayed_ = false;
};

} // namespace

const value& member_among(context& c, const value& peers, const std::string& word) {
  auto id = word.empty() ? std::string() : id_of_name(peers, word);
  if (word.empty()) {
    const document own = c.server().get("system/consensus/id");
    id = own.IsString() ? own.GetString() : "";
  }
  for (const auto& peer : peers.GetArray()) {
    if (text(peer, "ConsensusID") == (id.empty() ? word : id))
      return peer;
  }
  throw failure{(word.empty() ? c.server().endpoint() : word) +
                " is not a member of the cluster: holdfast ha peers lists them"};
}

std::string name_of_member(const value& peer) {
  return text(peer, text(peer, "Name").empty() ? "ConsensusID" : "Name");
}

std::unique_ptr<session> session_with(context& c, const value& peer, std::chrono::seconds limit) {
  settings there = c.server().settings_for(peer);
  there.time_limit = limit;
  const std::string url = text(peer, "ApiUrl");
  const std::string named = c.server().endpoint();
  if (url.empty() || place_of(url) == place_of(named))
    return std::make_unique<session>(std::move(there), c.make_transport());
  request own_id;
  own_id.path = "system/consensus/id";
  member_relay relay{text(peer, "ConsensusID"), c.server().socket_to(named, "", std::move(own_id)),
                     c.make_transport, c.prefers_relay, c.server().silence_of(url)};
  return std::make_unique<session>(std::move(there), std::make_shared<member_transport>(std::move(relay)));
}

namespace {

/// Empty while no server responds; `error` then says why.
std::string active_member_id(context& c, std::string& error) {
  error.clear();
  request what;
  what.path = "system/consensus/active";
  what.limit = std::chrono::seconds(1);
  try {
    const auto id = parse_json(c.server().call(std::move(what)).body, "the response");
    return id.IsString() ? id.GetString() : "";
  } catch (const failure& lost) {
    error = lost.what();
    return {};
  }
}

/// Returns the response once the role has moved.
document post_role_change(context& c, const std::string& path, const std::string& body, const std::string& why) {
  request what;
  what.method = "POST";
  what.path = path;
  what.body = body;
  if (!why.empty())
    what.parameters.emplace_back("why", why);
  const reply response = c.server().call(std::move(what));
  document result = response.body.empty() ? document{} : parse_json(response.body, "the response");
  // A pair names no successor: nobody holds its virtual IP until a standby is promoted.
  const bool pending = !response.header("x-holdfast-pending").empty() && result.IsString();
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  std::string error;
  for (bool moved = !pending; !moved; moved = active_member_id(c, error) == result.GetString()) {
    const bool late = std::chrono::steady_clock::now() > deadline;
    if (late && !error.empty())
      throw failure{"the switchover was accepted, but its result is unknown: " + error};
    if (late)
      throw failure{"the switchover was accepted, but " + std::string(result.GetString()) +
                    " has not become active: see holdfast status and holdfast journal"};
    c.server().pause(std::chrono::milliseconds(100));
  }
  return result;
}

/// A script takes its time and may fail, so the new active member has not taken over until it holds the virtual IP.
void await_address(context& c, const value& peer) {
  const auto name = name_of_member(peer);
  const auto member = session_with(c, peer, std::chrono::seconds(2));
  // The time limits of a `remove` and of an `add`, and some more.
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(25);
  std::string reason;
  do {
    document vip;
    try {
      vip = member->get("system/vip");
    } catch (const failure& lost) {
      reason = lost.what();
    }
    if (vip.IsObject()) {
      if (flag(vip, "Holding") || text(vip, "Mode") != "script")
        return;
      if (const auto trouble = text(vip, "Trouble"); !trouble.empty())
        throw failure{name + " became active, but does not hold the virtual IP: " + printable(trouble) +
                      "\nThe role moves on if another member can hold it: see holdfast status"};
      reason = "its script has not finished, or the role has moved again";
    }
    c.server().pause(std::chrono::milliseconds(50));
  } while (std::chrono::steady_clock::now() < deadline);
  throw failure{name + " became active, but has not confirmed that it holds the virtual IP: " + reason +
                "\nSee holdfast status"};
}

} // namespace

void change_role(context& c, const std::string& path, const std::string& body, const std::string& why) {
  const auto active = post_role_change(c, path, body, why);
  document peers;
  try {
    if (active.IsString())
      peers = c.server().members();
  } catch (const failure& error) {
    c.warnings()(std::string("the role has moved, but the virtual IP was not checked: ") + error.what());
  }
  for (rapidjson::SizeType at = 0; peers.IsArray() && at < peers.Size(); ++at)
    if (text(peers[at], "ConsensusID") == active.GetString() && !text(peers[at], "VirtInterfaceScript").empty())
      await_address(c, peers[at]);
  c.print(active);
}

void prepare_to_leave(context& c, const value& peer) {
  if (std::string error; active_member_id(c, error) != text(peer, "ConsensusID"))
    return;
  (void)session_with(c, peer, std::chrono::seconds(3))->get("system/consensus/id");
  if (*c.prefers_relay)
    (void)post_role_change(c, "system/consensus/transfer", "{}", "it is leaving the cluster");
}

} // namespace holdfast::cli
