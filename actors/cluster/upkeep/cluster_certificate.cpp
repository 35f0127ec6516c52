#include "actors/cluster/upkeep/cluster_certificate.hpp"

#include "actors/cluster/commands/settings_plans.hpp"
#include "actors/cluster/upkeep/certificate_rules.hpp"
#include "net/tls/api_ca.hpp"
#include "net/tls/ca_limits.hpp"
#include "net/tls/generated_certificate.hpp"
#include "nodefiles/certificate_file.hpp"
#include "store/certificate_names.hpp"
#include "util/log_line.hpp"

#include <fmt/ranges.h>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr auto certificate_read_limit = 2s;

/// Addresses change after a CA is chosen, and its limits cannot follow.
void report_names_outside(const std::string& ca, const msg::object_view& view, const msg::ha_state& state) {
  const auto limits = net::limits_of(ca);
  std::string reason;
  if (!limits.empty()) {
    const auto outside = net::names_outside(limits, net::names_among(msg::published_names(view, state)));
    if (!outside.empty())
      reason = fmt::format("the API CA may not issue for {}, so clients cannot verify the cluster there",
                           fmt::join(outside, ", "));
  }
  msg::log_line("names_outside_api_ca")
      .with("advice", "replace the API CA with one whose limits include them; operate/certificates.md has the steps")
      .track(reason);
}

std::optional<net::certificate_info> renewable_certificate(const msg::certificate_record& record) {
  try {
    return record.given || record.cert.empty() ? std::nullopt : std::optional(net::read_certificate(record.cert).info());
  } catch (const net::identity_error&) {
    return std::nullopt;
  }
}

} // namespace

void add_founding_certificates(msg::transaction& tx, const msg::object_view& view, const own_certificate& own,
                               bool was_pair) {
  auto ca = msg::read_api_ca(view).value_or(msg::api_ca_record{});
  ca.kept = ca.issues ? std::string() : own.legacy;
  ca.wanted = ca.issues = ca.prefers_supplied = true;
  ca.was_pair = was_pair;
  msg::put_api_ca(tx, view, ca);
  if (!own.restored.cert.empty())
    tx.mutations.push_back({std::string(msg::cluster_secrets_prefix), std::string(msg::certificate_key),
                            to_json(msg::certificate_record{own.restored.cert, own.restored.key, true})});
}

void cluster_certificate::follow_api_ca(const msg::object_view& view) {
  auto version = msg::cluster_version_of(view);
  if (version == followed_ && known_.state == followed_state_)
    return;
  followed_ = std::move(version);
  followed_state_ = known_.state;
  const auto ca = msg::read_api_ca(view);
  if (!ca)
    return;
  ca_ = *ca;
  config_.show_api_ca(ca_, msg::read_generated_certificates(view));
  report_names_outside(ca_.cert, view, *known_.state);
}

void cluster_certificate::show(const msg::cluster_facts& facts) {
  const auto& members = known_.members();
  if (!known_.has_members() || known_.is_enrolling())
    return;
  const bool member = !members.removed && !members.members.empty() && known_.state->consensus_enabled;
  if (member && (!facts.global || is_locked(facts))) // what was shown last goes on
    return;
  const bool shared = member && !presents_supplied(facts, ca_, config_.node_certificate().supplied);
  shown_ = shared ? facts.certificate : msg::certificate_record{};
  const auto where = member ? front_of(*facts.global) : net::cluster_front{};
  config_.show_cluster(net::pem_pair(shown_.cert, shown_.key), where);
}

awaitable<void> cluster_certificate::keep() {
  if (shown_ == kept_)
    co_return;
  const auto record = shown_;
  auto save = [root = config_.base_root, record] { return save_certificate(real_files(), root, record); };
  const auto error = co_await files_.run(std::move(save));
  if (error.empty())
    kept_ = record;
  msg::log_line("cluster_certificate_not_kept").track(error);
}

bool cluster_certificate::is_due(const msg::consensus_status& status, const msg::object_view* view) const {
  if (!status.holds_activation() || !(known_.state->consensus_enabled || ca_.is_pending()))
    return false;
  return view == nullptr || msg::cluster_version_of(*view) != checked_ ||
         (renewable_ && net::dates_need_renewal(*renewable_, std::chrono::system_clock::now()));
}

awaitable<msg::view_ptr> cluster_certificate::read_as_active() {
  const auto status = co_await node_.status();
  if (!status.holds_activation())
    co_return msg::view_ptr();
  const auto read = co_await config_.ask->ask(config_.replay, certificate_read_limit, msg::read_atom::value,
                                              msg::consistency::local);
  if (!read)
    co_return msg::view_ptr();
  co_return read.value->view;
}

