#include "tools/holdfast/cluster/setup_commands.hpp"

#include "crypto/random.hpp"
#include "nodefiles/join_token.hpp"
#include "tools/client/documents/json_access.hpp"
#include "tools/holdfast/certificates/certificate_commands.hpp"
#include "util/json_fields.hpp"
#include "util/shell_word.hpp"

#include <fmt/chrono.h>

#include <algorithm>
#include <cstring>

namespace holdfast::cli {

namespace {

constexpr const char* join_tokens_path = "system/consensus/joinTokens";
constexpr const char* priorities_path = "system/consensus/priorities";

std::string create_join_token(session& server, const std::string& ttl) {
  const auto body = msg::json_object()
                        .number("Seconds", static_cast<std::uint64_t>(std::max(0LL, duration_ms(ttl) / 1000)))
                        .take();
  return text(server.send("POST", join_tokens_path, body)["Tokens"][0], "Token");
}

void init_cluster(context& c, const msg::init_cluster& call, const std::vector<std::string>& dns_names,
                  bool with_token) {
  check_certificate_names(dns_names);
  auto report = c.server().send("POST", "system/consensus/enroll/init", json::encode(call));
  const auto set = [&report](const char* key, const std::string& content) {
    json::set_member(report, key, json::make_text(content, report.GetAllocator()), report.GetAllocator());
  };
  c.server().expect_new_members();
  if (!dns_names.empty())
    change_certificate_names(c.server(), dns_names, {});
  if (const auto fingerprint = cluster_fingerprint(c.server()); !fingerprint.empty())
    set("Fingerprint", fingerprint);
  const auto script = text(report, "VirtInterfaceScript");
  // The token stays the last word, where scripts look for it.
  const auto options = script.empty() ? "" : "--interface-script " + util::shell_word(script) + " ";
  if (with_token)
    set("JoinCommand", "holdfast ha join " + options + create_join_token(c.server(), "24h"));
  if (flag(report, "NeedsPassword")) { // last, because it ends this session
    const auto password = net::random_hex(12);
    (void)c.server().send("PUT", "users/rocketskates/password",
                          msg::json_object().text("Password", password).take());
    set("User", "rocketskates");
    set("Password", password);
    c.config.person.tell("store the Password now; it is not shown again");
  } else if (report.HasMember("NeedsPassword")) {
    c.config.person.tell(
        "warning: the default password is still set: run holdfast users password rocketskates");
  }
  report.RemoveMember("NeedsPassword");
  c.config.output.truncate_length = cluster::max_join_token_bytes;
  c.config.output.show_secrets = true;
  c.print(report);
  const auto& who = c.config.person;
  if (!who.show) // standard error may be a log, which must not get the secrets
    return;
  c.out->flush();
  if (report.HasMember("Password"))
    who.tell("the password of rocketskates is " + text(report, "Password"));
  if (with_token)
    who.tell("to add a member, run this on its host within a day:\n" + text(report, "JoinCommand"));
}

void add_init_command(CLI::App& ha, context& c) {
  const auto call = std::make_shared<msg::init_cluster>();
  auto* command =
      ha.add_subcommand("init", "create a cluster on this host and print the command that joins others");
  command->add_option("--vip", call->vips, "virtual IP as ADDRESS/PREFIX[@INTERFACE]; may be repeated")
      ->delimiter(',');
  command->add_option("--load-balancer", call->load_balancer,
                      "IP address or DNS name of an external load balancer, instead of --vip");
  command->add_option("--name", call->ha_id, "name of the cluster; default: generated");
  const auto dns_names = std::make_shared<std::vector<std::string>>();
  command
      ->add_option("--dns-name", *dns_names,
                   "a name for the cluster's generated certificate; may be repeated")
      ->delimiter(',');
  add_node_options(*command, call->node);
  const auto* no_token =
      command->add_flag("--no-join-token")->description("create no join token, as when it is repeated");
  command->callback(
      [call, dns_names, no_token, &c] { init_cluster(c, *call, *dns_names, !no_token->as<bool>()); });
}

void print_join_tokens(context& c, document response) {
  for (auto& token : response["Tokens"].GetArray()) {
    const auto expires = fmt::gmtime(static_cast<std::time_t>(number(token, "Expires") / 1000));
    token["Expires"] = json::make_text(fmt::format("{:%FT%TZ}", expires), response.GetAllocator());
  }
  c.print(response["Tokens"]);
}

void add_join_token_command(CLI::App& ha, context& c) {
  auto* command = ha.add_subcommand("join-token", "print a new token that lets hosts join this cluster");
  auto* ttl = command->add_option("--ttl", "its lifetime, up to 30d")->default_str("24h");
  auto* list =
      command->add_flag("--list")->description("list the valid tokens, without their secrets")->excludes(ttl);
  auto* revoke = command->add_option("--revoke", "revoke a token: its Id, the token, a file or -")
                     ->excludes(ttl)
                     ->excludes(list);
  command->callback([ttl, list, revoke, &c] {
    if (list->count() > 0)
      return print_join_tokens(c, c.server().get(join_tokens_path));
    if (revoke->count() == 0) {
      c.print_text(create_join_token(c.server(), ttl->as<std::string>()), "\n");
      return;
    }
    const auto word = read_input(revoke->as<std::string>()).text;
    const auto token = cluster::parse_join_token(word);
    if (!token && (word.empty() ||
                   word.find_first_not_of("0123456789abcdef") != word.npos)) // no secret may reach a URL
      throw failure{"--revoke takes a whole token, or an Id from holdfast ha join-token --list"};
    print_join_tokens(c, c.server().send("DELETE", join(join_tokens_path, token ? token->id : word), ""));
  });
}

void add_priority_commands(CLI::App& ha, context& c) {
  const auto call = std::make_shared<msg::manage_priorities>();
  const auto run = [call, &c](bool changes, const char* shown) {
    c.print((changes ? c.server().send("POST", priorities_path, json::encode(*call))
                     : c.server().get(priorities_path))[shown]);
  };
  auto* priority = ha.add_subcommand("priority", "show or set which members are preferred at a failover");
  auto* member =
      priority->add_option("member", call->member, "member name or ConsensusID")->type_name("MEMBER");
  member->needs(
      priority->add_option("priority", call->priority, "1 to 255, higher is preferred; the default is 100"));
  priority->callback([run, member] { run(member->count() > 0, "Members"); });
  auto* failback = ha.add_subcommand(
      "failback", "show or set whether a member with a higher priority takes the role back");
  failback->add_option_function<std::string>(
      "setting", [call](const std::string& word) { call->failback = read_bool("failback", word); },
      "on or off; the default is off");
  failback->callback([run, call] { run(call->failback.has_value(), "Failback"); });
}

} // namespace

void add_node_options(CLI::App& command, msg::node_options& into) {
  command.add_option("--address", into.address,
                     "this host's IP[:PORT] for traffic between members; default: inferred");
  command.add_option("--advertise", into.advertise,
                     "the NAME[:PORT] or IP[:PORT] at which other members reach it, if that differs");
  command.add_option("--interface", into.interface,
                     "network interface for the first virtual IP; default: inferred");
  command.add_option("--interface-script", into.script, "program that adds and removes the virtual IPs");
}

void add_setup_commands(CLI::App& ha, context& c) {
  add_init_command(ha, c);
  add_join_token_command(ha, c);
  add_priority_commands(ha, c);
  add_renumber_command(ha, c);
}

} // namespace holdfast::cli
