#include "tools/holdfast/certificates/certificate_commands.hpp"

#include "net/tls/generated_certificate.hpp"
#include "net/tls/pem.hpp"
#include "net/tls/signature.hpp"
#include "store/certificate_names.hpp"
#include "tools/holdfast/client/json_access.hpp"
#include "tools/holdfast/commands/member_session.hpp"
#include "util/http_status.hpp"

#include <fmt/format.h>

#include <ostream>

namespace holdfast::cli {

namespace {

constexpr const char* certificate_names_path = "system/cert/names";

/// Empty if the server's release lacks the route.
net::public_certificates fetch_certificates(session& server) {
  request what;
  what.path = "system/cert/public";
  const auto response = server.call_any(std::move(what));
  if (http_status::is_error(response.status) && response.status != http_status::not_found)
    throw failure{error_text(response)};
  return json::decode<net::public_certificates>(response.body).value_or(net::public_certificates{});
}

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

/// Prints all or nothing, because a client with a partial file would fail only after a failover.
void export_certificates(context& c, bool with_members) {
  const auto own = fetch_certificates(c.server());
  std::vector<std::string> out{certificate_from(c.server(), own.cluster.empty() ? own.node : own.cluster)};
  // Each node of a pair presents its own certificate at the virtual IP.
  const auto peers = own.cluster.empty() || with_members ? c.server().members() : document();
  if (peers.IsArray()) {
    for (const auto& peer : peers.GetArray()) {
      auto pem = certificate_from(c.server(), own.node);
      if (text(peer, "ApiFingerprint") != net::pem_fingerprint(pem) && peers.Size() > 1) {
        const auto other = session_with(c, peer, std::chrono::seconds(10));
        pem = certificate_from(*other, fetch_certificates(*other).node);
      }
      if (std::ranges::count(out, pem) == 0)
        out.push_back(std::move(pem));
    }
  }
  if (own.cluster.empty() && (!peers.IsArray() || peers.Size() <= 1) && is_paired(c.server()))
    c.warnings()(
        "the other node of this pair is not known yet: export again once `holdfast ha peers` lists it, or "
        "clients will fail after a failover");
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

std::string cluster_fingerprint(session& server) {
  const auto pem = fetch_certificates(server).cluster;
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
    c.config.person.tell(
        "clients that trust the previous certificate need: holdfast system certs export [--members]");
    c.print(result);
  });
}

} // namespace holdfast::cli
