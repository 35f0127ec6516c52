#include "rebar/rebar.hpp"

#include "rebar/boot/images.hpp"
#include "rebar/content/builtin_objects.hpp"
#include "rebar/content/features.hpp"
#include "rebar/grants/assignments.hpp"
#include "rebar/grants/content_grants.hpp"
#include "rebar/jobs/job_log.hpp"
#include "rebar/kind_table.hpp"
#include "rebar/machines/machine_terms.hpp"
#include "rebar/network/address_owners.hpp"
#include "rebar/network/network_rules.hpp"
#include "rebar/own_checks.hpp"
#include "rebar/params/param_checks.hpp"
#include "rebar/params/secure_values.hpp"
#include "rebar/tokens/machine_tokens.hpp"
#include "rebar/tokens/revocation.hpp"

namespace holdfast::api {

namespace {

bool is_defined_param(const msg::object_view& view, std::string_view name) {
  return view.get("params", name) != nullptr;
}

void check_written_params(const transaction_draft& draft, const write_request& request, std::string_view key,
                          const json::value* before, const json::value* after) {
  check_secure_values(draft, request, key, before, after);
  refuse_invalid(*request.desc, key, changed_param_violations(before, after, draft, true));
}

std::function<void(json::value&, json::allocator&)> param_decryptor(const kind& desc,
                                                                    const msg::object_view& view) {
  return [&desc, opener = value_opener(view)](json::value& object, json::allocator& memory) {
    opener.open_all(desc, object, memory);
  };
}

std::vector<std::string> lease_terms(const msg::object_record& lease) {
  return {host_term("leases", lease)};
}

void finish_rebar_write(transaction_draft& draft, const write_request& request) {
  std::vector<std::pair<const kind*, std::string>> written;
  draft.each_change([&written](std::string_view prefix, std::string_view key, bool) {
    if (const auto* desc = find_kind(prefix))
      written.emplace_back(desc, key);
  });
  bool may_change_defaults = false;
  for (const auto& [desc, key] : written) {
    for (const std::string_view name : {"preferences", "workflows", "stages", "tasks"})
      may_change_defaults = may_change_defaults || desc->name == name;
    follow_granted_object(draft, request.asker, desc->name, key);
    renew_salts(draft, request, *desc, key);
    if (desc->name == "machines" && !draft.base().get("machines", key))
      detach_earlier_jobs(draft, request, key);
  }
  if (may_change_defaults)
    follow_defaults(draft, request.asker);
  follow_repositories(draft);
}

} // namespace

const data_model& rebar_model() {
  static const data_model model{
      .kinds = rebar_kinds(),
      .agents = {"machines", "machines/", machine_claims, "jobs", "Machine", "jobs of another machine",
                 machine_terms, indexed_machine_fields, granted_machine_claims, default_machine_grants,
                 changed_machine_grants, inherited_job_claims, unknown_machine, token_conditions,
                 token_conditions_hold},
      .params = {is_defined_param, check_written_params, param_decryptor, "params"},
      .claim_kind = "tasks",
      .pack_scope = "contents",
      .pack_prefix = "_contents",
      .counted_kinds = {"machines", "subnets", "contexts"},
      .features = claimed_features(),
      .log_limit_bytes = most_logged_by_all,
      .log_bytes = job_log_room,
      .defects = template_defects,
      .plan_builtins = plan_builtins,
      .has_builtins = has_builtins,
      .indexers = {{"reservations", reservation_terms}, {"leases", lease_terms}},
      .finish_write = finish_rebar_write,
  };
  return model;
}

} // namespace holdfast::api
