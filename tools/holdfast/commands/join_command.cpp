// ha join: with a join token, or with a saved introduction.
#include "net/http/http_status.hpp"
#include "nodefiles/join_token.hpp"
#include "tools/holdfast/client/json_access.hpp"
#include "tools/holdfast/client/printable.hpp"
#include "tools/holdfast/commands/setup_commands.hpp"
#include "util/json_fields.hpp"
#include "util/values.hpp"

#include <iostream>

namespace holdfast::cli {

namespace {

using namespace std::chrono_literals;

/// The node's report, or null if it gives none. Needs no login, because a join replaces the node's users and certificate.
document ask_join_progress(context& c, const msg::join_cluster& call) {
  auto anonymous = c.config;
  anonymous.token = "none";
  anonymous.time_limit = 5s;
  request what;
  what.method = "POST";
  what.path = "system/consensus/enroll/progress";
  what.body = json::encode(msg::get_join_progress{call.node, call.token, call.replace});
  what.own_certificate = true;
  reply answer;
  try {
    answer = session(anonymous, c.make_transport()).call_any(what);
  } catch (const failure&) {
    return {};
  }
  if (answer.status == http_status::conflict)
    throw error_answer(answer);
  return http_status::is_error(answer.status) ? document() : parse_json(answer.body, "the response");
}

/// Shows the progress until the stage is no longer "waiting".
document await_catch_up(context& c, const msg::join_cluster& call, document report) {
  using std::chrono::steady_clock;
  std::string last;
  auto changed_at = steady_clock::now();
  for (steady_clock::time_point told_at; text(report, "Stage") == "waiting";) {
    const auto now = steady_clock::now();
    if (const auto progress = printable(text(report, "Progress")); progress != last && now - told_at >= 1s) {
      c.config.person.tell(last = progress);
      changed_at = told_at = now;
    }
    if (now - changed_at > 60s)
      throw failure{"no progress for 60 s (" + last +
                    "). The node keeps trying: see holdfast ha doctor on a member, then repeat the command"};
    c.server().pause(100ms);
    if (auto next = ask_join_progress(c, call); next.IsObject())
      report = std::move(next);
  }
  return report;
}

document request_join(context& c, msg::join_cluster call) {
  try {
    return c.server().send("POST", "system/consensus/enroll/join", json::encode(call));
  } catch (const failure& error) {
    if (call.confirmed || !c.config.person.ask ||
        std::string_view(error.what()).find("ha join --yes") == std::string_view::npos)
      throw;
    c.config.person.tell(printable_lines(error.what()) + "\nJoin now? [y/N]");
  }
  std::string typed;
  std::getline(std::cin, typed);
  call.confirmed = util::parse_bool(typed).value_or(false);
  if (!call.confirmed)
    throw failure{"not confirmed: nothing was changed"};
  return request_join(c, call);
}

void join_by_token(context& c, const msg::join_cluster& call) {
  if (c.config.endpoints.size() > 1)
    throw failure{"several endpoints are set: name the node that joins with --endpoint"};
  auto report = await_catch_up(c, call, ask_join_progress(c, call)); // of an earlier attempt
  if (text(report, "Stage") != "member") {
    c.config.person.tell("checking ports, clock, version, disk space and path MTU");
    report = await_catch_up(c, call, request_join(c, call));
    c.server().expect_new_members();
  }
  if (text(report, "Stage") != "member")
    throw failure{"the cluster did not admit this node, which has its old data again: check the cluster, "
                  "then repeat the command"};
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
  command->add_option("--replace", call->replace, "name or ConsensusID of a dead member to remove");
  command->add_flag("-y,--yes", call->confirmed,
                    "join even if this node holds data, which is moved to a backup");
  command->add_option("--skip-check", call->skipped_checks, "clock, disk, mtu or udp; may be repeated")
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
