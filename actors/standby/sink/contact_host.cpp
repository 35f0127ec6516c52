#include "actors/standby/sink/contact_host.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/standby/sink/contact_call.hpp"
#include "crypto/api_token.hpp"
#include "crypto/digest.hpp"
#include "crypto/random.hpp"
#include "crypto/trust_roots.hpp"
#include "store/cluster_records.hpp"
#include "store/entry_kinds.hpp"
#include "store/param_secret.hpp"
#include "store/salts.hpp"
#include "util/ip_text.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"
#include "util/log_names.hpp"
#include "util/wall_clock.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace holdfast::standby {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr std::size_t greeting_key_bytes = 32;
constexpr std::size_t shortest_nonce = 16;
constexpr std::size_t longest_nonce = 128;
constexpr std::size_t pair_token_length = 48;
constexpr auto registration_limit = 10s;
constexpr std::int64_t ms_in_s = 1000;

std::int64_t greeting_minute() {
  const auto now = runtime::clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::minutes>(now).count();
}

struct contact_user {
  std::string secret;
  bool superuser = false; ///< by the role of that name; a tenant would still bound him
};

bool lists_text(const rapidjson::Value& object, const char* field, std::string_view wanted) {
  return std::ranges::count(json::array_at(object, field), wanted, json::text) > 0;
}

std::optional<contact_user> read_contact_user(const msg::object_view& view, const std::string& name) {
  const auto user = view.get("users", name);
  rapidjson::Document doc;
  if (!user || !msg::parse_object(user->json, doc, msg::own_text_depth))
    return std::nullopt;
  return contact_user{msg::salted(view, msg::token_salts_prefix, "users/" + name, msg::text_at(doc, "Secret")),
                      lists_text(doc, "Roles", "superuser")};
}

bool is_in_tenant(const msg::object_view& view, const std::string& name) {
  bool found = false;
  view.scan("tenants", "", [&](std::string_view, const msg::object_ref& tenant) {
    rapidjson::Document doc;
    found = !msg::parse_object(tenant->json, doc, msg::own_text_depth) || lists_text(doc, "Users", name);
    return !found;
  });
  return found;
}

/// A token of this system that is whole, not expired, restricted to nothing, and a superuser's: what it opens are the keys to
/// everything. It ends with the secret of either user, as everywhere.
bool opens_contact(const msg::object_view& view, const msg::system_secrets& secrets,
                   const std::string& token) {
  const auto claims = net::open_token(secrets, token, msg::wall_ms() / ms_in_s);
  if (!claims || !claims->scope.empty() || !claims->action.empty() || !claims->specific.empty() ||
      !claims->roles.empty() || !claims->grants.empty())
    return false;
  const auto user = read_contact_user(view, claims->user);
  const auto grantor = read_contact_user(view, claims->grantor);
  return user && grantor && user->superuser && !is_in_tenant(view, claims->user) &&
         net::same_secret(claims->user_ref, net::secret_reference(secrets, claims->user, user->secret)) &&
         net::same_secret(claims->grantor_ref,
                          net::grantor_reference(secrets, claims->grantor, grantor->secret));
}

} // namespace

contact_host::contact_host(const standby_tools& with)
    : standby_part(with), greeting_key_(net::random_hex(greeting_key_bytes)) {}

awaitable<std::optional<std::string>> contact_host::secret_of(std::string shown) {
  if (shown.empty()) {
    const auto own = read_contact_token(config_.options.token);
    if (!own || !own->shown.empty())
      co_return std::nullopt;
    co_return own->secret;
  }
  const auto read = co_await config_.ask->ask(config_.replay, registration_limit, msg::read_atom::value,
                                              msg::consistency::local);
  if (!read || !read.value->view)
    co_return std::nullopt;
  const auto& view = *read.value->view;
  const auto secrets = msg::read_system_secrets(view);
  const auto whole = net::complete_token(secrets, shown);
  if (!opens_contact(view, secrets, whole))
    co_return std::nullopt;
  co_return whole.substr(shown.size() + 1);
}

std::string contact_host::greeting(const std::string& nonce, std::int64_t minute) const {
  return net::hmac_sha256_hex(greeting_key_, std::to_string(minute) + "|" + nonce);
}