awaitable<void> cluster_certificate::generate_api_ca(msg::view_ptr view, msg::api_ca_record ca) {
  const auto made = net::make_api_ca(ca.limits);
  ca.cert = made.cert;
  ca.key = made.key;
  msg::transaction tx;
  msg::put_api_ca(tx, *view, ca);
  const auto written = co_await node_.write(std::move(tx));
  if (written.status == msg::write_status::applied)
    msg::log_line("api_ca_generated")
        .with("fingerprint", net::pem_fingerprint(ca.cert))
        .journal("A new API CA was generated. Clients get it from holdfast system certs export.")
        .info();
}

awaitable<void> cluster_certificate::renew() {
  // Each write is followed by a read, which also finds what somebody else wrote in the same moment.
  constexpr int tries = 4;
  for (int i = 0; i < tries; ++i) {
    const auto view = co_await read_as_active();
    if (!view)
      co_return;
    const auto facts = msg::read_cluster_facts(*view);
    const auto ca = msg::read_api_ca(*view);
    if (!ca)
      co_return;
    follow_api_ca(*view);
    if (is_api_ca_due(facts, *ca)) {
      co_await generate_api_ca(view, *ca);
      continue;
    }
    const auto next =
        next_certificate(facts, std::chrono::system_clock::now(), msg::read_certificate_names(*view), *ca);
    if (!next) {
      checked_ = msg::cluster_version_of(*view);
      renewable_ = renewable_certificate(facts.certificate);
      show(facts);
      co_return;
    }
    const auto written = co_await write(view, *next, "system");
    if (written.status == msg::write_status::applied)
      msg::log_line("cluster_certificate_written").with("ha_id", facts.global->ha_id).info();
  }
}

awaitable<msg::cluster_answer> cluster_certificate::replace(msg::set_certificate call) {
  const auto view = co_await read_as_active();
  if (!view)
    co_return refused(outcome::unavailable, "This node is not the active node: try again in a moment");
  auto facts = msg::read_cluster_facts(*view);
  if (!facts.global)
    co_return refused(outcome::conflict, "This node is not in a cluster");
  facts.certificate.cert = std::move(call.cert);
  facts.certificate.key = std::move(call.key);
  facts.certificate.given = true;
  const auto written = co_await write(view, facts.certificate, std::move(call.principal));
  if (written.status == msg::write_status::unknown)
    co_return refused(outcome::unknown, "It is not known whether the certificate was replaced (" +
                                            written.reason + "): check it, then repeat the command");
  if (written.status == msg::write_status::conflict)
    co_return refused(outcome::unavailable,
                      "The cluster's settings changed concurrently, and the certificate was not "
                      "replaced: repeat the command");
  if (written.status != msg::write_status::applied)
    co_return refused(outcome::unavailable, "The certificate was not replaced: " + written.reason);
  show(facts);
  co_return msg::cluster_answer{};
}

awaitable<msg::write_result> cluster_certificate::write(msg::view_ptr view, msg::certificate_record next,
                                                        std::string principal) {
  const auto facts = msg::read_cluster_facts(*view);
  auto global = facts.global.value_or(msg::global_record{});
  global.api_fingerprint = net::pem_fingerprint(next.cert);
  const std::string prefix(msg::cluster_prefix);
  const std::string secrets(msg::cluster_secrets_prefix);
  msg::transaction tx;
  tx.principal = std::move(principal);
  tx.preconditions.push_back(unchanged_since(*view, prefix, msg::global_key));
  tx.preconditions.push_back(unchanged_since(*view, secrets, msg::certificate_key));
  tx.mutations.push_back({prefix, std::string(msg::global_key), to_json(global)});
  tx.mutations.push_back({secrets, std::string(msg::certificate_key), to_json(next)});
  if (!next.given && net::names_api_ca(next.cert)) {
    auto list = msg::read_generated_certificates(*view);
    if (facts.certificate.key != next.key)
      list.clear();
    else if (list.empty()) // the self-signed one, whose fingerprint clients may have
      list.push_back(facts.certificate.cert);
    net::append_generated(list, net::leaf_of(next.cert));
    tx.mutations.push_back({prefix, std::string(msg::generated_certificates_key), json::encode(list)});
  }
  co_return co_await node_.write(std::move(tx));
}

} // namespace holdfast::cluster
