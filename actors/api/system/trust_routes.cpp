// system/consensus/roots and system/consensus/rotate: the trust between the members (contract §8.4).
// Requirements: TLS-04, HST-22.
#include "actors/api/system/system_services.hpp"
#include "actors/runtime/clock.hpp"
#include "net/tls/signature.hpp"
#include "util/json_fields.hpp"
#include "util/json_value.hpp"

#include <boost/asio/use_awaitable.hpp>

namespace holdfast::api {

namespace {

using boost::asio::awaitable;

constexpr std::size_t longest_order = 4096;

[[noreturn]] void refuse_rotation(const request_context& ctx, std::string why, unsigned status) {
  throw api_error({"system", "rotate", ctx.head().method_name, {std::move(why)}, status});
}

awaitable<net::http_response> get_roots(request_context& ctx, system_services& with) {
  const auto status = co_await with.node.trust();
  if (!status.trouble.empty())
    refuse_rotation(ctx, status.trouble, 503);
  co_return json_response(msg::to_json(status.roots));
}

/// What the revocation of all tokens means for clients that verify certificates.
std::vector<std::string> certificate_warnings(const net::public_certificates& before) {
  std::vector<std::string> out;
  if (!before.ca.empty() || before.ca_state == "pending")
    out.emplace_back("the API CA is replaced: give every client a new file from `holdfast system certs export`");
  else if (!before.cluster.empty())
    out.emplace_back("the cluster certificate is replaced: give clients a new file from `holdfast system certs export`");
  if (!before.successor.empty())
    out.emplace_back("the prepared successor of the API CA is discarded, because every member had its key too: remove it "
                     "from the clients' files");
  if (!before.cluster.empty() && net::is_operator_certificate(before.cluster))
    out.emplace_back("the installed cluster certificate is no longer used, because every member had its key: have it "
                     "revoked, and install one with a new key with `holdfast system certs set`");
  return out;
}

/// Whether this member has a new API CA, and presents nothing that was revoked with the one in `before`.
bool is_replaced(const net::public_certificates& before, const net::public_certificates& now) {
  return !now.ca.empty() && now.ca != before.ca && (now.cluster.empty() || now.cluster != before.cluster) &&
         !net::read_certificate(now.node).signed_by(net::read_certificate(before.ca));
}

/// This member's certificates once those in `before` are replaced, or as they are after 10 s.
/// The client unpins the revoked certificates at once, so its next connection must not be shown one of them.
awaitable<net::public_certificates> await_replacement(request_context& ctx, system_services& with,
                                                      net::public_certificates before) {
  runtime::timer pause(ctx.exchange->executor());
  const auto deadline = runtime::clock::now() + std::chrono::seconds(10);
  while (!is_replaced(before, with.certificates()) && runtime::clock::now() < deadline) {
    pause.expires_after(std::chrono::milliseconds(20));
    co_await pause.async_wait(boost::asio::use_awaitable);
  }
  co_return with.certificates();
}

/// Forwarded to the active node, whose rotation actor answers when all is done.
awaitable<net::http_response> post_rotate(request_context& ctx, system_services& with) {
  msg::rotation_order order;
  const auto body = co_await ctx.json_body(longest_order);
  if (!body.empty()) {
    const auto doc = json::parse(body);
    if (!doc || !doc->IsObject())
      refuse_rotation(ctx, R"(The body must be an object such as {"Now":true}, or nothing)", 400);
    for (const auto& [name, value] : doc->GetObject()) {
      const auto flag = json::text(name);
      if (!value.IsBool() || (flag != "Now" && flag != "Tokens"))
        refuse_rotation(ctx, "Only the flags Now and Tokens are known, not " + std::string(flag), 400);
      (flag == "Now" ? order.distrust : order.tokens) = value.GetBool();
    }
  }
  order.principal = ctx.who->name();
  const auto before = order.tokens ? with.certificates() : net::public_certificates{};
  const auto status = co_await with.node.rotate(std::move(order));
  if (!status.trouble.empty())
    refuse_rotation(ctx, status.trouble, 409);
  auto out = msg::to_json(status);
  auto warnings = certificate_warnings(before);
  if (!before.ca.empty()) {
    const auto after = co_await await_replacement(ctx, with, before);
    if (!after.ca.empty() && after.ca != before.ca)
      out.insert(out.size() - 1, ",\"CAFingerprint\":" + json::quoted(net::pem_fingerprint(after.ca)));
    if (!is_replaced(before, after))
      warnings.emplace_back(
          "the active member still presents a revoked certificate, and keeps trying to replace it: check "
          "its disk, and wait for api_certificate_renewed in its log before you export the new file");
  }
  if (!warnings.empty())
    out.insert(out.size() - 1, ",\"Warnings\":" + json::encode(warnings));
  co_return json_response(std::move(out));
}

} // namespace

void add_trust_routes(router& into, system_services& with) {
  into.add(net::http_method::get, "system/consensus/roots", admit::right("system", "list"),
           bind_handler(get_roots, with));
  into.add(net::http_method::post, "system/consensus/rotate", admit::superuser(),
           bind_handler(post_rotate, with));
}

} // namespace holdfast::api
