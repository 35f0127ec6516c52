#include "rebar/tokens/machine_tokens.hpp"

#include "objects/access/grants.hpp"
#include "objects/access/token_issuer.hpp"
#include "objects/name_rules.hpp"
#include "objects/query/projection.hpp"
#include "objects/text/stored_json.hpp"
#include "rebar/grants/job_grants.hpp"
#include "rebar/jobs/machine_state.hpp"
#include "store/salts.hpp"
#include "util/json_texts.hpp"

#include <algorithm>

namespace holdfast::api {
namespace {

constexpr std::string_view reservations_grant = "reservations";
constexpr std::string_view job_grant = "jobs/";
constexpr std::string_view profile_grant = "profiles/";
constexpr std::string_view serial_grant = "serial/";
constexpr std::string_view condition_grant = "via/";

std::vector<std::string> profiles_of(const msg::object_record& machine) {
  return json::texts_at(projection({"Profiles"}).parse(machine), "Profiles");
}

/// The salt tells the profile from a deleted one of the same name.
std::string serial_of(const msg::object_view& view, std::string_view machine, std::string_view profile) {
  const auto serial = read_grants(view, machine).profile_serials[std::string(profile)];
  return msg::salted(view, msg::key_salts_prefix, assignment("profiles", profile),
                     std::string(serial_grant) + std::to_string(serial));
}

bool is_still_assigned(const msg::object_view& view, std::string_view uuid, std::string_view profile,
                       std::span<const std::string> grants) {
  const auto machine = view.get("machines", uuid);
  const auto serial =
      std::ranges::find_if(grants, [](const auto& one) { return one.starts_with(serial_grant); });
  return machine && std::ranges::count(profiles_of(*machine), profile) != 0 &&
         view.get("profiles", profile) &&
         serial_of(view, assignment("machines", uuid), profile) ==
             (serial == grants.end() ? std::string(serial_grant) + "0" : *serial);
}

std::string address_of(const msg::object_record& machine) {
  json::small_memory memory;
  return json::string_at(projection({"Address"}).parse(machine, &memory.get()), "Address");
}

/// The JSON text of the job's ExtraClaims while they apply; otherwise empty.
std::string effective_claims_text(const msg::object_ref& job) {
  // Most jobs have none, and a search in the text avoids parsing them.
  if (!job || job->json.find("\"ExtraClaims\"") == std::string_view::npos)
    return {};
  const auto doc = json::parse(job->json);
  if (!doc || json::array_at(*doc, "ExtraClaims").empty())
    return {};
  const auto state = json::text_at(*doc, "State");
  return state == "created" || state == "running" ? json::compact(*json::member(*doc, "ExtraClaims")) : "";
}

} // namespace

std::vector<claim> machine_claims(std::string_view uuid) {
  return {
      make_claim("machines", "get,update,actions,action,token,getSecure,updateSecure,updateTaskList", uuid),
      make_claim("jobs", "get,create,update,actions,log", "*"),
      make_claim("bootenvs,contexts,params,profiles,stages,tasks,templates,workflows", "list,get", "*"),
      make_claim("files,isos", "list,get", "*"),
      make_claim("info", "get", "*"),
      make_claim("events", "post", "*")};
}

user_identity boot_identity(std::string_view uuid) {
  const auto& prefix = installed_model().agents.name_prefix;
  if (uuid.empty())
    return {prefix + std::string(unknown_machine), machine_claims("*"), {}};
  return {prefix + std::string(uuid), machine_claims(uuid), {}, {std::string(reservations_grant)}};
}

std::vector<claim> profile_claims(std::string_view profile) {
  return {{{"profiles"}, {"get", "update", "getSecure", "updateSecure"}, {std::string(profile)}},
          make_claim("params", "get", "*")};
}

msg::result<std::vector<claim>> granted_machine_claims(const msg::object_view& view, std::string_view uuid,
                                                       std::span<const std::string> grants) {
  if (uuid == unknown_machine)
    return std::vector{make_claim("machines", "create,get,list,whoami", "*")};
  auto claims = machine_claims(uuid);
  for (const std::string_view grant : grants) {
    if (grant.starts_with(profile_grant)) {
      const auto profile = grant.substr(profile_grant.size());
      if (!is_still_assigned(view, uuid, profile, grants))
        return msg::failure("The profile of this token was removed from its machine");
      return profile_claims(profile);
    }
    if (grant == reservations_grant) {
      const auto machine = view.get("machines", uuid);
      if (const auto address = machine ? address_of(*machine) : ""; !address.empty())
        claims.push_back(
            make_claim("reservations", "create,get,update", stored_key(*find_kind("reservations"), address)));
    } else if (grant.starts_with(job_grant)) {
      const auto stored = view.get("jobs", grant.substr(job_grant.size()));
      auto job = json::parse_stored(stored);
      if (!job || json::text_at(*job, "Machine") != uuid || effective_claims_text(stored).empty())
        return msg::failure("The job of this token is not running");
      std::ranges::move(claims_of(*job, "ExtraClaims"), std::back_inserter(claims));
    }
  }
  return claims;
}

// Not part of machine_claims(), because an issuer needs all of those, and roles from earlier releases lack these.
std::vector<std::string> default_machine_grants(const identity& issuer) {
  const auto* machine = is_machine(issuer) ? dynamic_cast<const user_identity*>(&issuer) : nullptr;
  const bool held = machine
                        ? std::ranges::count(machine->grants(), reservations_grant) != 0
                        : issuer.may("reservations", "create", "") && issuer.may("reservations", "get", "") &&
                              issuer.may("reservations", "update", "");
  return held ? std::vector{std::string(reservations_grant)} : std::vector<std::string>();
}

std::vector<std::string> changed_machine_grants(const msg::change& change) {
  const bool removed = change.what == msg::change::action::remove;
  if (change.prefix == "jobs") {
    const auto before = effective_claims_text(change.original);
    const auto grant = std::string(job_grant) + change.key;
    if (!before.empty() && (removed || before != effective_claims_text(change.object)))
      return {grant, std::string(condition_grant) + grant};
  }
  if (change.prefix == msg::key_salts_prefix && change.key.starts_with(profile_grant))
    return {change.key};
  std::vector<std::string> out;
  if (change.prefix != "machines" || removed)
    return out;
  const auto differs = [&change](std::string_view field) {
    return msg::field_text(*change.original, field) != msg::field_text(*change.object, field);
  };
  // No token has this grant, so cached claims are dropped while the agents' event streams stay open.
  if (differs("Address"))
    out.emplace_back("address");
  if (differs("Profiles")) {
    auto kept = profiles_of(*change.object);
    std::ranges::sort(kept);
    for (const auto& profile : profiles_of(*change.original))
      if (!std::ranges::binary_search(kept, profile))
        out.push_back(std::string(profile_grant) + profile);
  }
  return out;
}

std::vector<std::string> token_conditions(const identity& issuer, std::string_view holder) {
  std::vector<std::string> out;
  if (const auto* token = dynamic_cast<const user_identity*>(&issuer))
    for (const auto& grant : token->grants()) {
      if (grant.starts_with(condition_grant))
        out.push_back(grant);
      else if (grant.starts_with(job_grant) && holder != issuer.name())
        out.push_back(std::string(condition_grant) + grant);
    }
  return out;
}

bool token_conditions_hold(const msg::object_view& view, std::span<const std::string> grants) {
  return std::ranges::all_of(grants, [&view](std::string_view grant) {
    if (!grant.starts_with(condition_grant))
      return true;
    // The machine can write its job, but cannot give it a claim that it lacks itself.
    auto job = json::parse_stored(view.get("jobs", grant.substr(grant.rfind('/') + 1)));
    return job && is_under_way(*job) &&
           !contains_all(machine_claims(json::text_at(*job, "Machine")), claims_of(*job, "ExtraClaims"));
  });
}

bool is_machine(const identity& who) {
  return who.name().starts_with(installed_model().agents.name_prefix);
}

bool holds_claims(const msg::object_view& view, const identity& who, const std::vector<claim>& claims) {
  return claims.empty() || !overreach(view, who, "", claims);
}

bool can_act_as_machine(const msg::object_view& view, const identity& who, std::string_view uuid) {
  return can_obtain_tokens(who) && holds_claims(view, who, machine_claims(uuid));
}

machine_token_signer::machine_token_signer(const msg::object_view& view, const identity& issuer,
                                           std::string_view uuid, msg::log_time now)
    : view_(view), issuer_(issuer), now_(now) {
  auto holder = read_agent(view, uuid);
  if (!holder)
    throw api_error(not_found("GET", "machines", uuid));
  holder_ = std::move(*holder);
}

std::string machine_token_signer::for_machine(std::chrono::seconds lifetime) const {
  return sign_token(view_, issuer_, holder_, {now_, lifetime.count(), {}, default_machine_grants(issuer_)});
}

std::string machine_token_signer::for_job(std::string_view job) const {
  auto grants = default_machine_grants(issuer_);
  grants.push_back(std::string(job_grant).append(job));
  return sign_token(view_, issuer_, holder_, {now_, long_token_lifetime.count(), {}, std::move(grants)});
}

std::string machine_token_signer::for_profile(std::string_view profile, std::chrono::seconds lifetime) const {
  // A member of an earlier release ignores the grant. The scope keeps it from seeing a whole machine token.
  return sign_token(view_, issuer_, holder_,
                    {now_,
                     lifetime.count(),
                     {"profiles,params", "", "", {}},
                     {std::string(profile_grant).append(profile), serial_of(view_, holder_.name, profile)}});
}

} // namespace holdfast::api