bool contact_host::redeem(const contact_facts& facts) {
  const auto now = greeting_minute();
  std::erase_if(redeemed_, [now](const auto& one) { return one.second < now - 1; });
  const bool ours = facts.active_nonce == greeting(facts.passive_nonce, now) ||
                    facts.active_nonce == greeting(facts.passive_nonce, now - 1);
  return ours && redeemed_.emplace(facts.active_nonce, now).second;
}

awaitable<std::string> contact_host::history() {
  const auto read = co_await config_.ask->ask(config_.replay, registration_limit, msg::read_atom::value,
                                              msg::consistency::local);
  const auto fence =
      read && read.value->view ? read.value->view->get(msg::cluster_prefix, msg::fence_key) : nullptr;
  co_return fence ? std::string(fence->json) : std::string();
}

awaitable<msg::standby_answer> contact_host::answer(msg::meet_standby call) {
  const auto state = config_.ha_state();
  if (call.probe && (facts_.paired || state->consensus_enabled) && call.ha_id == state->ha_id)
    co_return co_await answer_probe(call);
  const bool leads_cluster = state->consensus_enabled && !state->passive; // SYN-17
  const bool serves_pair = facts_.paired && facts_.role.role == msg::standby_role::active;
  if (!serves_pair && !leads_cluster)
    co_return refused(outcome::conflict, "This node is not the active node of a synchronous pair");
  const auto ha_id = call.ha_id;
  if (ha_id != state->ha_id)
    co_return refused(outcome::conflict,
                      "The active node's HaID is not '" + ha_id + "': give both nodes the same --ha-id");
  const auto nonce = call.nonce;
  const auto node = call.node;
  if (nonce.size() < shortest_nonce || nonce.size() > longest_nonce || !msg::parse_node_uid(node))
    co_return refused(outcome::malformed,
                      "Nonce must have 16 to 128 characters, and Node must be a ConsensusID");
  if (node == state->consensus_id)
    co_return refused(outcome::conflict, "Both nodes have the ConsensusID " + node +
                                             ", so one is a clone. Restart the standby while the "
                                             "active node runs: it then takes a new id");
  const auto shown = call.token;
  const auto secret = co_await secret_of(shown);
  if (!secret)
    co_return refused(outcome::unauthenticated,
                      "The token of the other node is not valid here, has expired, or is not a "
                      "superuser token: give both nodes the same --ha-token");
  contact_facts facts;
  facts.passive_nonce = nonce;
  facts.fingerprint = call.fingerprint;
  const auto proof = call.proof;
  if (proof.empty()) {
    facts.active_nonce = greeting(nonce, greeting_minute());
    const auto epochs = co_await history();
    co_return msg::standby_answer::of(msg::pair_greeting{state->consensus_id, facts.active_nonce,
                                                         contact_proof(*secret, contact_side::active, facts),
                                                         epochs});
  }
  facts.active_nonce = call.active_nonce;
  const bool proven = contact_holds(*secret, contact_side::passive, facts, proof) && redeem(facts);
  if (!proven)
    co_return refused(outcome::unauthenticated, "The other node was started with another --ha-token");
  co_return co_await take_in(node, call.record);
}

awaitable<msg::standby_answer> contact_host::answer_probe(const msg::meet_standby& probe) {
  const auto shown = probe.token;
  const auto accepted = co_await secret_of(shown);
  const std::vector<std::string> secrets{
      accepted.value_or(read_contact_token(config_.options.token).value_or(contact_token{}).secret),
      config_.ha_state()->token};
  const auto own = own_presence();
  if (auto caller = proven_caller(probe, secrets);
      own.active && !caller.empty() && !net::same_address(caller, config_.ha_state()->api_url)) {
    facts_.caller_url = std::move(caller);
    poke_();
  }
  co_return msg::standby_answer::of(probe_response(own, probe.nonce, secrets, accepted && !shown.empty()));
}

