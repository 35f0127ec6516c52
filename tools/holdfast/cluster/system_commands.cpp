// system: actions, active/passive, certs, upgrade; and `ha` and `vip`.
#include "net/tls/pem.hpp"
#include "net/tls/signature.hpp"
#include "tools/client/file_upload.hpp"
#include "tools/holdfast/certificates/certificate_commands.hpp"
#include "tools/holdfast/cluster/cluster_commands.hpp"
#include "tools/holdfast/commands/member_session.hpp"
#include "tools/holdfast/monitoring/monitoring_commands.hpp"
#include "tools/holdfast/recovery/recovery_commands.hpp"
#include "tools/holdfast/upgrade/upgrade_commands.hpp"
#include "util/base64.hpp"
#include "util/json_text.hpp"

#include <ostream>
#include <unistd.h>

namespace holdfast::cli {

namespace {

struct system_words {
  std::string first;
  std::string second;
};

void add_signurl_command(CLI::App& system, context& c) {
  auto w = std::make_shared<system_words>();
  auto* verb = system.add_subcommand("signurl", "print a signed, time-limited download URL for one file");
  verb->add_option("file", w->first, "files/PATH or isos/NAME; a URL of another server is printed as it is")
      ->required();
  verb->add_option("--ttl", w->second, "validity, such as 30m; at most 7 days (default: the token lifetime)");
  verb->callback([w, &c] {
    c.config.needs_user = true; // only a user can sign
    const std::string root = c.server().endpoint() + "/api/v3/";
    const std::string file = w->first.starts_with(root) ? w->first.substr(root.size()) : w->first;
    if (file.find("://") != std::string::npos) {
      c.print_text(file, "\n");
      return;
    }
    if (!file.starts_with("files/") && !file.starts_with("isos/"))
      throw failure{"`" + file + "` names no file: write files/PATH or isos/NAME"};
    const auto link = c.server().get(join("system/signurl", file), {{"ttl", w->second}});
    c.print_text(c.server().endpoint() + msg::text_at(link, "Path"), "\n");
  });
}

/// Earlier releases also return the key inside Cert, if it was set from one file that held both.
void remove_private_key(document& answer) {
  answer.RemoveMember("Key");
  const auto pem = net::from_base64(msg::text_at(answer, "Cert")).value_or("");
  if (pem.find("PRIVATE KEY") != std::string::npos)
    answer["Cert"] =
        string_value(net::to_base64(net::certificates_only(pem, "the response", net::corrupt_tail::ignore)),
                     answer.GetAllocator());
}

} // namespace

void add_certificate_commands(CLI::App& group, const std::string& path, const std::string& meaning,
                              context& c) {
  auto* certs = group.add_subcommand("certs", meaning);
  certs->require_subcommand(1);
  auto* get = certs->add_subcommand("get", "print the certificate and key as base64; on a terminal, no key");
  auto* show = get->add_flag("--show-key")->description("print the private key on a terminal too");
  auto* hide = get->add_flag("--no-key")->description("never print the private key")->excludes(show);
  get->callback([path, show, hide, &c] {
    auto answer = c.server().get(path);
    // Scripts read the key from a pipe. On a terminal it would stay in the scrollback and in session logs.
    if (hide->count() > 0 || (show->count() == 0 && ::isatty(STDOUT_FILENO) == 1))
      remove_private_key(answer);
    c.config.output.show_secrets = show->count() > 0;
    c.print(answer);
  });
  add_generated_certificate_commands(*certs, c);
  auto w = std::make_shared<system_words>();
  auto* set = certs->add_subcommand(
      "set", "replace the certificate, on all members of a cluster: CERTFILE KEYFILE (PEM)");
  set->add_option("cert", w->first)->required();
  set->add_option("key", w->second)->required();
  set->callback([w, path, &c] {
    document body{rapidjson::kObjectType};
    auto& alloc = body.GetAllocator();
    const auto first_file = read_bytes(w->first);
    const auto certificate = net::certificates_only(first_file, w->first);
    const auto key =
        net::normalize_pem(w->second == w->first ? first_file : read_bytes(w->second), w->second);
    static_cast<void>(net::read_pem_key(key, w->second)); // the server's error could not name the file
    body.AddMember("Cert", value{net::to_base64(certificate).c_str(), alloc}, alloc);
    body.AddMember("Key", value{net::to_base64(key).c_str(), alloc}, alloc);
    document answer = c.server().send("POST", path, to_compact(body));
    remove_private_key(answer);
    c.server().believe(net::pem_fingerprint(certificate));
    c.print(answer);
  });
}

void add_system_commands(CLI::App& app, context& c) {
  auto* system = app.add_subcommand("system", "manage the server's certificate, actions and role in a pair");
  system->require_subcommand(1);
  for (const char* role : {"active", "passive"}) {
    const std::string path = std::string{"system/"} + role;
    system->add_subcommand(role, std::string{"make this node "} + role)->callback([path, &c] {
      change_role(c, path, "");
    });
  }
  system->add_subcommand("standby", "show this node's view of its synchronous pair: roles, epochs, standbys")
      ->callback([&c] {
        try {
          c.print(c.server().get("system/standby"));
        } catch (const failure&) {
          const auto pair = waiting_standby(c);
          if (pair.IsNull())
            throw;
          c.print(pair);
        }
      });
  system->add_subcommand("actions", "the actions of the server")->callback([&c] {
    c.print(c.server().get("system/actions"));
  });
  auto a = std::make_shared<system_words>();
  auto* action = system->add_subcommand("action", "one action of the server");
  action->add_option("command", a->first)->required();
  action->callback([a, &c] { c.print(c.server().get(join("system/actions", a->first))); });
  auto r = std::make_shared<system_words>();
  auto* run = system->add_subcommand("runaction", "run an action: COMMAND [JSON]");
  run->add_option("command", r->first)->required();
  run->add_option("params", r->second, "a JSON or YAML map");
  run->callback([r, &c] {
    const std::string body =
        r->second.empty() ? "{}" : to_compact(read_argument(r->second, c.warnings(), c.config.types));
    c.print(c.server().send("POST", join("system/actions", r->first), body));
  });
  add_signurl_command(*system, c);
  auto u = std::make_shared<system_words>();
  auto* upgrade = system->add_subcommand("upgrade", "upload a new release to a server that supports it");
  upgrade->add_option("zip", u->first);
  add_upgrade_steps(*upgrade, c);
  upgrade->callback([u, upgrade, &c] {
    if (!upgrade->get_subcommands().empty())
      return;
    if (u->first.empty())
      throw CLI::RequiredError("zip");
    upload_order order;
    order.file = u->first;
    order.path = "system/upgrade";
    order.resumable = false;
    c.print(upload_file(c.server(), order));
  });
  add_certificate_commands(*system, "system/cert",
                           "the API's TLS certificate, for the cluster or a standalone node", c);
  auto* ha = system->add_subcommand("ha", "the same as: holdfast ha");
  ha->require_subcommand(1);
  add_ha_commands(*ha, c);
  add_repair_command(*ha, c);
  add_recover_command(*ha, c);
  auto* shortcut =
      app.add_subcommand("ha", "members and roles: init, join, peers, transfer, remove, upgrade");
  shortcut->require_subcommand(1);
  add_ha_commands(*shortcut, c);
  add_repair_command(*shortcut, c);
  add_recover_command(*shortcut, c);
  auto* vip = app.add_subcommand("vip", "show the virtual IP: holder, lease, conflicts");
  vip->require_subcommand(1);
  vip->add_subcommand("status",
                      "show this node's view of the holder, lease, guard, announcements and conflicts")
      ->callback([&c] { c.print(c.server().get("system/vip")); });
}

} // namespace holdfast::cli
