#include "tools/holdfast/certificates/ca_command.hpp"

#include "net/tls/api_ca.hpp"
#include "net/tls/ca_limits.hpp"
#include "net/tls/signature.hpp"
#include "tools/client/documents/json_access.hpp"
#include "tools/client/known_node.hpp"
#include "tools/holdfast/commands/member_session.hpp"
#include "util/http_status.hpp"

#include <fmt/ranges.h>

#include <set>

namespace holdfast::cli {

namespace {

using namespace std::chrono_literals;

constexpr const char* successor_path = "system/cert/ca/successor";

net::public_certificates certificates_in(const reply& response) {
  return json::decode<net::public_certificates>(response.body).value_or(net::public_certificates{});
}

bool lags_behind_ca(const net::public_certificates& shown) {
  const auto lags = [&shown](const std::string& pem) {
    return !pem.empty() && pem != shown.kept && !net::is_operator_certificate(pem) &&
           !net::names_issuer(pem, shown.ca);
  };
  return shown.ca_state == "pending" ||
         (shown.ca_state == "issuing" && (lags(shown.node) || lags(shown.cluster)));
}

net::public_certificates change_api_ca(context& c, bool issues) {
  request what;
  what.method = "PUT";
  what.path = "system/cert/ca";
  what.body = msg::json_object().text("State", issues ? "issuing" : "prepared").take();
  const auto response = c.server().call_any(std::move(what));
  if (response.status == http_status::not_found || response.status == http_status::method_not_allowed)
    throw failure{
        "the active node runs a release before 0.5.0, which has no API CA: upgrade all members, then run "
        "holdfast ha upgrade --finish"};
  if (http_status::is_error(response.status))
    throw failure{error_text(response)};
  const auto shown = certificates_in(response);
  if (issues && !shown.successor.empty())
    c.warnings()("the API CA has a successor, which only --use-successor switches to");
  c.server().expect_new_members();
  const auto peers = c.server().members();
  for (const auto& peer : peers.GetArray()) {
    try {
      if (issues && peers.Size() > 1)
        (void)settled_certificates(*session_with(c, peer, std::chrono::seconds(5)), true);
    } catch (const failure& error) {
      c.warnings()(name_of_member(peer) +
                   " is not confirmed, and switches once it is running this release and has "
                   "caught up: " +
                   error.what());
    }
  }
  return shown;
}

net::public_certificates request_change(context& c, const char* method, const char* path, std::string body) {
  request what;
  what.method = method;
  what.path = path;
  what.body = std::move(body);
  const auto response = c.server().call_any(std::move(what));
  if (response.status == http_status::not_found || response.status == http_status::method_not_allowed)
    throw failure{
        "the active node runs a release before 0.6.0, which cannot replace the API CA with an overlap: "
        "upgrade all members, then run holdfast ha upgrade --finish"};
  if (http_status::is_error(response.status))
    throw failure{error_text(response)};
  return certificates_in(response);
}

/// Gets a member's certificates. Returns what they lack, or an empty string.
using member_check = std::function<std::string(const net::public_certificates&)>;

std::string check_member(context& c, const value& peer, bool alone, const member_check& check) {
  try {
    return check(alone ? fetch_certificates(c.server()) : fetch_certificates(*session_with(c, peer, 5s)));
  } catch (const failure& error) {
    return error.what();
  }
}

/// Waits until every running member passes, and returns the names of those that are down. Otherwise it throws a failure that
/// begins with `result`. Each round lists the members anew, because the list also has their changing fingerprints.
std::vector<std::string> await_members(context& c, const std::string& result, const member_check& check) {
  const auto deadline = std::chrono::steady_clock::now() + 15s;
  for (;; c.server().pause(200ms)) {
    std::vector<std::string> down;
    std::vector<std::string> behind;
    try {
      const auto peers = c.server().members();
      for (const auto& peer : peers.GetArray()) {
        if (flag(peer, "Offline"))
          down.push_back(name_of_member(peer));
        else if (const auto why = check_member(c, peer, peers.Size() == 1, check); !why.empty())
          behind.push_back(name_of_member(peer) + ": " + why);
      }
    } catch (const failure& error) {
      behind.emplace_back(error.what());
    }
    if (behind.empty())
      return down;
    if (std::chrono::steady_clock::now() > deadline)
      throw failure{fmt::format("{} ({}). See holdfast status, then repeat the command", result,
                                fmt::join(behind, "; "))};
  }
}

member_check exports(std::string successor) {
  return [successor = std::move(successor)](const net::public_certificates& shown) {
    return shown.successor == successor ? "" : "it has not caught up, or runs a release before 0.6.0";
  };
}

/// An export can come from any member, so all of them must have the successor before the first one is made.
net::public_certificates prepare_successor(context& c,
                                           const std::optional<std::vector<std::string>>& limits) {
  auto prepared = request_change(c, "PUT", successor_path, json::encode_object("Limits", limits));
  const auto permitted = net::limits_of(prepared.successor);
  std::set<std::string> lost;
  (void)await_members(c, "the successor is prepared, but not every running member exports it",
                      [&](const net::public_certificates& shown) {
                        for (const auto& pem : {shown.node, shown.cluster}) {
                          if (pem.empty() || net::is_operator_certificate(pem))
                            continue;
                          const auto info = net::read_certificate(pem).info();
                          const auto names = net::names_outside(permitted, {info.dns, info.ips});
                          lost.insert(names.begin(), names.end());
                        }
                        return exports(prepared.successor)(shown);
                      });
  if (!lost.empty())
    c.warnings()(
        fmt::format("after the switch, the certificates will no longer name {}", fmt::join(lost, ", ")));
  c.config.person.tell(
      "give every client a new file from `holdfast system certs export`, then run: holdfast system "
      "certs ca --use-successor " +
      net::pem_fingerprint(prepared.successor));
  return prepared;
}

net::public_certificates drop_successor(context& c) {
  auto dropped = request_change(c, "DELETE", successor_path, {});
  (void)await_members(c, "the successor is dropped, but a running member may still export it", exports({}));
  return dropped;
}

net::public_certificates use_successor(context& c, const std::string& fingerprint) {
  // A pair has no log format that would keep out a standby of an earlier release, which ignores the limits.
  if (const auto successor = fetch_certificates(c.server()).successor;
      !successor.empty() && net::pem_fingerprint(successor) == fingerprint)
    (void)await_members(c, "nothing was changed, because not every running member has the successor",
                        exports(successor));
  auto switched =
      request_change(c, "POST", "system/cert/ca/switch", json::encode_object("Fingerprint", fingerprint));
  c.server().expect_new_members();
  const auto down = await_members(
      c, "the API CA is replaced, but not every running member is known to present its certificates",
      [&switched](const net::public_certificates& shown) {
        return shown.ca == switched.ca && !lags_behind_ca(shown) ? ""
                                                                 : "it still presents an earlier certificate";
      });
  if (!switched.successor.empty())
    c.warnings()("that CA was in use already, and its successor has another fingerprint");
  for (const auto& name : down)
    c.warnings()(name +
                 " is down, and presents certificates of the old CA until it has returned and caught up");
  if (!switched.cluster.empty() && net::is_operator_certificate(switched.cluster))
    c.warnings()("the installed cluster certificate stays in use, and every former member may have its key");
  c.config.person.tell(
      "clients trust the old CA until they get a new file from `holdfast system certs export`");
  return switched;
}

void print_api_ca(context& c, const net::public_certificates& shown) {
  msg::json_object out;
  out.text("State", shown.ca_state.empty() ? "none" : shown.ca_state);
  out.text("Fingerprint", shown.ca.empty() ? "" : net::pem_fingerprint(shown.ca));
  if (const auto limits = net::limits_of(shown.ca); !limits.empty())
    out.raw("Limits", json::encode(limits));
  if (!shown.successor.empty())
    out.text("Successor", net::pem_fingerprint(shown.successor));
  if (const auto limits = net::limits_of(shown.successor); !limits.empty())
    out.raw("SuccessorLimits", json::encode(limits));
  c.print(parse_json(out.take(), "the response"));
}

} // namespace

net::public_certificates fetch_certificates(session& server) {
  request what;
  what.path = "system/cert/public";
  const auto response = server.call_any(std::move(what));
  if (http_status::is_error(response.status) && response.status != http_status::not_found)
    throw failure{error_text(response)};
  return certificates_in(response);
}

net::public_certificates settled_certificates(session& server, bool must_issue) {
  constexpr int most_tries = 150;
  for (int tries = 0; tries < most_tries; ++tries) {
    auto shown = fetch_certificates(server);
    if (!lags_behind_ca(shown) && (!must_issue || (shown.ca_state == "issuing" && shown.kept.empty())))
      return shown;
    server.pause(std::chrono::milliseconds(100));
  }
  throw failure{server.endpoint() +
                " has no certificates from the current API CA yet: see holdfast status, then repeat "
                "the command"};
}

void add_ca_command(CLI::App& certs, context& c) {
  auto* ca =
      certs.add_subcommand("ca", "show or replace the API CA, or switch an upgraded cluster or a node to it");
  auto* use = ca->add_flag("--use")->description(
      "issue all generated certificates from it; older exports stop working");
  auto* prepare = ca->add_flag("--prepare")
                      ->description("only create it, so that certs export includes it")
                      ->excludes(use);
  auto* next = ca->add_flag("--prepare-successor")
                   ->description("create the CA that will replace it; certs export then prints both")
                   ->excludes(use, prepare);
  const auto limits = std::make_shared<std::vector<std::string>>();
  auto* limit = ca->add_option("--limit", *limits,
                               "a domain or network that the successor is limited to; may be repeated")
                    ->delimiter(',')
                    ->needs(next);
  auto* no_limit = ca->add_flag("--no-limit")
                       ->description("do not pass the present CA's limits on to the successor")
                       ->needs(next)
                       ->excludes(limit);
  const auto fingerprint = std::make_shared<std::string>();
  auto* use_next =
      ca->add_option("--use-successor", *fingerprint,
                     "switch to the successor with this fingerprint; exports without it stop working")
          ->type_name("FINGERPRINT")
          ->excludes(use, prepare, next);
  auto* drop = ca->add_flag("--drop-successor")
                   ->description("discard the successor")
                   ->excludes(use, prepare, next, use_next);
  ca->callback([=, &c] {
    if (limit->count() > 0 && limits->empty())
      throw failure{"--limit needs a domain or network, such as example.org or 10.0.0.0/24"};
    if (next->count() > 0)
      print_api_ca(c, prepare_successor(c, limit->count() + no_limit->count() > 0 ? std::optional(*limits)
                                                                                  : std::nullopt));
    else if (use_next->count() > 0)
      print_api_ca(c, use_successor(c, plain_fingerprint(*fingerprint)));
    else if (drop->count() > 0)
      print_api_ca(c, drop_successor(c));
    else if (use->count() + prepare->count() > 0)
      print_api_ca(c, change_api_ca(c, use->count() > 0));
    else
      print_api_ca(c, settled_certificates(c.server()));
  });
}

} // namespace holdfast::cli
