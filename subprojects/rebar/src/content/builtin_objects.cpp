#include "rebar/content/builtin_objects.hpp"

#include "objects/object_records.hpp"
#include "objects/object_shape.hpp"
#include "objects/text/stored_json.hpp"
#include "objects/write_plans.hpp"
#include "rebar/content/content_layers.hpp"

namespace holdfast::api {
namespace {

/// Packs ask for a version of the API by asking for one of this pack.
constexpr std::string_view basic_store_version = "v4.8.0";

constexpr std::string_view basic_store = R"json({
 "meta": {"Name": "BasicStore", "Version": "v4.8.0", "Description": "Objects every endpoint starts with"},
 "sections": {
  "params": {"pxelinux-local-boot": {"Name": "pxelinux-local-boot",
    "Description": "How pxelinux boots from the local disk",
    "Documentation": "The method pxelinux uses to hand over to the local disk.",
    "Schema": {"type": "string", "default": "localboot 0"}}},
  "bootenvs": {
   "ignore": {"Name": "ignore", "OnlyUnknown": true, "OS": {"Name": "ignore"},
    "Description": "Unknown machines boot from their local disk and are left alone"},
   "local": {"Name": "local", "OS": {"Name": "local"}, "Description": "Machines boot from their local disk"}},
  "pools": {"default": {"Id": "default", "Description": "Machines in no other pool"}},
  "stages": {
   "none": {"Name": "none", "Description": "No work to do", "RunnerWait": true},
   "local": {"Name": "local", "BootEnv": "local", "Description": "Boot from the local disk", "RunnerWait": true}},
  "roles": {"superuser": {"Name": "superuser", "Description": "May do everything",
    "Claims": [{"scope": "*", "action": "*", "specific": "*"}]}}}})json";

void ensure(transaction_draft& draft, std::string_view prefix, std::string_view key, std::string_view text) {
  const auto& desc = *find_kind(prefix);
  if (draft.exists(prefix, key))
    return;
  auto doc = decode_object(desc, "POST", text);
  put_object(draft, desc, key, doc, doc.GetAllocator());
}

/// Version of the pack in the store, empty when there is none.
std::string stored_version(const msg::object_view& view) {
  const auto pack = json::parse_stored(view.get(contents_prefix, "BasicStore"));
  const auto* meta = pack ? json::member(*pack, "meta") : nullptr;
  return meta ? std::string(json::text_at(*meta, "Version")) : std::string();
}

} // namespace

std::optional<msg::transaction> plan_builtins(const msg::view_ptr& view) {
  transaction_draft draft(view);
  ensure(draft, "profiles", "global",
         R"({"Name":"global","Description":"Params that hold for every machine"})");
  if (draft.changes() != 0)
    return draft.take();
  if (stored_version(*view) == basic_store_version)
    return std::nullopt;
  content_request request;
  request.method = "POST";
  request.body = basic_store;
  request.by_server = true;
  return plan_content_put(view, request).tx;
}

bool has_builtins(const msg::object_view& view) {
  return !stored_version(view).empty();
}

} // namespace holdfast::api
