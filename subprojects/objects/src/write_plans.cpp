#include "objects/write_plans.hpp"

#include "crypto/random.hpp"
#include "objects/access/ownership.hpp"
#include "objects/delete_rules.hpp"
#include "objects/dependants/availability.hpp"
#include "objects/kind_rules.hpp"
#include "objects/model/model.hpp"
#include "objects/name_rules.hpp"
#include "objects/object_defaults.hpp"
#include "objects/object_records.hpp"
#include "objects/object_shape.hpp"
#include "objects/object_sight.hpp"
#include "objects/sent_fields.hpp"
#include "objects/text/json_patch.hpp"
#include "objects/validation.hpp"
#include "util/base64.hpp"
#include "util/http_status.hpp"
#include "util/utf8_repair.hpp"

namespace holdfast::api {
namespace {

[[noreturn]] void refuse(const write_request& request, std::string_view key, std::string_view type,
                         std::vector<std::string> messages, unsigned code) {
  throw api_error(
      {std::string(request.desc->name), std::string(key), std::string(type), std::move(messages), code});
}

struct found_object {
  std::string key;
  json::document doc;
  server_fields server;
};

/// The object a request is about. Its tree lives in `memory`.
found_object fetch(const transaction_draft& draft, const write_request& request, json::allocator& memory) {
  auto key = locate(*request.desc, request.key, draft.base());
  if (!key)
    throw api_error(not_found(request.method, request.desc->name, stored_key(*request.desc, request.key)));
  auto stored = json::parse(draft.get(request.desc->name, *key).value_or(""), {}, &memory);
  if (!stored)
    refuse(request, *key, request.method, {"stored object cannot be read"},
           http_status::internal_server_error);
  if (request.desc->of_agent)
    refuse_foreign_object(request.asker, json::text_at(*stored, installed_model().agents.owner_field));
  availability(draft, *request.desc).refresh(*stored); // a patch may test it
  auto server = get_server_fields(*stored);
  return {std::move(*key), std::move(*stored), std::move(server)};
}

void refuse_read_only(const write_request& request, const found_object& found) {
  if (found.server.read_only)
    refuse(request, found.key, request.method, {"ReadOnly"}, http_status::forbidden);
}

void refuse_locked(const write_request& request, const found_object& found, const json::value* after) {
  if (after && is_own_object(request.asker, request.desc->name, found.key))
    return;
  // A change that unlocks the object is allowed.
  if (json::flag_at(found.doc, "Locked") && (!after || json::flag_at(*after, "Locked")))
    refuse(request, found.key, request.method, {"Locked"}, http_status::conflict);
}

/// What a body has said beyond the shaped object.
struct body_notes {
  std::vector<std::string> named; ///< as for sent_fields
  std::optional<std::string> repeated;
  bool is_whole = true;
};

json::document decode_with_notes(const kind& desc, std::string_view method, std::string_view body,
                                 json::allocator* memory, body_notes& notes) {
  auto out = json::parse(body, {}, memory, &notes.repeated);
  if (!out)
    throw api_error(undecodable(method, out.error()));
  if (out->IsObject())
    for (const auto& [name, content] : out->GetObject())
      if (content.IsFalse() && notes.named.size() < desc.fields.size())
        notes.named.emplace_back(json::text(name));
  if (const auto shaped = shape_object(desc, *out, out->GetAllocator()); !shaped)
    throw api_error(undecodable(method, shaped.error()));
  return std::move(*out);
}

/// These come first, because a response has room for only a few warnings.
write_plan with_body_warnings(write_plan plan, const transaction_draft& draft, const body_notes& notes,
                              std::vector<std::string> warnings) {
  warnings.insert(warnings.begin(), draft.warnings().begin(), draft.warnings().end());
  if (notes.repeated)
    warnings.push_back("the key " + msg::as_utf8(notes.repeated->substr(0, 100)) +
                       " appears twice in one object, so only its last value is used");
  plan.warnings.insert(plan.warnings.begin(), warnings.begin(), warnings.end());
  return plan;
}

write_plan finish(transaction_draft& draft, const write_request& request, const std::string& key,
                  const json::value& object, unsigned status) {
  const auto& desc = *request.desc;
  settle_write(draft, request);
  write_plan plan;
  plan.status = status;
  if (desc.rules->warnings)
    plan.warnings = desc.rules->warnings(object, draft);
  std::string after(*draft.get(desc.name, key));
  // The creator has sent all that is in the object, except for its secret.
  plan.body = status == http_status::created ? shown_to(request.asker, desc.name, key, std::move(after))
                                             : shown_after_change(request.asker, desc, key, std::move(after));
  plan.tx = draft.take();
  return plan;
}

/// Puts a changed object in the place of the found one.
write_plan put_changed(transaction_draft& draft, const write_request& request, const found_object& found,
                       json::value& object, const body_notes& notes, json::allocator& memory) {
  const auto& desc = *request.desc;
  // Clients do not see every secret, so an empty one means that the stored one stays.
  keep_secrets(found.doc, object, memory);
  const auto key = key_of(desc, object);
  if (key != found.key)
    refuse(request, found.key, "ValidationError", {found.key + ": Key cannot be changed to `" + key + "`"},
           http_status::unprocessable_content);
  refuse_locked(request, found, &object);
  if (desc.of_agent)
    refuse_foreign_object(request.asker, json::text_at(object, installed_model().agents.owner_field));
  std::optional<sent_fields> sent;
  if (!is_own_object(request.asker, desc.name, key)) // an agent expects what the rules do
    sent.emplace(desc, &found.doc, object, notes.named, notes.is_whole, memory);
  follow_write(draft, request, key, &found.doc, object, memory);
  put_over(draft, desc, key, object, memory, found.server.bundle, found.doc);
  draft.forget_if_unchanged(desc.name, key);
  return with_body_warnings(finish(draft, request, key, object, http_status::ok), draft, notes,
                            sent ? sent->warnings(object) : std::vector<std::string>());
}

void check_patch_rights(const write_request& request, const std::string& key,
                        const std::vector<patch_step>& steps) {
  if (!request.check)
    return;
  for (const auto& step : steps) {
    if (step.op != patch_op::test)
      request.check("update:" + step.path_text, key);
    if (step.op == patch_op::move)
      request.check("update:" + step.from_text, key);
  }
  check_patch_reads(request, key, steps);
  if (steps.empty()) // changes nothing, but the answer shows the object
    request.check("update", key);
}

} // namespace

void follow_write(transaction_draft& draft, const write_request& request, std::string_view key,
                  const json::value* before, json::value& after, json::allocator& memory) {
  const auto& desc = *request.desc;
  if (desc.has_params) {
    const auto* old_params = before ? json::member(*before, "Params") : nullptr;
    const auto* params = json::member(after, "Params");
    installed_model().params.check(draft, request, key, old_params, params);
  }
  if (desc.rules->written)
    desc.rules->written(draft, request, before, after, memory);
}

void settle_write(transaction_draft& draft, const write_request& request) {
  if (const auto finish_write = installed_model().finish_write)
    finish_write(draft, request);
  settle_references(draft);
}

void refuse_invalid(const kind& desc, std::string_view key, std::vector<std::string> reasons) {
  constexpr std::size_t most_reasons = 100;
  if (reasons.empty())
    return;
  if (const auto all = reasons.size(); all > most_reasons) {
    reasons.resize(most_reasons);
    reasons.push_back("and " + std::to_string(all - most_reasons) + " more");
  }
  throw api_error({std::string(desc.name), std::string(key), "ValidationError", std::move(reasons),
                   http_status::unprocessable_content});
}

void check_patch_reads(const write_request& request, std::string_view key,
                       const std::vector<patch_step>& steps) {
  const auto reads = [](const patch_step& step) {
    return step.op == patch_op::test || step.op == patch_op::copy || step.op == patch_op::move;
  };
  if (request.check && std::any_of(steps.begin(), steps.end(), reads))
    request.check("get", key);
}

fresh_values draw_fresh_values() {
  constexpr std::size_t secret_size = 24;
  return {net::random_uuid(), net::to_base64url(net::random_bytes(secret_size))};
}

json::document decode_object(const kind& desc, std::string_view method, std::string_view body,
                             json::allocator* memory) {
  body_notes unused;
  return decode_with_notes(desc, method, body, memory, unused);
}

write_plan plan_create(const msg::view_ptr& view, const write_request& request) {
  const auto& desc = *request.desc;
  json::small_memory trees;
  auto& memory = trees.get();
  body_notes notes;
  auto doc = decode_with_notes(desc, request.method, request.body, &memory, notes);
  const sent_fields sent(desc, nullptr, doc, notes.named, true, memory);
  if (desc.rule == key_rule::uuid && key_of(desc, doc).empty())
    json::set_member(doc, desc.key_field, json::make_text(request.fresh.uuid, memory), memory);
  if (desc.rules->fill)
    desc.rules->fill(doc, doc.GetAllocator(), request.fresh, *view);
  const auto key = key_of(desc, doc);
  if (key.empty())
    refuse(request, "", "CREATE", {"Empty key not allowed"}, http_status::unprocessable_content);
  if (request.check)
    request.check("create", key);
  transaction_draft draft(view);
  if (draft.exists(desc.name, key))
    refuse(request, key, "CREATE", {"already exists"}, http_status::conflict);
  if (desc.rules->create)
    return desc.rules->create(std::move(draft), request, doc);
  follow_write(draft, request, key, nullptr, doc, doc.GetAllocator());
  put_object(draft, desc, key, doc, doc.GetAllocator());
  return with_body_warnings(finish(draft, request, key, doc, http_status::created), draft, notes,
                            sent.warnings(doc));
}

write_plan plan_replace(const msg::view_ptr& view, const write_request& request) {
  transaction_draft draft(view);
  json::small_memory trees;
  const auto found = fetch(draft, request, trees.get());
  if (request.check)
    request.check("update", found.key);
  refuse_read_only(request, found);
  body_notes notes;
  auto doc = decode_with_notes(*request.desc, request.method, request.body, &trees.get(), notes);
  if (key_of(*request.desc, doc).empty())
    json::set_member(doc, request.desc->key_field, json::make_text(found.key, doc.GetAllocator()),
                     doc.GetAllocator());
  return put_changed(draft, request, found, doc, notes, doc.GetAllocator());
}

write_plan plan_patch(const msg::view_ptr& view, const write_request& request) {
  transaction_draft draft(view);
  json::small_memory trees;
  auto found = fetch(draft, request, trees.get());
  body_notes notes{{}, {}, false};
  const auto body = json::parse(request.body, {}, &trees.get(), &notes.repeated);
  if (!body)
    throw api_error(undecodable(request.method, body.error()));
  const auto decoded = decode_patch(*body);
  if (!decoded)
    throw api_error(undecodable(request.method, decoded.error()));
  const auto& steps = *decoded;
  check_patch_rights(request, found.key, steps);
  refuse_read_only(request, found);
  json::document target(&trees.get());
  auto& memory = target.GetAllocator();
  target.CopyFrom(found.doc, memory);
  if (hides_secret(request.asker, request.desc->name, found.key)) // so that no `test` step can guess it
    json::set_member(target, "Secret", json::make_text("", memory), memory);
  if (const auto patched = apply_patch(steps, target, memory); !patched)
    refuse(request, found.key, "PATCH", patch_messages(steps, patched.error()), http_status::conflict);
  if (const auto shaped = shape_object(*request.desc, target, memory); !shaped)
    throw api_error(undecodable(request.method, shaped.error()));
  for (const auto& step : steps) {
    if (step.op != patch_op::add && step.op != patch_op::replace)
      continue;
    if (step.path_text.empty())
      notes.is_whole = true;
    else if (step.path_text.find('/', 1) == std::string::npos)
      notes.named.emplace_back(step.path_text.substr(1));
  }
  return put_changed(draft, request, found, target, notes, memory);
}

write_plan plan_delete(const msg::view_ptr& view, const write_request& request) {
  const auto& desc = *request.desc;
  transaction_draft draft(view);
  json::small_memory trees;
  auto found = fetch(draft, request, trees.get());
  if (request.check)
    request.check("delete", found.key);
  if (desc.rules->check_delete)
    desc.rules->check_delete(draft, desc, found.key, found.doc);
  refuse_read_only(request, found);
  refuse_locked(request, found, nullptr);
  // What belongs to the object goes first. When that is too much for one write, the object stays for now.
  if (desc.rules->deleting)
    if (auto first_part = desc.rules->deleting(draft, request, found.key, found.doc))
      return std::move(*first_part);
  write_plan plan;
  plan.body =
      shown_after_change(request.asker, desc, found.key, std::string(*draft.get(desc.name, found.key)));
  remove_object(draft, desc, found.key);
  if (desc.rules->deleted)
    desc.rules->deleted(draft, desc, found.key);
  settle_users(draft);
  settle_write(draft, request);
  plan.tx = draft.take();
  return plan;
}

} // namespace holdfast::api
