#include "rebar/tokens/revocation.hpp"

#include "crypto/digest.hpp"
#include "crypto/random.hpp"
#include "objects/access/ownership.hpp"
#include "objects/access/token_issuer.hpp"
#include "objects/text/stored_json.hpp"
#include "rebar/install/machine_marks.hpp"
#include "rebar/log_format.hpp"
#include "rebar/params/secure_values.hpp"
#include "rebar/tokens/machine_tokens.hpp"
#include "store/derived/outline.hpp"
#include "store/salts.hpp"
#include "util/json_texts.hpp"
#include "util/work_meter.hpp"

#include <algorithm>

namespace holdfast::api {
namespace {

/// Members of earlier releases would refuse the tokens and could not decrypt the values.
bool format_has_salts(const msg::object_view& view) {
  return has_log_format(view, msg::salts_format);
}

void put_new_salt(transaction_draft& draft, std::string_view salts, std::string_view object) {
  constexpr std::size_t salt_size = 16;
  if (format_has_salts(draft.base()))
    draft.put(salts, object, json::quoted(net::random_text(salt_size)));
}

/// A machine that changes its own Secret gets a salt that is known in advance, so that it can save its next token first.
/// It follows from the present salt, so no earlier one returns.
std::string next_salt_of(const user_record& machine, std::string_view secret_json) {
  return json::quoted(net::sha256_hex(machine.secret + '\n' + std::string(secret_json)));
}

std::string_view secret_text(std::string_view object) {
  for (json::member_cursor cursor(object); const auto name = cursor.next_name();)
    if (const auto raw = cursor.take_value(); *name == "Secret")
      return raw;
  return {};
}

bool has_sealed_values(std::string_view object) {
  if (object.find("\"Nonce\"") == std::string_view::npos)
    return false;
  const auto doc = json::parse(object);
  const auto* params = doc ? json::object_at(*doc, "Params") : nullptr;
  return params && std::any_of(params->MemberBegin(), params->MemberEnd(),
                               [](const auto& one) { return is_sealed(one.value); });
}

bool may_in_tenant(const identity* asker, std::string_view prefix, std::string_view action,
                   std::string_view key) {
  return asker == nullptr || (asker->may(prefix, action, key) && !asker->hidden(prefix, key));
}

} // namespace

void renew_salts(transaction_draft& draft, const write_request& request, const kind& desc,
                 std::string_view key) {
  if (!desc.has_secret && !desc.has_params)
    return;
  const auto object = std::string(desc.name).append("/").append(key);
  const auto before = draft.base().get(desc.name, key);
  const auto after = draft.get(desc.name, key);
  if (!after) {
    if (draft.exists(msg::token_salts_prefix, object))
      draft.remove(msg::token_salts_prefix, object);
    if (before && has_sealed_values(before->json) && !draft.exists(msg::key_salts_prefix, object))
      draft.put(msg::key_salts_prefix, object, R"("")");
    return;
  }
  if (desc.has_secret &&
      (before ? secret_text(*after) != msg::field_text(*before, "Secret")
              : request.fresh.secret.empty() || secret_text(*after) != json::quoted(request.fresh.secret))) {
    const auto own =
        is_own_object(request.asker, desc.name, key) ? read_agent(draft.base(), key) : std::nullopt;
    if (own && tracks_installations(draft.base()))
      draft.put(msg::token_salts_prefix, object, next_salt_of(*own, secret_text(*after)));
    else
      put_new_salt(draft, msg::token_salts_prefix, object);
  }
  if (before || !desc.has_params)
    return;
  // A machine decrypts its own values, and its creator can take its token from a boot file.
  const bool would_gain = desc.name == "machines" && key != request.fresh.uuid &&
                          !may_in_tenant(request.asker, desc.name, "getSecure", key);
  const bool is_import = has_sealed_values(*after);
  if (is_import && would_gain)
    throw api_error(claim_missing("the secure values of a new machine", desc.name, "getSecure", key));
  if (!is_import && (would_gain || draft.exists(msg::key_salts_prefix, object)))
    put_new_salt(draft, msg::key_salts_prefix, object);
}

std::string next_machine_token(const msg::object_view& view, const identity& asker, std::string_view machine,
                               std::string_view secret, msg::log_time now) {
  constexpr std::size_t shortest_secret = 16;
  const auto refuse = [machine](const char* type, std::string text, unsigned status) {
    throw api_error({"machines", std::string(machine), type, {std::move(text)}, status});
  };
  auto holder = is_own_object(&asker, "machines", machine) && can_act_as_machine(view, asker, machine)
                    ? read_agent(view, machine)
                    : std::nullopt;
  if (!holder)
    refuse("AUTH", "Only the machine's own unrestricted token can obtain its next one",
           http_status::forbidden);
  if (secret.size() < shortest_secret)
    refuse("ValidationError", "Secret must have at least 16 characters", http_status::unprocessable_content);
  if (!tracks_installations(view))
    refuse("Conflict", "The cluster's upgrade is not finished: run `holdfast ha upgrade --finish`",
           http_status::conflict);
  holder->secret = std::string(secret) + '\n' + next_salt_of(*holder, json::quoted(secret));
  return sign_token(view, asker, *holder,
                    {now, long_token_lifetime.count(), {}, default_machine_grants(asker)});
}

void detach_earlier_jobs(transaction_draft& draft, const write_request& request, std::string_view machine) {
  const auto* asker = request.asker;
  if (asker == nullptr || asker->superuser() || machine == request.fresh.uuid ||
      (draft.exists(users_prefix, asker->name()) && may_in_tenant(asker, "jobs", "get", "")))
    return;
  const auto quoted = json::quoted(machine);
  draft.base().scan("jobs", "", [&](std::string_view key, const msg::object_ref& stored) {
    msg::work_meter::spend(16);
    if (msg::field_text(*stored, "Machine") != quoted)
      return true;
    // No machine can have this key, so the job is still purged.
    if (auto job = json::parse_stored(draft.get("jobs", key))) {
      json::set_text(*job, "Machine", "", job->GetAllocator());
      draft.put("jobs", key, json::compact(*job));
    }
    return true;
  });
}

} // namespace holdfast::api
