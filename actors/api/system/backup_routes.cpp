// system/backup: the position that a current backup must reach, and the recovery key. In a cluster the active member responds.
#include "actors/api/system/system_services.hpp"

#include "actors/api/access/owner_token.hpp"
#include "crypto/digest.hpp"
#include "crypto/random.hpp"
#include "crypto/sealed_value.hpp"
#include "messages/backup_position.hpp"
#include "net/tls/api_certificate.hpp"
#include "net/tls/signature.hpp"
#include "objects/model/model.hpp"
#include "store/api_ca.hpp"
#include "store/backup_jobs.hpp"
#include "store/backup_record.hpp"
#include "store/key_records.hpp"
#include "store/param_secret.hpp"
#include "store/system_secrets.hpp"
#include "util/log_line.hpp"

namespace holdfast::api {

namespace {

using boost::asio::awaitable;

std::string stored_recovery_key(const msg::object_view& view) {
  const auto stored = view.get(msg::cluster_prefix, msg::recovery_key_key);
  rapidjson::Document doc;
  return stored && msg::parse_object(stored->json, doc) ? msg::text_at(doc, "PublicKey") : std::string();
}

/// A backup token must not reveal secrets, so the caller cannot choose the key. "Id" changes whenever the content does.
std::string secrets_for_backup(const msg::object_view& view, const net::pem_pair& pem) {
  const auto key = stored_recovery_key(view);
  const bool installed = net::is_operator_certificate(pem.cert);
  msg::backup_secrets secrets;
  secrets.param_secret = read_param_secret(view);
  if (installed) {
    const auto facts = msg::read_cluster_facts(view);
    secrets.cert = pem.cert;
    secrets.key = pem.key;
    secrets.of_member = facts.global && facts.global->consensus_enabled && !facts.certificate.given;
  }
  const auto ca = msg::read_api_ca(view).value_or(msg::api_ca_record{});
  if (ca.wanted)
    secrets.ca = ca.for_backup();
  const auto plain = json::encode(secrets);
  const auto ca_id = ca.is_pending() ? "pending" : ca.wanted ? net::pem_fingerprint(ca.cert) : std::string();
  const auto sealed = net::seal_value(key, plain);
  const auto id = net::sha256_hex(sealed ? key + plain : secrets.cert + ca_id);
  const auto sealed_json = sealed ? sealed->json() : std::string();
  return json::encode_object("Id", id, "RecoveryKey", key, "HasCertificate", installed, "CA",
                             ca.wanted ? std::optional(ca_id) : std::nullopt, "Sealed",
                             sealed ? std::optional(json::verbatim(sealed_json)) : std::nullopt);
}

/// Without RS_HA_PEERS, a restored node may also stay standalone. Its operator gets some time for `ha init`.
bool awaits_cluster(const msg::object_view& view, system_services& with) {
  constexpr std::uint64_t founding_ms = 1'800'000;
  if (!with.node.ha_state()->roots.empty() ||
      msg::read_api_ca(view).value_or(msg::api_ca_record{}).key.empty())
    return false;
  const auto now_ms = static_cast<std::uint64_t>(with.shared.now().ms);
  const auto restored_ms = msg::read_restore_origin(view).value_or(msg::restore_origin{}).restored_ms;
  return with.shared.node.status(std::nullopt).awaits_enrolment ||
         std::max(now_ms, restored_ms) - std::min(now_ms, restored_ms) < founding_ms;
}

awaitable<net::http_response> get_backup_position(request_context& ctx, system_services& with) {
  const bool local = ctx.head().query_value("consistency") == "local";
  const auto place = with.shared.node.place->get();
  const bool paired = place && place->paired && !with.node.ha_state()->consensus_enabled;
  msg::log_position pair;
  if (paired && !local) {
    msg::standby_call call = msg::confirm_position{};
    const auto confirmed = co_await with.node.standby(std::move(call));
    if (!confirmed.ok())
      throw api_error(
          {"system", "backup", ctx.head().method_name, confirmed.messages, http_status::service_unavailable});
    pair = std::get<msg::log_position>(confirmed.body);
  }
  const auto time_ms = static_cast<std::uint64_t>(with.shared.now().ms);
  const auto view = co_await ctx.view(paired ? msg::consistency::local : msg::consistency::linear);
  const auto dissolved = view->get(msg::cluster_prefix, msg::dissolved_key);
  const auto stored = view->get(msg::cluster_prefix, msg::fence_key);
  const auto fence =
      stored ? msg::parse_fence(stored->json).value_or(msg::fence_record{}) : msg::fence_record{};
  const msg::backup_position position{.confirmed = !local,
                                      .alone = pair.alone,
                                      .index = std::max(view->applied_index(), pair.index),
                                      .time_ms = time_ms,
                                      .dissolved = dissolved ? dissolved->rev.value : 0,
                                      .ha_id = with.node.ha_state()->ha_id,
                                      .epoch = fence.now.which,
                                      .secrets = secrets_for_backup(*view, with.node.certificate()),
                                      .origin = msg::read_restore_origin(*view),
                                      .awaits_cluster = awaits_cluster(*view, with)};
  co_return json_response(json::encode(position));
}

/// Also creates the secret of secure params, so that a backup has it before the first value is sealed.
msg::transaction recovery_key_transaction(const msg::object_view& view, const std::string& key) {
  constexpr std::size_t secret_bytes = 32;
  msg::transaction tx;
  const auto put = [&](std::string_view prefix, std::string_view name, std::string json) {
    const auto stored = view.get(prefix, name);
    tx.preconditions.push_back({std::string(prefix), std::string(name),
                                stored ? msg::expectation::revision : msg::expectation::absent,
                                stored ? stored->rev : msg::revision{}});
    tx.mutations.push_back({std::string(prefix), std::string(name), std::move(json)});
  };
  put(msg::cluster_prefix, msg::recovery_key_key, json::encode_object("PublicKey", key));
  if (!view.get(msg::cluster_secrets_prefix, msg::secure_param_secret))
    put(msg::cluster_secrets_prefix, msg::secure_param_secret,
        msg::secret_json(net::random_text(secret_bytes)));
  return tx;
}

/// POST never replaces a key, so the node's own backup account may use it: that account belongs to the daemon's user, who
/// can read the secrets on disk.
awaitable<net::http_response> set_recovery_key(request_context& ctx, system_services&) {
  const auto refuse = [&ctx](std::string why, unsigned status) {
    return api_error({"system", "backup", ctx.head().method_name, {std::move(why)}, status});
  };
  if (!ctx.who->superuser() && ctx.who->name() != backup_account_name)
    throw refuse("Only a superuser or the node's built-in backup account may set the recovery key",
                 http_status::forbidden);
  const auto body = co_await ctx.json_body(1024);
  rapidjson::Document doc;
  const auto key = msg::parse_object(body, doc) ? msg::text_at(doc, "PublicKey") : std::string();
  if (!net::seal_value(key, "probe"))
    throw refuse("PublicKey must be an X25519 public key in base64; holdfast backup key creates one",
                 http_status::unprocessable_content);
  const auto view = co_await ctx.view();
  const auto stored = stored_recovery_key(*view);
  if (stored == key)
    co_return empty_response();
  if (!stored.empty() && !(ctx.force() && ctx.head().method == net::http_method::put))
    throw refuse(
        "Another recovery key is set. holdfast backup key FILE --force replaces it; keep the old key "
        "for the backups made so far",
        http_status::conflict);
  auto tx = recovery_key_transaction(*view, key);
  const auto written = co_await ctx.write(std::move(tx), view);
  if (written.status == msg::write_status::conflict)
    throw refuse("The recovery key was not set because of a concurrent change: repeat the command",
                 http_status::conflict);
  msg::log_line("recovery_key_set")
      .with("principal", ctx.who->name())
      .journal(ctx.who->name() + " set the recovery key.")
      .info();
  co_return empty_response();
}

} // namespace

std::string unprotected_secrets(const msg::object_view& view, system_services& with) {
  if (view.get(msg::cluster_prefix, msg::recovery_key_key))
    return {};
  // A standalone node's log holds the secret unencrypted, so its backup restores secure params without a key.
  const bool encrypted =
      !with.node.ha_state()->roots.empty() && view.get(msg::cluster_secrets_prefix, msg::secure_param_secret);
  if (encrypted && std::exchange(with.params_read, view.last_change(installed_model().params.definitions)) !=
                       view.last_change(installed_model().params.definitions)) {
    with.has_secure_params = false;
    view.scan(installed_model().params.definitions, {},
              [&with](std::string_view, const msg::object_ref& param) {
                with.has_secure_params =
                    std::string_view(param->json).find(R"("Secure":true)") != std::string_view::npos;
                return !with.has_secure_params;
              });
  }
  std::string lost;
  const auto add = [&lost](bool applies, const char* what) {
    if (applies)
      lost.append(lost.empty() ? "" : " and ").append(what);
  };
  add(encrypted && with.has_secure_params, "all secure param values");
  add(encrypted && view.count(msg::sealed_keys_prefix) > 0, "all sealed keys");
  add(with.operator_certificate, "the installed API certificate");
  // Every cluster has a CA, so it counts only once there is a backup that lacks it.
  add(!with.node.ha_state()->roots.empty() && view.get(msg::cluster_secrets_prefix, msg::api_ca_key) &&
          (view.get(msg::cluster_prefix, msg::backup_key) || !msg::read_backup_jobs(view).empty()),
      "the API CA that clients trust");
  return lost;
}

void add_backup_routes(router& into, system_services& with) {
  into.add(net::http_method::get, "system/backup/position", admit::right("system", "backup"),
           bind_handler(get_backup_position, with));
  into.add(net::http_method::put, "system/backup/key", admit::superuser(),
           bind_handler(set_recovery_key, with));
  into.add(net::http_method::post, "system/backup/key", admit::right("system", "backup"),
           bind_handler(set_recovery_key, with));
}

} // namespace holdfast::api
