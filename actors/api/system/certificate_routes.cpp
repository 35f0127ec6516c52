#include "actors/api/system/certificate_routes.hpp"

#include "actors/runtime/clock.hpp"
#include "net/tls/api_ca.hpp"
#include "net/tls/ca_limits.hpp"
#include "net/tls/signature.hpp"
#include "store/api_ca.hpp"
#include "store/certificate_names.hpp"
#include "util/log_line.hpp"

#include <boost/asio/use_awaitable.hpp>
#include <fmt/ranges.h>

namespace holdfast::api {

namespace {

using boost::asio::awaitable;

struct names_change {
  std::vector<std::string> add;
  std::vector<std::string> remove;
};

api_error names_error(const request_context& ctx, std::string why, unsigned status) {
  return api_error({"system", "cert", ctx.head().method_name, {std::move(why)}, status});
}

names_change parse_names_change(const request_context& ctx, std::string_view body) {
  const auto malformed = [&ctx] {
    return names_error(ctx, "The body must be an object with the lists Add and Remove",
                       http_status::bad_request);
  };
  const auto given = json::parse(body);
  if (!given || !given->IsObject())
    throw malformed();
  names_change out;
  for (const auto& field : given->GetObject()) {
    const auto key = json::text(field.name);
    if ((key != "Add" && key != "Remove") || !field.value.IsArray())
      throw malformed();
    for (const auto& one : field.value.GetArray()) {
      auto name = msg::parse_certificate_name(json::text(one));
      if (!name)
        throw names_error(ctx,
                          json::quoted(json::text(one).substr(0, 80)) + " is not a DNS name or IP address",
                          http_status::unprocessable_content);
      (key == "Add" ? out.add : out.remove).push_back(std::move(*name));
    }
  }
  return out;
}

std::string why_releases_differ(const msg::cluster_facts& facts) {
  for (const auto& [id, member] : facts.members) {
    if (member.version != HOLDFAST_VERSION)
      return fmt::format("Member {} runs version {}: upgrade all members first",
                         member.name.empty() ? id : member.name, member.version);
  }
  return {};
}

/// The certificate that gets the added names. A member may present a supplied one in its place.
std::string named_certificate(const net::public_certificates& shown, const system_services& with) {
  const auto served = with.node.certificate().cert;
  const bool hidden = with.node.ha_state()->consensus_enabled && shown.cluster.empty();
  return hidden && !shown.cluster_generated.empty() ? shown.cluster_generated.back() : served;
}

/// Why a name that is added now would not appear in the certificate, or not stay there. Empty if it would.
std::string why_names_are_fixed(const msg::object_view& view, const net::public_certificates& shown) {
  const auto facts = msg::read_cluster_facts(view);
  const bool of_node = shown.cluster.empty() && (shown.cluster_generated.empty() || !facts.global);
  if (of_node ? std::ranges::count(shown.generated, shown.node) == 0 : facts.certificate.given)
    return "The certificate was supplied by an administrator, so Holdfast does not change it: install one "
           "with the name, using holdfast system certs set";
  return why_releases_differ(facts);
}

std::string names_response(const std::vector<std::string>& names, const std::string& certificate) {
  return msg::json_object()
      .raw("Names", json::encode(names))
      .text("Fingerprint", net::pem_fingerprint(certificate))
      .take();
}

/// Responds once the served certificate has `names`. With `must_change`, it must also differ from `before`.
awaitable<net::http_response> await_names(request_context& ctx, system_services& with,
                                          std::vector<std::string> names, std::string before,
                                          bool must_change) {
  const auto deadline = runtime::clock::now() + std::chrono::seconds(5);
  runtime::timer pause(ctx.exchange->executor());
  for (;;) {
    const auto served = named_certificate(with.certificates(), with);
    const bool late = runtime::clock::now() > deadline;
    // A removed name stays if it is also the host's or the cluster's own.
    if ((late || !must_change || served != before) &&
        net::covers(net::read_certificate(served).info(), net::names_among(names)))
      co_return json_response(names_response(names, served));
    if (late)
      throw names_error(
          ctx, "The names are saved, but the certificate does not have them yet: see holdfast status",
          http_status::gateway_timeout);
    pause.expires_after(std::chrono::milliseconds(50));
    co_await pause.async_wait(boost::asio::use_awaitable);
  }
}

awaitable<net::http_response> get_certificate_names(request_context& ctx, system_services& with) {
  const auto view = co_await ctx.view();
  co_return json_response(names_response(msg::read_certificate_names(*view), with.node.certificate().cert));
}

awaitable<net::http_response> post_certificate_names(request_context& ctx, system_services& with,
                                                     const certificate_source& shown) {
  const auto body = co_await ctx.json_body(std::size_t{32} << 10);
  const auto change = parse_names_change(ctx, body);
  const auto view = co_await ctx.view();
  const auto old_names = msg::read_certificate_names(*view);
  auto names = old_names;
  const bool removed =
      std::erase_if(names, [&](const auto& name) { return std::ranges::count(change.remove, name) > 0; }) > 0;
  for (const auto& name : change.add) {
    if (std::ranges::count(names, name) == 0)
      names.push_back(name);
  }
  if (names.size() > msg::max_certificate_names)
    throw names_error(ctx, fmt::format("At most {} names can be added", msg::max_certificate_names),
                      http_status::unprocessable_content);
  const auto fixed = why_names_are_fixed(*view, shown());
  if (!fixed.empty() && !change.add.empty())
    throw names_error(ctx, fixed, http_status::conflict);
  const auto outside = net::names_outside(net::limits_of(shown().ca), net::names_among(change.add));
  if (!outside.empty())
    throw names_error(
        ctx,
        fmt::format("The API CA may not issue for {}: first replace it with one that may, using holdfast "
                    "system certs ca --prepare-successor --limit",
                    fmt::join(outside, ", ")),
        http_status::conflict);
  auto before = named_certificate(shown(), with);
  if (names != old_names) {
    const std::string prefix(msg::cluster_prefix);
    const std::string key(msg::certificate_names_key);
    const auto stored = view->get(prefix, key);
    msg::transaction tx;
    tx.preconditions.push_back({prefix, key, stored ? msg::expectation::revision : msg::expectation::absent,
                                stored ? stored->rev : msg::revision{}});
    tx.mutations.push_back({prefix, key, json::encode(msg::certificate_names_record{names})});
    const auto written = co_await ctx.write(std::move(tx), view);
    if (written.status == msg::write_status::conflict)
      throw names_error(ctx, "The names were changed concurrently: repeat the command",
                        http_status::conflict);
    msg::log_line("certificate_names_changed")
        .with("principal", ctx.who->name())
        .journal(ctx.who->name() + " changed the names of the API certificate.")
        .info();
  }
  if (!fixed.empty())
    co_return json_response(names_response(names, before));
  co_return co_await await_names(ctx, with, std::move(names), std::move(before), removed);
}

/// Responds once this node has what `ca` holds and, with `issues`, presents that CA's certificates.
awaitable<net::http_response> await_api_ca(request_context& ctx, system_services& with, msg::api_ca_record ca,
                                           bool issues) {
  const auto deadline = runtime::clock::now() + std::chrono::seconds(15);
  runtime::timer pause(ctx.exchange->executor());
  for (;;) {
    const auto shown = with.certificates();
    const auto follows = [&shown](const std::string& pem) {
      return pem.empty() || net::is_operator_certificate(pem) || net::names_issuer(pem, shown.ca);
    };
    if (!shown.ca.empty() && (ca.cert.empty() || shown.ca == ca.cert) &&
        shown.successor == ca.successor_cert &&
        (!issues || (shown.ca_state == "issuing" && follows(shown.node) && follows(shown.cluster))))
      co_return json_response(json::encode(shown));
    if (runtime::clock::now() > deadline)
      throw names_error(ctx,
                        "The change is saved, but the certificates do not follow yet: see holdfast status",
                        http_status::gateway_timeout);
    pause.expires_after(std::chrono::milliseconds(50));
    co_await pause.async_wait(boost::asio::use_awaitable);
  }
}

/// Throws unless the cluster's log has `format`, which `what` needs.
msg::api_ca_record stored_api_ca(const request_context& ctx, const msg::object_view& view,
                                 std::uint64_t format, const std::string& what) {
  const auto facts = msg::read_cluster_facts(view);
  if (facts.global && facts.global->consensus_enabled && facts.format() < format)
    throw names_error(
        ctx, what + " needs a finished upgrade: upgrade all members, then run holdfast ha upgrade --finish",
        http_status::conflict);
  auto ca = msg::read_api_ca(view);
  if (!ca)
    throw names_error(ctx, "This node cannot decrypt the cluster's secrets: see holdfast status",
                      http_status::service_unavailable);
  return std::move(*ca);
}

/// Does nothing if `view` has `next` already. `deed` ends the journal's sentence.
awaitable<void> store_api_ca(request_context& ctx, msg::view_ptr view, msg::api_ca_record next,
                             std::string deed) {
  if (msg::read_api_ca(*view) == next)
    co_return;
  msg::transaction tx;
  msg::put_api_ca(tx, *view, next);
  const auto written = co_await ctx.write(std::move(tx), view);
  if (written.status == msg::write_status::conflict)
    throw names_error(ctx, "The API CA was changed concurrently: repeat the command", http_status::conflict);
  msg::log_line("api_ca_requested")
      .with("principal", ctx.who->name())
      .journal(ctx.who->name() + " " + deed + ".")
      .info();
}

awaitable<net::http_response> put_api_ca_state(request_context& ctx, system_services& with) {
  const auto body = json::parse(co_await ctx.json_body(1024));
  const auto state = body && body->IsObject() ? std::string(json::text_at(*body, "State")) : std::string();
  if (state != "prepared" && state != "issuing")
    throw names_error(ctx, "The body must be an object whose State is prepared or issuing",
                      http_status::bad_request);
  const auto view = co_await ctx.view();
  auto next = stored_api_ca(ctx, *view, msg::api_ca_format, "The API CA");
  next.wanted = true;
  if (state == "issuing") {
    next.issues = true;
    next.kept.clear();
  }
  const std::string deed = next.issues ? "switched to the API CA" : "prepared the API CA";
  co_await store_api_ca(ctx, view, next, deed);
  co_return co_await await_api_ca(ctx, with, next, state == "issuing");
}

/// Nothing if the body names none.
std::optional<std::vector<std::string>> parse_limits(const request_context& ctx, std::string_view body) {
  const auto given = json::parse(body.empty() ? "{}" : body);
  if (given && given->IsObject() && given->ObjectEmpty())
    return std::nullopt;
  if (!given || !given->IsObject() || given->MemberCount() != 1 || !given->HasMember("Limits") ||
      !(*given)["Limits"].IsArray())
    throw names_error(ctx, "The body must be an object with the list Limits, or nothing",
                      http_status::bad_request);
  std::vector<std::string> out;
  for (const auto& one : (*given)["Limits"].GetArray()) {
    const auto text = json::text(one);
    auto limit = net::parse_cidr(text) ? std::optional<std::string>(text) : msg::parse_certificate_name(text);
    if (!limit)
      throw names_error(ctx,
                        json::quoted(text.substr(0, 80)) +
                            " is not a domain or network: give one such as example.org or 10.0.0.0/24",
                        http_status::unprocessable_content);
    out.push_back(std::move(*limit));
  }
  if (out.size() > msg::max_certificate_names)
    throw names_error(ctx, fmt::format("A CA can have at most {} limits", msg::max_certificate_names),
                      http_status::unprocessable_content);
  return net::canonical_limits(std::move(out));
}

/// Throws if a CA with these limits could not issue for an address that clients use.
void check_limits(const request_context& ctx, const system_services& with, const msg::object_view& view,
                  const std::vector<std::string>& limits, std::string_view next_step) {
  auto names = msg::published_names(view, *with.node.ha_state());
  if (const auto routing = with.shared.routing()) {
    for (const auto& member : routing->known)
      names.push_back(msg::host_of_api_url(member.api_url));
  }
  const auto outside = net::names_outside(limits, net::names_among(names));
  if (!outside.empty())
    throw names_error(
        ctx,
        fmt::format("Clients reach the cluster at {}, which the successor's limits leave out: {}",
                    fmt::join(outside, ", "), next_step),
        http_status::conflict);
}

msg::api_ca_record replaceable_api_ca(const request_context& ctx, const msg::object_view& view) {
  auto ca = stored_api_ca(ctx, view, msg::successor_ca_format, "A successor of the API CA");
  if (!ca.issues)
    throw names_error(ctx,
                      "No API CA is in use, so there is none to replace: run holdfast system certs ca --use",
                      http_status::conflict);
  if (ca.is_pending())
    throw names_error(ctx, "The API CA is being generated: try again in a moment",
                      http_status::service_unavailable);
  return ca;
}

awaitable<net::http_response> put_successor(request_context& ctx, system_services& with) {
  const auto body = co_await ctx.json_body(std::size_t{32} << 10);
  const auto given = parse_limits(ctx, body);
  const auto view = co_await ctx.view();
  auto next = replaceable_api_ca(ctx, *view);
  if (next.successor_cert.empty()) {
    const auto limits = given.value_or(net::limits_of(next.cert));
    check_limits(ctx, with, *view, limits, "include them with --limit");
    const auto made = net::make_api_ca(limits);
    next.successor_cert = made.cert;
    next.successor_key = made.key;
  } else if (given && *given != net::limits_of(next.successor_cert)) { // clients may have it already
    throw names_error(
        ctx, "A successor with other limits is prepared: first run holdfast system certs ca --drop-successor",
        http_status::conflict);
  }
  const auto deed = "prepared the successor " + net::pem_fingerprint(next.successor_cert) + " of the API CA";
  co_await store_api_ca(ctx, view, next, deed);
  co_return co_await await_api_ca(ctx, with, next, false);
}

awaitable<net::http_response> delete_successor(request_context& ctx, system_services& with) {
  const auto view = co_await ctx.view();
  auto next = replaceable_api_ca(ctx, *view);
  next.successor_cert = next.successor_key = {};
  const std::string deed = "dropped the successor of the API CA";
  co_await store_api_ca(ctx, view, next, deed);
  co_return co_await await_api_ca(ctx, with, next, false);
}

/// The caller names the CA that it has given to the clients, so a repeated or late request cannot switch to another one.
awaitable<net::http_response> post_switch(request_context& ctx, system_services& with) {
  const auto body = json::parse(co_await ctx.json_body(1024));
  const auto wanted =
      body && body->IsObject() ? std::string(json::text_at(*body, "Fingerprint")) : std::string();
  if (wanted.empty())
    throw names_error(ctx, "The body must be an object with the Fingerprint of the successor",
                      http_status::bad_request);
  const auto view = co_await ctx.view();
  auto next = replaceable_api_ca(ctx, *view);
  if (!next.successor_cert.empty() && wanted == net::pem_fingerprint(next.successor_cert)) {
    next.limits = net::limits_of(next.successor_cert);
    check_limits(ctx, with, *view, next.limits,
                 "run holdfast system certs ca --drop-successor, and prepare another one");
    next.endorsement = net::endorse({next.cert, next.key}, {next.successor_cert, next.successor_key});
    next.predecessor = std::exchange(next.cert, std::exchange(next.successor_cert, {}));
    next.key = std::exchange(next.successor_key, {});
    next.kept.clear();
  } else if (next.predecessor.empty() || wanted != net::pem_fingerprint(next.cert)) {
    throw names_error(ctx,
                      next.successor_cert.empty()
                          ? "No successor is prepared: run holdfast system certs ca --prepare-successor, and "
                            "give the clients a new export"
                          : "The successor has another fingerprint: holdfast system certs ca shows it. Check "
                            "that the clients have that one",
                      http_status::conflict);
  }
  const auto deed = "replaced the API CA with its successor " + wanted;
  co_await store_api_ca(ctx, view, next, deed);
  co_return co_await await_api_ca(ctx, with, next, true);
}

awaitable<net::http_response> get_public_certificates(const certificate_source& shown) {
  co_return json_response(json::encode(shown()));
}

} // namespace

void add_certificate_routes(router& into, system_services& with, const certificate_source& shown) {
  using net::http_method;
  with.certificates = [&shown] { return shown(); };
  into.add(http_method::put, "system/cert/ca", admit::superuser(), bind_handler(put_api_ca_state, with));
  into.add(http_method::put, "system/cert/ca/successor", admit::superuser(),
           bind_handler(put_successor, with));
  into.add(http_method::del, "system/cert/ca/successor", admit::superuser(),
           bind_handler(delete_successor, with));
  into.add(http_method::post, "system/cert/ca/switch", admit::superuser(), bind_handler(post_switch, with));
  into.add(http_method::get, "system/cert/public", admit::anybody(),
           [&shown](request_context&) { return get_public_certificates(shown); });
  into.add(http_method::get, "system/cert/names", admit::superuser(),
           bind_handler(get_certificate_names, with));
  into.add(http_method::post, "system/cert/names", admit::superuser(),
           [&with, &shown](request_context& ctx) { return post_certificate_names(ctx, with, shown); });
}

} // namespace holdfast::api
