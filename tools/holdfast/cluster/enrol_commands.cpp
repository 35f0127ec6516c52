// system ha introduction | join | enroll | remove | transfer: membership as the existing client does it
// (contract §8.3).
// Requirements: ENR-01, ENR-15.
#include "store/entry_kinds.hpp"
#include "tools/holdfast/certificates/certificate_commands.hpp"
#include "tools/client/documents/json_access.hpp"
#include "tools/holdfast/cluster/cluster_commands.hpp"
#include "tools/holdfast/commands/member_session.hpp"
#include "tools/holdfast/cluster/setup_commands.hpp"
#include "util/http_status.hpp"
#include "util/ip_text.hpp"
#include "util/shell_word.hpp"

#include <algorithm>
#include <fcntl.h>
#include <fstream>
#include <initializer_list>
#include <ostream>
#include <sys/stat.h>
#include <unistd.h>

namespace holdfast::cli {

namespace {

constexpr const char* state_path = "system/consensus/state";
constexpr const char* introduction_path = "system/consensus/introduction";
constexpr const char* enroll_path = "system/consensus/enroll";

constexpr const char* enroll_keys_help = R"(Keys for every node:
  ConsensusAddr IP:PORT       this node's address for traffic between members
  VirtInterface NAME          network interface for the virtual IP
  VirtInterfaceScript PATH    program that adds and removes the virtual IP
  Observer true|false         vote and replicate, but never become active

Keys for the first node only:
  HaID NAME                   name of the cluster
  VirtAddr IP/PREFIX          virtual IP; no prefix behind a load balancer
  LoadBalanced true|false     an external load balancer owns the virtual IP
  Force true|false            take VirtAddr even if another host uses it
)";

struct enrol_words {
  std::string url;
  std::string user;
  std::vector<std::string> pairs;
};

void put(document& into, const std::string& key, value v) {
  auto& alloc = into.GetAllocator();
  into.RemoveMember(key.c_str());
  into.AddMember(value{key.c_str(), alloc}, v, alloc);
}

/// Puts the settings of the cluster over those of the node.
void overlay(document& state, const value& introduction) {
  for (const auto& member : introduction.GetObject())
    put(state, member.name.GetString(), value{member.value, state.GetAllocator()});
}

bool among(std::initializer_list<const char*> keys, const std::string& key) {
  return std::find(keys.begin(), keys.end(), key) != keys.end();
}

bool is_global(const std::string& key) {
  return among({"HaID", "LoadBalanced", "VirtAddr"}, key);
}

bool is_switch(const std::string& key) {
  return among({"Observer", "LoadBalanced", "Force"}, key);
}

bool is_key(const std::string& word) {
  return is_global(word) || is_switch(word) ||
         among({"ConsensusAddr", "VirtInterface", "VirtInterfaceScript"}, word);
}

/// Checks what can be checked of the arguments before anything is sent (SEL-11, SEL-12).
void check_pairs(const std::vector<std::string>& pairs) {
  if (pairs.size() % 2 != 0)
    throw CLI::ValidationError("pairs", "expected pairs of a key and a value");
  for (std::size_t i = 0; i < pairs.size(); i += 2) {
    const auto& key = pairs[i];
    if (is_switch(key))
      (void)read_bool(key, pairs[i + 1]);
    else if (!is_key(key))
      throw failure{
          "unknown key " + key +
          ": use ConsensusAddr, Observer, VirtInterface, VirtInterfaceScript, and for the first node also "
          "HaID, LoadBalanced, VirtAddr, Force"};
  }
}

/// Puts the arguments of the command line over the settings of cluster and node. check_pairs() has checked
/// them.
void apply_pairs(document& state, const std::vector<std::string>& pairs, bool clustered) {
  for (std::size_t i = 0; i < pairs.size(); i += 2) {
    const auto& key = pairs[i];
    if (key == "Force" && clustered)
      throw failure{
          "Force applies only to the first node, to take a VirtAddr that is already in use: omit it"};
    if (is_global(key) && clustered)
      throw failure{key + " belongs to the whole cluster and was set when its first node was enrolled"};
    if (is_switch(key))
      put(state, key, value{read_bool(key, pairs[i + 1])});
    else
      put(state, key, value{pairs[i + 1].c_str(), state.GetAllocator()});
  }
}

/// Tells the new node how to get to know the cluster. A ticket lets it ask the active node itself, so that no
/// key comes through here. Only a server that has no tickets is asked for its introduction.
void introduce(document& state, context& c) {
  request ask;
  ask.method = "POST";
  ask.path = "system/consensus/ticket";
  ask.body = "{}";
  const reply answer = c.server().call_any(std::move(ask));
  if (answer.status == http_status::not_found)
    return overlay(state, c.server().get(introduction_path));
  if (http_status::is_error(answer.status))
    throw failure{error_text(answer)};
  const document ticket = parse_json(answer.body, "the ticket");
  put(state, "Ticket", value{ticket, state.GetAllocator()});
}

/// The part of an adopted state that concerns people. The answer also holds the cluster's root keys and token
/// (contract §8.3), and whatever is printed ends in somebody's log (TOK-08, C-06).
document summary(const value& adopted) {
  document out{rapidjson::kObjectType};
  for (const char* name :
       {"ConsensusID", "ConsensusAddr", "ApiUrl", "ActiveUri", "HaID", "LoadBalanced", "VirtAddr",
        "VirtInterface", "VirtInterfaceScript", "Observer", "Passive", "ConsensusEnabled", "Warnings"}) {
    if (const auto found = adopted.FindMember(name); found != adopted.MemberEnd())
      put(out, name, value{found->value, out.GetAllocator()});
  }
  return out;
}

/// Takes the password from the words behind the user's name: it may stand in front of the pairs.
std::string take_password(std::vector<std::string>& words, const person& who, const std::string& prompt) {
  std::string given;
  const bool pairs_alone = words.size() % 2 == 0;
  if (pairs_alone && !words.empty() && !is_key(words.front()))
    throw CLI::ValidationError("words", "expected a password, then pairs of a key and a value");
  if (!pairs_alone) {
    given = words.front();
    words.erase(words.begin());
  }
  check_pairs(words);
  return password_from(given, who, prompt);
}

/// The settings for speaking to the node that is added. It is new, so the authorities that vouch for the
/// cluster need not know it.
settings settings_there(context& c, const enrol_words& w, const std::string& password) {
  settings there = c.config;
  there.endpoints = {w.url};
  there.username = w.user;
  there.password = password;
  there.password_given = true;
  there.token.clear();
  there.no_token = true;
  there.ca_file.clear();
  return there;
}

/// The command logs in to two servers, so a refusal has to say which one it came from.
document state_of_new_node(session& target, const enrol_words& w) {
  request ask;
  ask.path = state_path;
  const reply answer = target.call_any(std::move(ask));
  if (answer.status == http_status::unauthorized || answer.status == http_status::forbidden)
    throw failure{error_text(answer) + "\nThe node to add, " + w.url + ", refused the user " + w.user +
                  ": give the name and password of a superuser on that node"};
  if (http_status::is_error(answer.status))
    throw failure{error_text(answer)};
  return parse_json(answer.body, "the response");
}

void add_enroll(CLI::App& ha, context& c) {
  auto w = std::make_shared<enrol_words>();
  auto* verb =
      ha.add_subcommand("enroll", "add a node to this cluster, or create a cluster from the connected node");
  verb->footer(enroll_keys_help);
  verb->add_option("url", w->url, "API URL of the node to add")->required();
  verb->add_option("user", w->user, "a superuser on that node")->required();
  verb->add_option("words", w->pairs,
                   "[PASSWORD] (- reads standard input; prompts if omitted), then KEY VALUE pairs");
  verb->callback([w, &c] {
    const auto password =
        take_password(w->pairs, c.config.person, "Password of " + w->user + " at " + w->url + ": ");
    c.config.two_servers = true;
    session target{settings_there(c, *w, password), c.make_transport()};
    document state = state_of_new_node(target, *w);
    const document here = c.server().get(state_path);
    const bool clustered = flag(here, "ConsensusEnabled");
    if (!clustered && flag(state, "ConsensusEnabled") &&
        text(here, "ConsensusID") != text(state, "ConsensusID"))
      throw failure{
          w->url + " is already in a cluster and the connected node (" + c.server().endpoint() +
          ") is not: run the command against the cluster, with the URL of the new node: holdfast -E " +
          util::shell_word(w->url) + " ha enroll NEW-NODE-URL USER ..."};
    // A node that is in no cluster can only enroll itself, which founds one.
    if (!clustered && text(here, "ConsensusID") != text(state, "ConsensusID"))
      throw failure{
          "the connected node (" + c.server().endpoint() +
          ") is not in a cluster yet: to create one, enroll it first, with its own address as the URL"};
    apply_pairs(state, w->pairs, clustered);
    if (clustered)
      introduce(state, c);
    c.print(summary(target.send("POST", enroll_path, to_compact(sorted(state)))));
    c.server().expect_new_members();
  });
}

/// Writes a file that only its owner may read from the first byte on, even when a wider file of that name was
/// there.
void write_secret(const std::string& path, const std::string& text) {
  const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (fd < 0)
    throw failure{"cannot write " + path};
  const bool whole =
      ::fchmod(fd, 0600) == 0 && ::write(fd, text.data(), text.size()) == static_cast<ssize_t>(text.size());
  if (::close(fd) != 0 || !whole)
    throw failure{"cannot write " + path};
}

void add_two_steps(CLI::App& ha, context& c) {
  auto i = std::make_shared<enrol_words>();
  auto* introduction =
      ha.add_subcommand("introduction", "save the settings that a new node needs to join; contains secrets");
  introduction->add_option("file", i->url)->required();
  introduction->callback([i, &c] {
    const auto text = render(c.server().get(introduction_path), {});
    write_secret(i->url, text);
  });
  add_join_command(ha, c, [&c](const document& known, const std::vector<std::string>& pairs) {
    check_pairs(pairs);
    document state = c.server().get(state_path);
    overlay(state, known);
    apply_pairs(state, pairs, flag(known, "ConsensusEnabled"));
    c.print(summary(c.server().send("POST", enroll_path, to_compact(sorted(state)))));
  });
}

/// A hostile member keeps hashes of their passwords.
document users_to_warn(context& c) {
  document out{rapidjson::kArrayType};
  const document known = c.server().get("users");
  for (const auto& user : known.GetArray())
    out.PushBack(value{text(user, "Name").c_str(), out.GetAllocator()}, out.GetAllocator());
  return out;
}

/// It also keeps the secret that signs them.
void end_all_tokens(context& c, const std::string& order = R"({"Tokens":true})") {
  try {
    follow_rotation(c, c.server().send("POST", "system/consensus/rotate", order));
  } catch (const failure& error) {
    throw failure{
        std::string("the member is removed, but the API tokens that it may know are still valid: ") +
        error.what() + "; run `holdfast system ha rotate --tokens`"};
  }
}

/// It is no member, so `ha peers` does not show it: the server knows whether there is one.
void remove_standby(const std::string& id, bool hostile, context& c) {
  const document users = hostile ? users_to_warn(c) : document{};
  document removed = c.server().send("DELETE", join("system/consensus/node", id), "");
  if (hostile)
    put(removed, "ChangePasswordsOf", value{users, removed.GetAllocator()});
  c.print(removed);
  if (hostile) // the others of a pair know each other by its roots alone
    end_all_tokens(c, R"({"Now":true,"Tokens":true})");
}

void add_remove(CLI::App& ha, context& c) {
  auto w = std::make_shared<enrol_words>();
  auto hostile = std::make_shared<bool>(false);
  auto* verb = ha.add_subcommand(
      "remove", "remove a member by ConsensusID or ConsensusAddr, or a standby by ConsensusID");
  verb->add_option("member", w->url, "its ConsensusID or ConsensusAddr, as `ha peers` shows them")->type_name("MEMBER-ID")->required();
  verb->add_flag("--hostile", *hostile,
                 "the member is compromised: also revoke all API tokens, replace the API CA and list the passwords to change");
  verb->callback([w, hostile, &c] {
    const document users = *hostile ? users_to_warn(c) : document{};
    const document peers = c.server().members();
    for (const auto& peer : peers.GetArray()) {
      if (!peer.HasMember("ConsensusID") || !peer["ConsensusID"].IsString())
        continue;
      if (w->url == peer["ConsensusID"].GetString() && peer.HasMember("ConsensusAddr") &&
          peer["ConsensusAddr"] == "")
        return remove_standby(w->url, *hostile, c);
      const bool by_address = peer.HasMember("ConsensusAddr") && peer["ConsensusAddr"].IsString() &&
                              net::same_address(w->url, peer["ConsensusAddr"].GetString());
      if (by_address || w->url == peer["ConsensusID"].GetString()) {
        request what;
        what.method = "DELETE";
        what.path = join("system/consensus/node", peer["ConsensusID"].GetString());
        c.server().call(std::move(what));
        c.server().forget(text(peer, "ApiUrl"));
        document removed;
        removed.CopyFrom(peer, removed.GetAllocator());
        if (*hostile)
          put(removed, "ChangePasswordsOf", value{users, removed.GetAllocator()});
        c.print(removed);
        if (*hostile)
          end_all_tokens(c);
        return;
      }
    }
    // REM-02: a name may be that of the machine which has taken the place of the one that is meant.
    if (const auto id = id_of_name(peers, w->url); !id.empty())
      throw failure{"a member is removed by its ConsensusID, not by its name; that of " + w->url + " is " +
                    id + ": holdfast ha remove " + id};
    if (msg::parse_node_uid(w->url))
      return remove_standby(w->url, *hostile, c);
    throw failure{"no member " + w->url + "; `holdfast system ha peers` lists them by ConsensusID"};
  });
}

} // namespace

void add_enrol_commands(CLI::App& ha, context& c) {
  add_setup_commands(ha, c);
  add_enroll(ha, c);
  add_two_steps(ha, c);
  add_remove(ha, c);
  auto w = std::make_shared<enrol_words>();
  auto* verb = ha.add_subcommand(
      "transfer", "switchover: transfer the active role to the given member or the best candidate");
  verb->add_option("member", w->url, "member name or ConsensusID")->type_name("MEMBER");
  auto why = std::make_shared<std::string>();
  verb->add_option("--why", *why, "the reason, for the journal");
  verb->callback([w, why, &c] {
    const std::string path = "system/consensus/transfer";
    change_role(c, w->url.empty() ? path : join(path, member_id(c, w->url)), "{}", *why);
  });
}

} // namespace holdfast::cli
