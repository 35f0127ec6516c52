// ha join: with a join token, or with a saved introduction.
#include "net/tls/generated_certificate.hpp"
#include "net/tls/signature.hpp"
#include "nodefiles/join_token.hpp"
#include "tools/client/documents/json_access.hpp"
#include "tools/client/documents/printable.hpp"
#include "tools/holdfast/cluster/setup_commands.hpp"
#include "util/http_status.hpp"
#include "util/json_fields.hpp"
#include "util/values.hpp"

#include <iostream>
#include <tuple>

namespace holdfast::cli {

namespace {

using namespace std::chrono_literals;

/// Follows a join without a login, because the join replaces the node's users. It also replaces the cluster certificate,
/// so the node is verified by its own.
class join_monitor {
public:
  join_monitor(context& c, const msg::join_cluster& call) : context_(c), anonymous_(c.config) {
    anonymous_.token = "none";
    anonymous_.time_limit = 5s;
    poll_.method = "POST";
    poll_.path = "system/consensus/enroll/progress";
    poll_.body = json::encode(msg::get_join_progress{call.node, call.token, call.replace});
  }

  /// Of the node's own certificate; empty until it is verified.
  [[nodiscard]] const std::string& fingerprint() const { return fingerprint_; }

  /// The node's report, or null if it gives none.
  document ask() {
    reply answer;
    try {
      answer = send_poll();
    } catch (const failure& error) {
      error_ = error.what();
      return {};
    }
    if (answer.status == http_status::conflict)
      throw error_answer(answer);
    const bool failed = http_status::is_error(answer.status);
    error_ = failed ? error_text(answer) : "";
    return failed ? document() : parse_json(answer.body, "the response");
  }

  /// Shows the progress until the stage is no longer "waiting".
  document await(document report) {
    using std::chrono::steady_clock;
    std::string last;
    auto changed_at = steady_clock::now();
    for (steady_clock::time_point told_at; text(report, "Stage") == "waiting";) {
      const auto now = steady_clock::now();
      if (const auto progress = printable(text(report, "Progress"));
          progress != last && now - told_at >= 1s) {
        context_.config.person.tell(last = progress);
        changed_at = told_at = now;
      }
      if (now - changed_at > 60s && !error_.empty())
        throw failure{"it is unknown whether the node has joined: " + error_ +
                      "\nRepeat the command when it responds"};
      if (now - changed_at > 60s)
        throw failure{
            "no progress for 60 s (" + last +
            "). The node keeps trying: see holdfast ha doctor on a member, then repeat the command"};
      context_.server().pause(100ms);
      if (auto next = ask(); next.IsObject())
        report = std::move(next);
    }
    return report;
  }

private:
  reply send_poll() {
    auto pinned = anonymous_;
    if (!fingerprint_.empty()) { // a login may replace the saved pin with the cluster's
      pinned.fingerprints = {fingerprint_};
      pinned.ca_file.clear();
      pinned.memory.clear();
    }
    session node(pinned, context_.make_transport());
    auto what = poll_;
    what.own_certificate = true;
    try {
      auto answer = node.call_any(what);
      fingerprint_ = node.endpoint_certificate();
      return answer;
    } catch (const failure&) {
      if (!node.certificate_refused())
        throw;
    }
    return poll_as_member();
  }

  /// A present or former member may be known only by its cluster's certificate. Under that one, it names its own.
  reply poll_as_member() {
    const auto connection = context_.make_transport();
    session member(anonymous_, connection);
    auto answer = member.call_any(poll_);
    // This route refuses the placeholder token, so the request bypasses the session, which still verifies the server.
    request certificates;
    certificates.path = "/api/v3/system/cert/public";
    const auto told =
        json::decode<net::public_certificates>(connection->perform(member.endpoint(), certificates).body);
    if (told && !told->node.empty())
      fingerprint_ = net::pem_fingerprint(told->node);
    return answer;
  }