awaitable<msg::standby_answer> contact_host::take_in(std::string node,
                                                     std::optional<msg::standby_record> read) {
  if (!facts_.conflict.empty())
    co_return refused(outcome::conflict, facts_.conflict);
  if (!read)
    co_return refused(outcome::malformed, "The record of the other node cannot be read");
  if (const auto error = co_await found_trust(); !error.empty())
    co_return refused(outcome::unavailable, "The roots of the pair could not be saved: " + error);
  poke_(); // the newcomer comes back at once, and wants to be shown a certificate of these roots
  auto tx = std::make_shared<msg::transaction>();
  tx->time = msg::log_time{msg::wall_ms()};
  if (const auto error = co_await put_trust_into_log(*tx); !error.empty())
    co_return refused(outcome::unavailable, error + ": try again in a moment");
  if (facts_.paired) // together: a standby that is in sync knows the node that it may have to replace
    tx->mutations.push_back({std::string(msg::cluster_prefix),
                             std::string(msg::standby_keys) + config_.ha_state()->consensus_id,
                             to_json(own_record())});
  tx->mutations.push_back(
      {std::string(msg::cluster_prefix), std::string(msg::standby_keys) + node, to_json(*read)});
  const msg::transaction_ptr sent = std::move(tx);
  const auto written =
      co_await config_.ask->ask(config_.replay, registration_limit, msg::write_atom::value, sent);
  if (!written || written.value->status != msg::write_status::applied)
    co_return refused(outcome::unavailable, "The record of the other node could not be written: " +
                                                (written ? written.value->reason : written.error));
  msg::note_node_name(node, read->name);
  msg::log_line("standby_registered").with("node", node).with("name", read->name).info();
  const auto state = config_.ha_state();
  msg::ha_state given;
  given.ha_id = state->ha_id;
  given.consensus_id = state->consensus_id;
  given.roots = state->roots;
  given.token = state->token;
  co_return msg::standby_answer::of(msg::pair_welcome{state->consensus_id, {given, msg::secrets::keep}});
}

awaitable<std::string> contact_host::found_trust() {
  const auto state = config_.ha_state();
  if (!state->roots.empty() && !state->token.empty())
    co_return std::string();
  pair_trust made{state->roots, state->token};
  if (made.roots.empty())
    made.roots.push_back(net::first_root(state->consensus_id, {}));
  if (made.token.empty())
    made.token = net::random_text(pair_token_length);
  co_return co_await config_.keep_trust(std::move(made));
}

/// The operator's token opens the first contact alone (D-16). What the nodes trust from then on stands in the log, sealed, as
/// that of a cluster does: so the active node replaces it from time to time, and whoever follows takes it over.
awaitable<std::string> contact_host::put_trust_into_log(msg::transaction& tx) {
  const auto read = co_await config_.ask->ask(config_.replay, registration_limit, msg::read_atom::value,
                                              msg::consistency::local);
  if (!read || !read.value->view)
    co_return "The store of this node does not respond";
  const std::string prefix(msg::cluster_prefix);
  const std::string key(msg::global_key);
  if (read.value->view->get(prefix, key))
    co_return std::string();
  const auto gate =
      co_await config_.ask->ask(config_.replay, registration_limit, msg::gate_atom::value, msg::pair_format);
  if (!gate || gate.value->status != msg::write_status::applied)
    co_return "The log could not be moved to its newest format";
  const auto state = config_.ha_state();
  msg::global_record global;
  global.ha_id = state->ha_id;
  global.load_balanced = state->load_balanced;
  global.virt_addr = state->virt_addr;
  global.enabled = true;
  global.cluster_id = state->consensus_id; // as the first root is called
  global.format = msg::pair_format;
  msg::token_record token;
  token.current = state->token;
  const std::string secrets(msg::cluster_secrets_prefix);
  tx.preconditions.push_back({prefix, key, msg::expectation::absent, {}});
  tx.mutations.push_back({prefix, key, to_json(global)});
  tx.mutations.push_back({secrets, std::string(msg::roots_key), to_json(state->roots)});
  tx.mutations.push_back({secrets, std::string(msg::token_key), to_json(token)});
  // Created now, because after a split brain each node would create its own and one of them would be lost.
  if (const std::string name(msg::secure_param_secret); !read.value->view->get(secrets, name)) {
    tx.preconditions.push_back({secrets, name, msg::expectation::absent, {}});
    tx.mutations.push_back({secrets, name, msg::secret_json(net::random_text(pair_token_length))});
  }
  co_return std::string();
}

} // namespace holdfast::standby
