// The questions that automation asks between two steps: ha ready, ha ok-to-stop and ha ok-to-destroy.
#include "tools/client/documents/json_access.hpp"
#include "tools/client/documents/printable.hpp"
#include "tools/holdfast/cluster/cluster_commands.hpp"
#include "tools/holdfast/commands/member_session.hpp"
#include "tools/holdfast/commands/names.hpp"
#include "util/http_status.hpp"

#include <functional>
#include <ostream>
#include <utility>

namespace holdfast::cli {

namespace {

struct verdict {
  bool ok = false;
  std::string text; ///< for people
  document json;
};

/// A request that failed over would be about another member, so only the endpoint itself may respond.
reply ask_endpoint(context& c, std::string path) {
  request what;
  what.path = std::move(path);
  what.one_node = true;
  return c.server().call_any(std::move(what));
}

verdict ask_readiness(context& c) {
  const auto response = ask_endpoint(c, "/health/ready");
  const bool ok = response.status == http_status::ok;
  return {ok, c.server().endpoint() + (ok ? " is ready." : " is not ready: see holdfast status."),
          parse_json(ok ? R"({"ready":true})" : R"({"ready":false})", "the response")};
}

/// An empty `member` is set to the endpoint's, so that it stays the same if a virtual IP moves.
verdict ask_permission(context& c, bool destroy, std::string& member) {
  if (member.empty())
    member = string_of(c.server().get("system/consensus/id"));
  request what;
  what.path = destroy ? "system/consensus/okToDestroy" : "system/consensus/okToStop";
  what.parameters.emplace_back("node", member);
  what.one_node = false;
  auto response = c.server().call_any(std::move(what));
  if (response.status == http_status::not_found &&
      response.body.find("holdfast ha peers") == std::string::npos)
    response.body =
        R"({"Messages":["The server runs a release before 0.6.0, which cannot tell: upgrade it first"]})";
  if (http_status::is_error(response.status))
    throw error_answer{response};
  verdict out{false, {}, parse_json(response.body, "the response")};
  out.ok = flag(out.json, "OK");
  out.text = name_of_member(out.json) + (out.ok ? " may be " : " must not be ") +
             (destroy ? "destroyed" : "stopped") + " now.";
  for (const auto& reason : json::array_at(out.json, "Reasons"))
    out.text += "\n  " + string_of(reason);
  return out;
}

/// Waiting also covers a server that does not respond yet, but not one that refuses the request.
/// `may_be_new`: the server may have yet to join, and to get its certificate from the cluster.
void await_verdict(context& c, const std::string& wait, const std::function<verdict()>& ask,
                   bool may_be_new) {
  const auto deadline =
      std::chrono::steady_clock::now() + std::chrono::milliseconds(wait.empty() ? 0 : duration_ms(wait));
  const auto is_late = [deadline] { return std::chrono::steady_clock::now() >= deadline; };
  verdict last;
  for (std::string told;; c.server().pause(std::chrono::milliseconds(500))) {
    try {
      last = ask();
      if (last.ok || is_late())
        break;
    } catch (const failure& error) {
      const auto* response = dynamic_cast<const error_answer*>(&error);
      if (is_late() || c.server().password_refused() || (c.server().certificate_refused() && !may_be_new) ||
          (response != nullptr && response->status < http_status::internal_server_error))
        throw;
      last.text = error.what();
    }
    if (std::exchange(told, last.text) != last.text)
      *c.err << "waiting: " << printable_lines(last.text) << std::endl;
  }
  if (c.config.output.format_given && c.config.output.format != "summary")
    c.print(last.json);
  else
    *c.out << printable_lines(last.text) << '\n';
  c.exit_code = last.ok ? 0 : 1;
}

} // namespace

void add_stop_commands(CLI::App& ha, context& c) {
  auto wait = std::make_shared<std::string>();
  auto member = std::make_shared<std::string>();
  const auto add = [&](const char* name, const char* help, std::function<verdict()> ask,
                       bool may_be_new = false) {
    auto* command = ha.add_subcommand(name, help);
    command->add_option("--wait", *wait, "wait up to this long for a yes, such as 10m");
    command->callback(
        [wait, ask = std::move(ask), may_be_new, &c] { await_verdict(c, *wait, ask, may_be_new); });
    return command;
  };
  add(
      "ready", "exit 0 if the connected node serves and, if it is new, has its vote and all files",
      [&c] { return ask_readiness(c); }, true);
  for (auto* command : {add("ok-to-stop", "exit 0 if the others can serve everything while a member is down",
                            [member, &c] { return ask_permission(c, false, *member); }),
                        add("ok-to-destroy", "exit 0 if a member can be wiped now without risk to any data",
                            [member, &c] { return ask_permission(c, true, *member); })})
    command->add_option("member", *member, "member name or ConsensusID; default: the connected node")
        ->type_name("MEMBER");
}

} // namespace holdfast::cli
