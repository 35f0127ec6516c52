#include "tools/holdfast/certificates/certificate_commands.hpp"

#include "net/tls/api_ca.hpp"
#include "net/tls/generated_certificate.hpp"
#include "net/tls/pem.hpp"
#include "net/tls/signature.hpp"
#include "store/certificate_names.hpp"
#include "tools/client/documents/json_access.hpp"
#include "tools/holdfast/certificates/ca_command.hpp"
#include "tools/holdfast/commands/member_session.hpp"
#include "util/http_status.hpp"

#include <fmt/format.h>

#include <ostream>

namespace holdfast::cli {

namespace {

constexpr const char* certificate_names_path = "system/cert/names";

std::string certificate_from(session& server, const std::string& pem) {
  if (pem.empty())
    throw failure{server.endpoint() + " cannot export its certificate: upgrade it, or use: holdfast system "
                                      "certs get | jq -r .Cert | base64 -d"};
  return net::certificates_only(pem, "the response", net::corrupt_tail::ignore);
}

bool is_paired(session& server) {
  request what;
  what.path = "system/standby";
  const auto response = server.call_any(std::move(what));
  return !http_status::is_error(response.status) && flag(parse_json(response.body, "the response"), "Paired");
}

bool is_unready(session& server) {
  request what;
  what.path = "/health/ready";
  what.one_node = true;
  return server.call_any(std::move(what)).status == http_status::service_unavailable;
}

/// For a node that knows no other one, although it may be about to.
void warn_if_early(context& c) {
  if (is_paired(c.server()))
    c.warnings()(
        "the other node of this pair is not known yet: export again once `holdfast ha peers` lists it, or "
        "clients will fail after a failover");
  else if (is_unready(c.server()))
    c.warnings()(
        "this node is not ready, and the file covers no other one: if it waits for its cluster, export again "
        "after `holdfast ha ready --wait 5m`");
}

/// Prints all or nothing, because a client with a partial file would fail only after a failover.
void export_certificates(context& c, bool with_members) {
  const auto own = settled_certificates(c.server());
  std::vector<std::string> out;
  const auto add = [&](const std::string& pem) {
    if (!pem.empty() && std::ranges::count(out, pem) == 0)
      out.push_back(pem);
  };
  const auto is_covered = [&own](const std::string& pem) {
    return !own.ca.empty() && net::names_issuer(pem, own.ca);
  };
  const auto add_node = [&](const net::public_certificates& shown) {
    const auto pem = certificate_from(c.server(), shown.node);
    if (!is_covered(pem))
      add(pem);
    else if (with_members)
      add(net::leaf_of(pem));
    if (own.cluster.empty() && !is_covered(pem)) // it keeps the file valid when the node enters a cluster
      add(shown.node_ca);
  };
  if (const auto front = certificate_from(c.server(), own.cluster.empty() ? own.node : own.cluster);
      !is_covered(front))
    add(front);
  add(own.ca);
  add(own.successor);
  add(own.kept);
  if (own.cluster.empty())
    add_node(own);
  // Each node of a pair presents its own certificate at the virtual IP.
  const auto peers = own.cluster.empty() || with_members ? c.server().members() : document();
  if (peers.IsArray()) {
    for (const auto& peer : peers.GetArray()) {
      const bool other = text(peer, "ApiFingerprint") != net::pem_fingerprint(own.node) && peers.Size() > 1;
      add_node(other ? settled_certificates(*session_with(c, peer, std::chrono::seconds(10))) : own);
    }
  }
  if (own.cluster.empty() && (!peers.IsArray() || peers.Size() <= 1))
    warn_if_early(c);
  std::string bundle;
  for (const auto& pem : out)
    bundle += pem;
  c.print_text(bundle);
}

} // namespace

void check_certificate_names(const std::vector<std::string>& names) {
  if (names.size() > msg::max_certificate_names)
    throw failure{fmt::format("a certificate can have at most {} added names", msg::max_certificate_names)};
  for (const auto& name : names) {
    if (!msg::parse_certificate_name(name))
      throw failure{"'" + name + "' is not a DNS name or IP address: give one such as api.example.com, " +
                    "without a scheme, port or wildcard"};
  }
}

document change_certificate_names(session& server, const std::vector<std::string>& add,
                                  const std::vector<std::string>& remove) {
  request what;
  what.method = "POST";
  what.path = certificate_names_path;
  what.body = msg::json_object().raw("Add", json::encode(add)).raw("Remove", json::encode(remove)).take();
  const auto response = server.call_any(std::move(what));
  if (response.status == http_status::not_found || response.status == http_status::method_not_allowed)
    throw failure{"the active node runs a release before 0.4.0, which cannot add names: upgrade it first"};
  if (http_status::is_error(response.status))
    throw failure{error_text(response)};
  return parse_json(response.body, "the response");
}

void follow_rotation(context& c, const value& rotated) {
  if (const auto ca = text(rotated, "CAFingerprint"); !ca.empty() && !c.config.insecure) {
    c.server().expect_new_members(); // which also unpins the revoked CA
    c.server().believe(ca);
  }
  for_each_in(rotated, "Warnings", [&c](const value& line) { c.warnings()(std::string(json::text(line))); });
}

std::string cluster_fingerprint(session& server) {
  const auto shown = fetch_certificates(server);
  const auto& pem = shown.cluster.empty() ? shown.node : shown.cluster;
  return pem.empty() ? std::string() : net::pem_fingerprint(pem);
}

void add_generated_certificate_commands(CLI::App& certs, context& c) {
  auto* pem = certs.add_subcommand("export", "print the certificate for clients to trust, as PEM");
  auto* members =
      pem->add_flag("--members")->description("add the certificates at the members' own addresses");
  pem->callback([members, &c] { export_certificates(c, members->count() > 0); });

  const auto add = std::make_shared<std::vector<std::string>>();
  const auto remove = std::make_shared<std::vector<std::string>>();
  auto* names = certs.add_subcommand("names", "show or change the names added to the generated certificate");
  names->add_option("--add", *add, "a DNS name or IP address; may be repeated")->delimiter(',');
  names->add_option("--remove", *remove, "a name that was added; may be repeated")->delimiter(',');
  names->callback([add, remove, &c] {
    if (add->empty() && remove->empty())
      return c.print(c.server().get(certificate_names_path));
    check_certificate_names(*add);
    check_certificate_names(*remove);
    const auto result = change_certificate_names(c.server(), *add, *remove);
    c.server().expect_new_members();
    c.server().believe(text(result, "Fingerprint"));
    if (fetch_certificates(c.server()).ca_state != "issuing")
      c.config.person.tell(
          "clients that trust the previous certificate need: holdfast system certs export [--members]");
    c.print(result);
  });

  add_ca_command(certs, c);
}

} // namespace holdfast::cli
