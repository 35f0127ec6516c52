#include "rebar/newer_kinds.hpp"

#include <algorithm>

namespace holdfast::api {
namespace {

// clang-format off
constexpr field activity_fields[] = {
    {"Id"}, {"Arch"}, {"Cloud"}, {"Context"}, {"Count", field_kind::integer},
    {"Deleted", field_kind::boolean}, {"Fingerprint"}, {"Identity"}, {"OS"}, {"ObjectType"}, {"Platform"},
    {"Span"}, {"Type"}};
constexpr field alert_fields[] = {
    {"Uuid", field_kind::uuid}, {"Name"}, {"Level"}, {"Contents"}, {"Note"}, {"Count", field_kind::integer},
    {"Principal"}, {"Time", field_kind::time}, {"Params", field_kind::any_map},
    {"Acknowledged", field_kind::boolean}, {"AcknowledgeUser"}, {"AcknowledgeTime", field_kind::time}};
constexpr field work_order_fields[] = {
    {"Uuid", field_kind::uuid}, {"Blueprint"}, {"Machine", field_kind::uuid}, {"Filter"}, {"Context"},
    {"Mode"}, {"OnFailure"}, {"Predecessor"}, {"Stage"}, {"State"}, {"Status"},
    {"Params", field_kind::any_map}, {"Profiles", field_kind::text_list}, {"Tasks", field_kind::text_list},
    {"CurrentTask", field_kind::integer}, {"Runnable", field_kind::boolean},
    {"SchedulingHold", field_kind::boolean}, {"Archived", field_kind::boolean},
    {"CreateTime", field_kind::time}, {"StartTime", field_kind::time}, {"EndTime", field_kind::time}};
constexpr field batch_fields[] = {
    {"Uuid", field_kind::uuid}, {"Description"}, {"Predecessor"}, {"State"}, {"Status"},
    {"StartTime", field_kind::time}, {"EndTime", field_kind::time}, {"SetupWorkOrder"},
    {"SetupWorkOrderTemplate", field_kind::record, false, work_order_fields},
    {"WorkOrderTemplate", field_kind::any, true}, {"PostWorkOrder"},
    {"PostWorkOrderTemplate", field_kind::any, true}, {"WorkOrderCounts", field_kind::any_map}};
constexpr field blueprint_fields[] = {
    {"Name"}, {"Description"}, {"Documentation"}, {"Context"}, {"Pipeline"}, {"Workflow"},
    {"Params", field_kind::any_map}, {"Profiles", field_kind::text_list}, {"Tasks", field_kind::text_list}};
constexpr field runner_fields[] = {
    {"Uuid", field_kind::uuid}, {"Name"}, {"Description"}, {"Address", field_kind::address}, {"Arch"},
    {"OS"}, {"BootEnv"}, {"Context"}, {"Pipeline"}, {"Workflow"}, {"Stage"},
    {"Tasks", field_kind::text_list}, {"Params", field_kind::any_map}, {"Profiles", field_kind::text_list},
    {"HardwareAddrs", field_kind::text_list}, {"Pool"}, {"Locked", field_kind::boolean},
    {"Runnable", field_kind::boolean}, {"WorkOrderMode", field_kind::boolean}};
constexpr field named_filter_fields[] = {
    {"Id"}, {"Description"}, {"Documentation"}, {"Object"}, {"Queries", field_kind::any_list},
    {"Params", field_kind::any_map}, {"ParamSet"}, {"Slim"}, {"Sort", field_kind::text_list},
    {"GroupBy", field_kind::text_list}, {"Aggregate", field_kind::boolean}, {"Decode", field_kind::boolean},
    {"ExcludeSelf", field_kind::boolean}, {"RangeOnly", field_kind::boolean},
    {"Reduced", field_kind::boolean}, {"Reverse", field_kind::boolean}};
constexpr field identity_provider_fields[] = {
    {"Name"}, {"Description"}, {"Documentation"}, {"DisplayName"}, {"LogoPath"}, {"MetaDataBlob"},
    {"MetaDataUrl"}, {"UserAttribute"}, {"GroupAttribute"}, {"GroupToRoles", field_kind::any_map},
    {"DefaultRole"}, {"DenyIfNoGroups", field_kind::boolean}};
constexpr field pipeline_fields[] = {
    {"Name"}, {"Description"}, {"Documentation"}, {"Params", field_kind::any_map},
    {"Pipelines", field_kind::text_list}, {"Profiles", field_kind::text_list}};
constexpr field trigger_provider_fields[] = {
    {"Name"}, {"Description"}, {"Documentation"}, {"Method"}, {"NoURL", field_kind::boolean},
    {"RequiredParameters", field_kind::text_list}, {"OptionalParameters", field_kind::text_list},
    {"Params", field_kind::any_map}, {"Profiles", field_kind::text_list}};
constexpr field trigger_fields[] = {
    {"Name"}, {"Description"}, {"Documentation"}, {"Enabled", field_kind::boolean}, {"TriggerProvider"},
    {"Blueprint"}, {"Filter"}, {"FilterCount", field_kind::integer}, {"AllInFilter", field_kind::boolean},
    {"QueueMode", field_kind::boolean}, {"MergeDataIntoParams", field_kind::boolean},
    {"StoreDataInParameter"}, {"Params", field_kind::any_map}, {"Profiles", field_kind::text_list},
    {"WorkOrderParams", field_kind::any_map}, {"WorkOrderProfiles", field_kind::text_list}};
constexpr field ux_option_fields[] = {
    {"Id"}, {"Description"}, {"Documentation"}, {"Kind"}, {"Default"}, {"Global", field_kind::boolean},
    {"Role", field_kind::boolean}, {"User", field_kind::boolean}, {"Hidden", field_kind::boolean},
    {"Params", field_kind::any_map}};
constexpr field ux_setting_fields[] = {
    {"Id"}, {"Description"}, {"Documentation"}, {"Option"}, {"Target"}, {"Value"},
    {"Params", field_kind::any_map}};
constexpr field ux_view_fields[] = {
    {"Id"}, {"Description"}, {"Documentation"}, {"Airgap", field_kind::boolean},
    {"ShowActiviation", field_kind::boolean}, {"BrandingImage"}, {"LandingPage"},
    {"ApplicableRoles", field_kind::text_list}, {"BulkTabs", field_kind::text_list},
    {"HideEditObjects", field_kind::text_list}, {"MachineFields", field_kind::text_list},
    {"ParamsRestriction", field_kind::text_list}, {"ProfilesRestriction", field_kind::text_list},
    {"StagesRestriction", field_kind::text_list}, {"TasksRestriction", field_kind::text_list},
    {"WorkflowsRestriction", field_kind::text_list}, {"Classifiers", field_kind::any_list},
    {"Menu", field_kind::any_list}, {"Columns", field_kind::any_map}, {"Params", field_kind::any_map}};
constexpr field zone_fields[] = {
    {"Name"}, {"Description"}, {"Documentation"}, {"Origin"}, {"Priority", field_kind::integer},
    {"TTL", field_kind::integer}, {"Continue", field_kind::boolean}, {"Forwarders", field_kind::text_list},
    {"Filters", field_kind::any_list}, {"Records", field_kind::any_list}};
// clang-format on

/// The first field is the key, and each field with one plain value is an index.
kind data_kind(std::string_view name, std::string_view singular, key_rule rule, std::span<const field> own) {
  kind out{.name = name,
           .singular = singular,
           .key_field = own.front().name,
           .rule = rule,
           .groups = validation | access_group | meta_group | owned | bundled,
           .fields = own,
           .indexes = {}};
  for (const auto& one : own) {
    index_desc index{.name = one.name, .path = one.name, .type = {}, .unique = one.name == out.key_field};
    if (one.kind == field_kind::text && one.name != "Description" && one.name != "Documentation") {
      index.type = "string";
      index.regex = true;
    } else if (one.kind == field_kind::boolean || one.kind == field_kind::text_list) {
      index.type = one.kind == field_kind::boolean ? "boolean" : "list";
      index.unordered = true;
    } else if (one.kind == field_kind::uuid || one.kind == field_kind::time) {
      index.type = one.kind == field_kind::uuid ? "UUID string" : "dateTime";
    }
    if (!index.type.empty())
      out.indexes.push_back(index);
    out.has_params = out.has_params || one.name == "Params";
  }
  return out;
}

kind never_run(kind desc) {
  desc.never_run = true;
  return desc;
}

/// Like a machine it has a drawn key and a name of its own.
kind runner_kind(std::string_view name, std::string_view singular) {
  auto out = never_run(data_kind(name, singular, key_rule::uuid, runner_fields));
  out.name_field = "Name";
  std::ranges::find(out.indexes, out.name_field, &index_desc::name)->unique = true;
  return out;
}

} // namespace

std::vector<kind> newer_kinds() {
  using enum key_rule;
  return {data_kind("activities", "Activity", any, activity_fields),
          data_kind("alerts", "Alert", uuid, alert_fields),
          never_run(data_kind("batches", "Batch", uuid, batch_fields)),
          data_kind("blueprints", "Blueprint", name, blueprint_fields),
          runner_kind("clusters", "Cluster"),
          data_kind("filters", "Filter", any, named_filter_fields),
          never_run(data_kind("identity_providers", "IdentityProvider", name, identity_provider_fields)),
          data_kind("pipelines", "Pipeline", name, pipeline_fields),
          runner_kind("resource_brokers", "ResourceBroker"),
          data_kind("trigger_providers", "TriggerProvider", name, trigger_provider_fields),
          never_run(data_kind("triggers", "Trigger", name, trigger_fields)),
          data_kind("ux_options", "UxOption", any, ux_option_fields),
          data_kind("ux_settings", "UxSetting", any, ux_setting_fields),
          data_kind("ux_views", "UxView", any, ux_view_fields),
          never_run(data_kind("work_orders", "WorkOrder", uuid, work_order_fields)),
          data_kind("zones", "Zone", number_name, zone_fields)};
}

} // namespace holdfast::api
