// Decides which tokens and secure values a template gets. The caller either has the permission itself, or acts as
// the machine, whose running job gives it what an operator has assigned to the machine.
#include "objects/access/token_issuer.hpp"
#include "rebar/grants/approver.hpp"
#include "rebar/jobs/machine_state.hpp"
#include "rebar/params/secure_values.hpp"
#include "rebar/render/session.hpp"
#include "rebar/tokens/machine_tokens.hpp"

namespace holdfast::api::rendering {
namespace {

// Signing and decrypting cost far more than other calls.
constexpr std::uint64_t steps_per_secret = 20'000;

} // namespace

gt::value session::placeholder(std::string_view label) {
  used_placeholders_ = true;
  return gt::value::of_string(label);
}

std::string session::why_not_delegated(const object_name& assigned, const claim& wanted) {
  const auto& view = asked_.view;
  if (!for_running_job_ || !can_act_as_machine(view, asked_.caller, asked_.machine))
    return "unless the machine's token reads the actions of its running job";
  if (machines_are_trusted(view))
    return {};
  if (!trusted_text_)
    return "because the machine may have written the text that asks for it. Move that text into a profile";
  const auto& own = machine_unchecked();
  std::vector entries{assignment(owner_.prefix, owner_.key)};
  // A machine can write any name into the Task of its job.
  if (const auto job = current_job(view, own); !job || !is_for_current_task(own, *job))
    return "because " + entries.front() + " is not assigned to the machine as its current task";
  if (!assigned.prefix.empty())
    entries.push_back(assignment(assigned.prefix, assigned.key));
  const auto grants = machine_grants(view, own);
  for (const auto& entry : entries)
    if (!grants_secrets(grants.grant_of(entry), {wanted}))
      return "because " + unapproved_text(view, own, entry);
  return {};
}

void session::open_secure(const param_source& source, std::string_view name, json::value& sealed,
                          json::allocator& memory) {
  if (owner_.prefix == "bootenvs")
    throw gt::error("the param " + std::string(name) +
                    " has a secure value, and anyone can read boot files; use it in a task instead");
  if (!asked_.reveal) {
    sealed = json::make_text(placeholder("<secure value>").as_string(), memory);
    return;
  }
  context_.charge(steps_per_secret);
  const auto& [prefix, key] = source.name;
  const bool needs_assignment = source.reached_by.prefix != "profiles" || source.reached_by.key != "global";
  if (!asked_.caller.may(prefix, "getSecure", key))
    if (const auto why = why_not_delegated(needs_assignment ? source.reached_by : object_name(),
                                           decryption_claim(source.name));
        !why.empty())
      forbid("requires the permission " + prefix + " getSecure " + key + ", " + why);
  try {
    value_opener(asked_.view).open(prefix, key, name, sealed, memory);
  } catch (const api_error& failure) {
    throw gt::error(prefix + "/" + key + ": " + failure.body().messages.front());
  }
}

gt::value session::machine_token(std::chrono::seconds lifetime) {
  if (!asked_.reveal)
    return placeholder("<machine token>");
  context_.charge(steps_per_secret);
  if (asked_.machine.empty())
    return text(
        machine_token_signer(asked_.view, asked_.caller, unknown_machine, asked_.now).for_machine(lifetime));
  if (!can_obtain_tokens(asked_.caller))
    forbid("only a user can obtain tokens; log in with -U and -P");
  if (!can_act_as_machine(asked_.view, asked_.caller, asked_.machine))
    forbid("requires the machine's token, or all of its permissions");
  return text(
      machine_token_signer(asked_.view, asked_.caller, asked_.machine, asked_.now).for_machine(lifetime));
}

gt::value session::profile_token(std::string_view profile, std::chrono::seconds lifetime) {
  const auto profiles = json::array_at(machine(), "Profiles");
  context_.charge(profiles.size());
  // As in Digital Rebar, this is no error: tasks ask for the token before they check whether they need it.
  if (std::ranges::none_of(profiles,
                           [profile](const json::value& one) { return json::text(one) == profile; }))
    return gt::value::of_string("InvalidTokenNotAllowedNotOnMachine");
  if (owner_.prefix == "bootenvs")
    throw gt::error("anyone can read boot files, so they get no profile token; use it in a task instead");
  if (!asked_.reveal)
    return placeholder("<profile token>");
  context_.charge(steps_per_secret);
  const auto& caller = asked_.caller;
  if (!can_obtain_tokens(caller))
    forbid("only a user can obtain tokens; log in with -U and -P");
  // A job's extra claims do not count, because the new token would outlive them.
  if (is_machine(caller) || !can_act_as_machine(asked_.view, caller, asked_.machine) ||
      !holds_claims(asked_.view, caller, profile_claims(profile)))
    if (const auto why =
            why_not_delegated({"profiles", std::string(profile)}, profile_claims(profile).front());
        !why.empty())
      forbid("requires the permissions of the machine and of a token for profiles/" + std::string(profile) +
             ", " + why);
  return text(
      machine_token_signer(asked_.view, caller, asked_.machine, asked_.now).for_profile(profile, lifetime));
}

} // namespace holdfast::api::rendering
