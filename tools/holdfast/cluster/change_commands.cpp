// ha address, ha leave, ha dissolve. Each speaks to a member at its own address, since the virtual one goes away under the call.
// Requirements: C-18.
#include "tools/client/documents/json_access.hpp"
#include "tools/holdfast/cluster/cluster_commands.hpp"
#include "tools/holdfast/commands/member_session.hpp"
#include "tools/holdfast/commands/names.hpp"
#include "util/ip_text.hpp"
#include "util/json_fields.hpp"
#include "util/json_text.hpp"

namespace holdfast::cli {

namespace {

constexpr std::chrono::seconds change_call_limit{60};

void post_change(context& c, const std::string& member, const std::string& verb, const std::string& body) {
  const document peers = c.server().members();
  remember_member_names(c, peers);
  const auto& peer = member_among(c, peers, member);
  if (verb == "leave" && peers.Size() > 1)
    prepare_to_leave(c, peer);
  const document answer =
      session_with(c, peer, change_call_limit)->send("POST", "system/consensus/" + verb, body);
  if (verb != "address") { // it shows its own certificate from now on
    c.server().expect_new_members();
    c.server().forget(text(peer, "ApiUrl"));
  }
  c.print(answer);
}

/// Only the active member knows for certain which addresses there are, so its refusal says which to skip.
void change_addresses(context& c, const std::string& first, std::map<std::string, std::vector<std::string>> lists,
                      bool skip_absent) {
  std::erase_if(lists, [](const auto& list) { return list.second.empty(); });
  for (;;) {
    msg::json_object body;
    body.text("VirtAddr", first);
    for (const auto& [key, list] : lists)
      body.raw(key, json::encode(list));
    try {
      return post_change(c, "", "address", body.take());
    } catch (const failure& error) {
      const auto is_absent = [text = std::string_view(error.what())](const std::string& address) {
        const auto ip = net::without_prefix(address);
        return net::same_ip(ip, ip) && text.find("'" + address + "' is not a virtual IP") != std::string_view::npos;
      };
      if (!skip_absent || std::erase_if(lists["Remove"], is_absent) == 0)
        throw;
    }
  }
}

} // namespace

void add_change_commands(CLI::App& ha, context& c) {
  auto word = std::make_shared<std::string>();
  auto* address = ha.add_subcommand("address", "change the virtual IPs of the running cluster");
  const auto lists = std::make_shared<std::map<std::string, std::vector<std::string>>>();
  address->add_option("address", *word,
                      "the new first address, such as 10.0.0.9/24; without a prefix behind a load balancer");
  address->add_option("--add", (*lists)["Add"], "a further virtual IP, as ADDRESS/PREFIX[@INTERFACE]")
      ->delimiter(',');
  address->add_option("--remove", (*lists)["Remove"], "a virtual IP to give up")->delimiter(',');
  const auto* lenient = address->add_flag("--if-exists")
                            ->description("skip addresses of --remove that the cluster does not have")
                            ->needs("--remove");
  address->require_option(1, 0);
  address->callback([word, lists, lenient, &c] { change_addresses(c, *word, *lists, lenient->as<bool>()); });
  auto* leave = ha.add_subcommand("leave", "make a member transfer the active role and leave the cluster");
  leave->add_option("member", *word, "member name or ConsensusID; default: the connected node")->type_name("MEMBER");
  leave->callback([word, &c] { post_change(c, *word, "leave", "{}"); });
  ha.add_subcommand("dissolve", "turn the last member into a standalone node that keeps its data")
      ->callback([&c] { post_change(c, "", "dissolve", "{}"); });
}

} // namespace holdfast::cli