  context& context_;
  settings anonymous_;
  request poll_;
  std::string fingerprint_;
  std::string error_; ///< of the latest poll
};

/// Sets `call.confirmed` if the user confirms.
document request_join(context& c, msg::join_cluster& call) {
  request what;
  what.method = "POST";
  what.path = "system/consensus/enroll/join";
  what.body = json::encode(call);
  const auto answer = c.server().call_any(what);
  if (!http_status::is_error(answer.status))
    return parse_json(answer.body, "the response");
  if (call.confirmed || !c.config.person.ask || cause_of(answer) != error_cause::unconfirmed)
    throw error_answer(answer);
  c.config.person.tell(printable_lines(error_text(answer)) + "\nJoin now? [y/N]");
  std::string typed;
  std::getline(std::cin, typed);
  call.confirmed = util::parse_bool(typed).value_or(false);
  if (!call.confirmed)
    throw failure{"not confirmed: nothing was changed"};
  return request_join(c, call);
}

/// Empty unless the node says that it is a member.
std::string present_member_id(context& c) {
  request what;
  what.path = "system/consensus/state";
  what.parameters = {{"lifecycle", "true"}};
  const auto answer = c.server().call_any(std::move(what));
  if (http_status::is_error(answer.status))
    return {};
  const auto state = parse_json(answer.body, "the response");
  return text(state, "LifeCycle") == "member" ? text(state, "ConsensusID") : "";
}

/// Returns the node's final report. Sets `member_before` as present_member_id() does.
document attempt_join(context& c, msg::join_cluster& call, join_monitor& monitor,
                      std::string& member_before) {
  c.config.person.tell("checking ports, clock, version, disk space and path MTU");
  document report;
  try {
    std::ignore = c.server().endpoint(); // logs in
    if (!monitor.fingerprint().empty())  // for later commands, also if this one is interrupted
      c.server().believe(monitor.fingerprint());
    member_before = present_member_id(c);
    report = request_join(c, call);
  } catch (const failure& error) { // the join may outlive its request, so the node has the last word
    report = monitor.ask();
    const bool began = text(report, "Stage") == "waiting";
    report = monitor.await(std::move(report));
    if (text(report, "Stage") == "member")
      return report;
    if (!began)
      throw;
    throw failure{std::string(error.what()) +
                  "\nThe join has since been undone, and the node has its old data: repeat the command"};
  }
  return monitor.await(std::move(report));
}

/// RS_ENDPOINT may lead to another host than the user thinks, such as the holder of the virtual IP.
void report_no_change(context& c, const msg::join_cluster& call, const value& report) {
  const auto name = printable(text(report, "Name"));
  c.config.person.tell(name + " is already a member; nothing was changed");
  c.config.person.tell("that is the host at " + c.config.endpoints.at(0) +
                       ". To join another, name it with --endpoint, or run this on it without RS_ENDPOINT");
  if (flag(report, "Observer") && !call.node.observer)
    c.warnings()(name +
                 " remains an observer, which never becomes active. To change that, run holdfast ha leave on "
                 "it, then join again without --observer");
}

void join_by_token(context& c, msg::join_cluster call) {
  if (c.config.endpoints.size() > 1)
    throw failure{"several endpoints are set: name the node that joins with --endpoint"};
  join_monitor monitor(c, call);
  auto report = monitor.await(monitor.ask()); // of an earlier attempt
  auto member_before = text(report, "ConsensusID");
  // The first request starts nothing if the node has yet to undo an earlier join, or to learn of its removal.
  for (int attempt = 0; attempt < 2 && text(report, "Stage") != "member"; ++attempt) {
    member_before.clear();
    report = attempt_join(c, call, monitor, member_before);
    c.server().expect_new_members();
  }
  if (text(report, "Stage") != "member")
    throw failure{"the cluster did not admit this node, which has its old data again: check the cluster, "
                  "then repeat the command"};
  if (member_before == text(report, "ConsensusID"))
    report_no_change(c, call, report);
  c.print(report);
}

} // namespace

void add_join_command(CLI::App& ha, context& c,
                      std::function<void(const document&, const std::vector<std::string>&)> by_introduction) {
  const auto call = std::make_shared<msg::join_cluster>();
  const auto pairs = std::make_shared<std::vector<std::string>>();
  auto* command = ha.add_subcommand("join", "join this host to a cluster");
  auto* source =
      command
          ->add_option("token",
                       "a join token, a file with one, or - for standard input; or a saved introduction")
          ->required();
  command->add_option("pairs", *pairs, "only with an introduction: the keys and values of ha enroll");
  add_node_options(*command, call->node);
  command->add_flag("--observer", call->node.observer, "vote and replicate, but never become active");
  command->add_option("--replace", call->replace, "name or ConsensusID of a dead member to remove")
      ->type_name("MEMBER");
  command->add_flag("-y,--yes", call->confirmed,
                    "join even if this node holds data, which is moved to a backup");
  command
      ->add_option("--skip-check", call->skipped_checks, "clock, disk, memory, mtu or udp; may be repeated")
      ->delimiter(',')
      ->allow_extra_args(false);
  command->callback([call, pairs, source, &c, by_introduction = std::move(by_introduction)] {
    const auto input = read_input(source->as<std::string>());
    // A parser's error would quote the text, so whatever may be a damaged token is treated as one.
    if (input.text.find(':') != std::string::npos &&
        input.text.find(cluster::join_token_prefix) == std::string::npos) {
      if (json::encode(*call) != json::encode(msg::join_cluster{}))
        throw failure{
            "options need a join token; with an introduction, give pairs such as ConsensusAddr IP:PORT"};
      return by_introduction(parse_document(input.text, input.source), *pairs);
    }
    const auto token = cluster::parse_join_token(input.text);
    if (!token)
      throw failure{(input.is_literal ? "there is no such file, and " : input.source + ": ") + token.error()};
    if (!pairs->empty())
      throw failure{"a join token takes options, not further arguments: see holdfast ha join --help"};
    call->token = cluster::encode_join_token(*token);
    join_by_token(c, *call);
  });
}

} // namespace holdfast::cli
