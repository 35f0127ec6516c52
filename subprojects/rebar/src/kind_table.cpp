#include "rebar/kind_table.hpp"

#include "objects/kind_rules.hpp"
#include "rebar/newer_kinds.hpp"
#include "store/kind_fields.hpp"

#include <algorithm>

namespace holdfast::api {
namespace {

constexpr std::uint8_t vamob = validation | access_group | meta_group | owned | bundled;
constexpr std::uint8_t vamobp = vamob | partialed;

constexpr reference machine_refs[] = {
    {.path = "Stage", .target = "stages", .label = "Stage", .strict_label = "Stage"},
    {.path = "BootEnv",
     .target = "bootenvs",
     .label = "BootEnv",
     .strict_label = "Bootenv",
     .barred_by = "OnlyUnknown"},
    {.path = "Workflow", .target = "workflows", .label = "Workflow", .strict_label = "Workflow"},
    {.path = "Context", .target = "contexts", .label = "Context", .strict_label = "Context"},
    {.path = "Profiles",
     .target = "profiles",
     .label = "Profile",
     .strict_label = "Profile",
     .distinct = true},
    {.path = "Tasks", .target = "tasks", .label = "Task", .strict_label = "Task", .directives = true}};
constexpr reference stage_refs[] = {
    {.path = "BootEnv", .target = "bootenvs", .label = "BootEnv"},
    {.path = "Tasks", .target = "tasks", .label = "Task", .directives = true},
    {.path = "Profiles", .target = "profiles", .label = "Profile", .distinct = true},
    {.path = "Templates", .target = "templates", .label = "Template"}};
constexpr reference workflow_refs[] = {{.path = "Stages", .target = "stages", .label = "Stage"}};
constexpr reference template_refs[] = {{.path = "Templates", .target = "templates", .label = "Template"}};
constexpr reference profile_refs[] = {
    {.path = "Profiles", .target = "profiles", .label = "Profile", .distinct = true}};
constexpr reference user_refs[] = {{.path = "Roles", .target = "roles", .label = "Role"}};
constexpr reference tenant_refs[] = {{.path = "Users", .target = "users", .label = "User"}};

index_desc string_index(std::string_view name, std::string_view path = {}) {
  return {.name = name, .path = path.empty() ? name : path, .type = "string", .regex = true};
}
index_desc key_index(std::string_view name) {
  return {.name = name, .path = name, .type = "string", .unique = true, .regex = true};
}
index_desc boolean_index(std::string_view name, std::string_view path = {}) {
  return {.name = name, .path = path.empty() ? name : path, .type = "boolean", .unordered = true};
}
index_desc list_index(std::string_view name, std::string_view path = {}) {
  return {.name = name, .path = path.empty() ? name : path, .type = "list", .unordered = true};
}
index_desc uuid_index(std::string_view name, bool unique = false) {
  return {.name = name, .path = name, .type = "UUID string", .unique = unique};
}
index_desc time_index(std::string_view name) {
  return {.name = name, .path = name, .type = "dateTime"};
}
index_desc address_index(std::string_view name, bool unique = false) {
  return {.name = name, .path = name, .type = "IP Address", .unique = unique};
}

bool has_field(const kind& desc, std::string_view name) {
  return std::any_of(desc.fields.begin(), desc.fields.end(), [&](const field& f) { return f.name == name; });
}

/// The indexes every prefix of these groups has, ahead of its own.
kind with_common_indexes(kind desc) {
  std::vector<index_desc> all{
      {.name = "Key", .path = desc.key_field, .type = "string", .unique = true, .regex = true}};
  if (desc.has(validation)) {
    all.push_back(boolean_index("Available"));
    all.push_back(boolean_index("Valid", "Validated"));
  }
  if (desc.has(access_group))
    all.push_back(boolean_index("ReadOnly"));
  if (desc.has(owned))
    all.push_back(string_index("Endpoint"));
  if (desc.has(bundled))
    all.push_back(string_index("Bundle"));
  for (const std::string_view text : {"Description", "Documentation"})
    if (has_field(desc, text))
      all.push_back(string_index(text));
  all.insert(all.end(), desc.indexes.begin(), desc.indexes.end());
  desc.indexes = std::move(all);
  return desc;
}

std::vector<index_desc> machine_indexes() {
  return {uuid_index("Uuid", true),
          key_index("Name"),
          address_index("Address"),
          string_index("Arch"),
          string_index("BootEnv"),
          string_index("Context"),
          uuid_index("CurrentJob"),
          list_index("HardwareAddr", "HardwareAddrs"),
          list_index("HardwareAddrs"),
          boolean_index("Locked"),
          string_index("OS"),
          list_index("Params"),
          string_index("Pool"),
          boolean_index("PoolAllocated"),
          string_index("PoolStatus"),
          list_index("Profiles"),
          boolean_index("Runnable"),
          string_index("Stage"),
          list_index("Tasks"),
          string_index("Workflow"),
          boolean_index("WorkflowComplete")};
}

std::vector<index_desc> job_indexes() {
  return {uuid_index("Uuid", true),  uuid_index("Machine"),
          uuid_index("Previous"),    string_index("Stage"),
          string_index("Task"),      string_index("State"),
          time_index("StartTime"),   time_index("EndTime"),
          boolean_index("Archived"), boolean_index("Current"),
          string_index("BootEnv"),   string_index("Workflow"),
          string_index("Context"),   boolean_index("Elevated", "ExtraClaims")};
}

std::vector<kind> build() {
  namespace f = fields;
  using enum key_rule;
  std::vector<kind> table = {
      {.name = "bootenvs",
       .singular = "BootEnv",
       .key_field = "Name",
       .rule = name,
       .groups = vamob,
       .fields = f::bootenvs,
       .indexes = {key_index("Name"), boolean_index("OnlyUnknown"), string_index("OsName", "OS/Name")},
       .references = template_refs},
      {.name = "catalog_items",
       .singular = "CatalogItem",
       .key_field = "Id",
       .rule = any,
       .groups = vamob,
       .fields = f::catalog_items,
       .indexes = {key_index("Id"), string_index("Type"), string_index("Name"), string_index("Version")}},
      {.name = "contexts",
       .singular = "Context",
       .key_field = "Name",
       .rule = name,
       .groups = vamob,
       .fields = f::contexts,
       .indexes = {key_index("Name"), string_index("Engine"), string_index("Image")}},
      {.name = "endpoints",
       .singular = "Endpoint",
       .key_field = "Id",
       .rule = endpoint,
       .groups = vamob,
       .fields = f::endpoints,
       .indexes = {key_index("Id"), list_index("Params"), boolean_index("Apply"), string_index("VersionSet")},
       .has_params = true},
      {.name = "jobs",
       .singular = "Job",
       .key_field = "Uuid",
       .rule = uuid,
       .groups = vamob,
       .fields = f::jobs,
       .indexes = job_indexes(),
       .of_agent = true,
       .actions = "plugin_actions"},
      {.name = "leases",
       .singular = "Lease",
       .key_field = "Addr",
       .rule = address,
       .groups = vamob,
       .fields = f::leases,
       .indexes = {address_index("Addr", true), string_index("Token"), string_index("Strategy"),
                   string_index("State"), time_index("ExpireTime")}},
      {.name = "machines",
       .singular = "Machine",
       .key_field = "Uuid",
       .rule = uuid,
       .groups = vamobp,
       .fields = f::machines,
       .indexes = machine_indexes(),
       .references = machine_refs,
       .has_params = true,
       .name_field = "Name",
       .has_secret = true,
       .strict = true},
      {.name = "params",
       .singular = "Param",
       .key_field = "Name",
       .rule = param,
       .groups = vamob,
       .fields = f::params,
       .indexes = {key_index("Name"), boolean_index("Secure")}},
      {.name = "plugins",
       .singular = "Plugin",
       .key_field = "Name",
       .rule = name,
       .groups = vamobp,
       .fields = f::plugins,
       .indexes = {key_index("Name"), string_index("Provider"), list_index("Params")},
       .has_params = true},
      {.name = "pools",
       .singular = "Pool",
       .key_field = "Id",
       .rule = any,
       .groups = vamob,
       .fields = f::pools,
       .indexes = {key_index("Id"), string_index("ParentPool")}},
      {.name = "preferences",
       .singular = "Preference",
       .key_field = "Name",
       .rule = any,
       .groups = meta_group,
       .fields = f::preferences,
       .indexes = {key_index("Name")},
       .generic = false},
      {.name = "profiles",
       .singular = "Profile",
       .key_field = "Name",
       .rule = name,
       .groups = vamobp,
       .fields = f::profiles,
       .indexes = {key_index("Name"), list_index("Params"), list_index("Profiles")},
       .references = profile_refs,
       .has_params = true},
      {.name = "reservations",
       .singular = "Reservation",
       .key_field = "Addr",
       .rule = address,
       .groups = vamob,
       .fields = f::reservations,
       .indexes = {address_index("Addr", true), string_index("Token"), string_index("Strategy"),
                   address_index("NextServer"), string_index("Subnet")},
       .has_params = true},
      {.name = "roles",
       .singular = "Role",
       .key_field = "Name",
       .rule = name,
       .groups = vamob,
       .fields = f::roles,
       .indexes = {key_index("Name")}},
      {.name = "stages",
       .singular = "Stage",
       .key_field = "Name",
       .rule = name,
       .groups = vamobp,
       .fields = f::stages,
       .indexes = {key_index("Name"), string_index("BootEnv"), list_index("Params"), list_index("Profiles"),
                   boolean_index("Reboot"), list_index("Tasks")},
       .references = stage_refs,
       .has_params = true},
      {.name = "subnets",
       .singular = "Subnet",
       .key_field = "Name",
       .rule = name,
       .groups = vamob,
       .fields = f::subnets,
       .indexes =
           {key_index("Name"),
            string_index("Strategy"),
            address_index("NextServer"),
            {.name = "Subnet", .path = "Subnet", .type = "CIDR Address", .unique = true},
            address_index("ActiveStart"),
            address_index("ActiveEnd"),
            {.name = "ActiveAddress", .path = "ActiveStart", .type = "IP Address", .range_end = "ActiveEnd"},
            {.name = "Address", .path = "Subnet", .type = "IP Address", .range_end = "Subnet"},
            boolean_index("Enabled"),
            boolean_index("Proxy")},
       .has_params = true},
      {.name = "tasks",
       .singular = "Task",
       .key_field = "Name",
       .rule = name,
       .groups = vamob,
       .fields = f::tasks,
       .indexes = {key_index("Name"), boolean_index("Elevated", "ExtraClaims"), list_index("ExtraRoles")},
       .references = template_refs,
       .agent_templates = true},
      {.name = "templates",
       .singular = "Template",
       .key_field = "ID",
       .rule = number_name,
       .groups = vamob,
       .fields = f::templates,
       .indexes = {key_index("ID")}},
      {.name = "tenants",
       .singular = "Tenant",
       .key_field = "Name",
       .rule = name,
       .groups = vamob,
       .fields = f::tenants,
       .indexes = {key_index("Name"), list_index("Users")},
       .references = tenant_refs},
      {.name = "users",
       .singular = "User",
       .key_field = "Name",
       .rule = user,
       .groups = vamob,
       .fields = f::users,
       .indexes = {key_index("Name"), list_index("Roles")},
       .references = user_refs,
       .has_secret = true},
      {.name = "version_sets",
       .singular = "VersionSet",
       .key_field = "Id",
       .rule = any,
       .groups = vamob,
       .fields = f::version_sets,
       .indexes = {key_index("Id"), boolean_index("Apply")}},
      {.name = "workflows",
       .singular = "Workflow",
       .key_field = "Name",
       .rule = name,
       .groups = vamob,
       .fields = f::workflows,
       .indexes = {key_index("Name"), list_index("Stages")},
       .references = workflow_refs},
  };
  for (auto& desc : newer_kinds()) {
    desc.open_events = true;
    table.push_back(std::move(desc));
  }
  std::sort(table.begin(), table.end(), [](const kind& a, const kind& b) { return a.name < b.name; });
  for (auto& desc : table) {
    desc = with_common_indexes(std::move(desc));
    desc.rules = &rules_of(desc.name);
  }
  return table;
}

} // namespace

const std::vector<kind>& rebar_kinds() {
  static const std::vector<kind> table = build();
  return table;
}

} // namespace holdfast::api
