#include "tools/holdfast/apply/apply_run.hpp"

#include "crypto/sealed_value.hpp"
#include "rebar/install/machine_marks.hpp"
#include "tools/client/output.hpp"
#include "tools/holdfast/apply/hardware_addresses.hpp"
#include "util/http_status.hpp"
#include "util/json_text.hpp"
#include "util/limit_values.hpp"
#include "util/override_warning.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cassert>

namespace holdfast::cli {

namespace {

struct unknown_outcome : failure {
  using failure::failure;
};

/// The server is well, and the error concerns one object.
struct object_refused : failure {
  using failure::failure;
};

request apply_request(std::string method, std::string path, std::optional<std::string> body = {}) {
  request what;
  what.method = std::move(method);
  what.path = std::move(path);
  what.body = std::move(body);
  if (what.body && what.path.starts_with("machines"))
    what.parameters.emplace_back("declarative", "true");
  return what;
}

/// Throws unless the status is a success or concerns only that request.
reply read_for_apply(session& server, const std::string& path, query parameters = {}) {
  auto what = apply_request("GET", path);
  what.parameters = std::move(parameters);
  auto response = server.call_any(std::move(what));
  if (http_status::is_server_error(response.status) || response.status == http_status::too_many_requests)
    throw_error(response);
  return response;
}

document object_in_reply(const reply& response) {
  if (http_status::is_error(response.status))
    throw object_refused{error_text(response)};
  return parse_json(response.body, "the response");
}

/// A secure value is sealed for one object, whose key exists only once the object does.
document creation_body(const apply_item& item, bool for_preview) {
  auto changes = item.planned;
  for (const auto& [field, content] : item.declared.progress)
    changes.push_back({field, {}, {}, content});
  for (auto& one : changes)
    if (one.needs_sealing) // null makes the server check the permission alone
      one.after = for_preview ? std::optional<std::string>("null") : std::nullopt;
  return with_changes(value(rapidjson::kObjectType), changes);
}

bool has_step(const value& patch, const char* operation) {
  return std::any_of(patch.Begin(), patch.End(), [=](const value& step) { return step["op"] == operation; });
}

/// For a write that is conditional in another way, or not at all. Replaces whole fields if there are too many steps.
std::string patch_without_tests(const value& before, const value& after) {
  auto patch = make_patch(before, after);
  std::vector<std::string> steps;
  for (const auto& step : patch.GetArray())
    if (step["op"] != "test")
      steps.push_back(to_compact(step));
  if (steps.size() <= msg::limit_of::patch_steps)
    return msg::json_list(steps);
  return R"([{"op":"replace","path":"","value":)" + to_compact(after) + "}]";
}

/// Leaves the secure values out: to seal them would take a key, and the first request for one is a write.
std::string previewed_write(const apply_item& item) {
  const auto prefix = item.declared.kind->prefix;
  msg::json_object out;
  out.text("Model", prefix);
  if (item.result == apply_result::created)
    return out.raw("Object", to_compact(creation_body(item, true))).take();
  auto changes = item.planned;
  for (auto& one : changes)
    if (one.needs_sealing)
      one.after = "null";
  const auto& before = item.seen.object;
  return out.text("Key", path_of_object(prefix, before).substr(prefix.size() + 1))
      .raw("Patch", patch_without_tests(before, with_changes(before, changes)))
      .take();
}

void note_availability(apply_item& item, const value& object) {
  item.unavailable.clear();
  for (const auto& error : json::array_at(object, "Errors"))
    item.unavailable += (item.unavailable.empty() ? "" : "; ") + std::string(json::text(error));
}

void take_prediction(apply_item& item, const value& result) {
  const auto* body = json::member(result, "Body");
  const auto status = static_cast<unsigned>(json::number_at(result, "Status"));
  if (body == nullptr || http_status::is_error(status)) {
    item.result = apply_result::failed;
    item.error = error_text({status, {}, body == nullptr ? "" : to_compact(*body)});
    return;
  }
  note_availability(item, *body);
  item.write_warnings.clear();
  for (const auto& warning : json::array_at(result, "Warnings"))
    if (!json::text(warning).starts_with(msg::override_warning_start)) // write() makes a second attempt
      item.write_warnings.emplace_back(json::text(warning));
  if (item.result != apply_result::updated)
    return;
  item.effects = effective_changes(item.planned, *body);
  if (!item.effects.empty())
    return;
  item.result = apply_result::unchanged;
  std::ranges::move(item.write_warnings, std::back_inserter(item.warnings)); // they say why
}

/// The server fills in such a field.
bool is_unset_text(std::string_view json) {
  return json == R"("")" || json == "0" || json == "[]" || json == "{}";
}

field_changes declared_changes(const value& stored, const declared_object& declared, bool prune_params) {
  if (declared.omitted.IsNull() || stored.IsNull())
    return changes_between(stored, declared.fields, prune_params ? pruned_maps::params : pruned_maps::none);
  auto changes = changes_between(stored, declared.fields, pruned_maps::all);
  std::ranges::move(changes_between(stored, declared.omitted, pruned_maps::all), std::back_inserter(changes));
  return changes;
}

/// A second write would not change what the server keeps for itself, and would repeat its warning.
void drop_kept_fields(apply_item& item) {
  auto& fields = item.declared.fields;
  if (item.declared.kind->prefix != "machines")
    return;
  if (auto* meta = json::member(fields, "Meta"); meta != nullptr && meta->IsObject())
    for (const auto& keys : {api::hardware_keys, api::installation_keys})
      for (const auto key : keys)
        meta->EraseMember(string_value(key, fields.GetAllocator()));
  const auto is_repeat = [](const std::string& one) { return one.contains("has already been through"); };
  if (std::ranges::any_of(item.write_warnings, is_repeat))
    for (const auto* name : {"Workflow", "Stage", "BootEnv", "Tasks"})
      fields.EraseMember(name);
}

bool lost_to_other_writer(const reply& response) {
  return response.status == http_status::precondition_failed ||
         (response.status == http_status::conflict &&
          response.body.find("\"Patch error") != std::string::npos);
}

[[noreturn]] void refuse_overwrite() {
  throw object_refused{"another client changed it during this run, and that change was kept. Review it with "
                       "--dry-run --diff, then apply again"};
}

} // namespace

apply_run::param_definition& apply_run::definition(const std::string& param) {
  if (const auto known = definitions_.find(param); known != definitions_.end())
    return known->second;
  const auto response = read_for_apply(server_, "params/" + param);
  auto& out = definitions_[param];
  out.readable = response.status != http_status::forbidden;
  if (response.status == http_status::ok)
    if (auto object = object_in_reply(response); object.IsObject())
      out.object = std::move(object);
  return out;
}

/// A password such as 012345 must not become a number.
void apply_run::prepare(declared_object& declared) {
  if (declared.kind->prefix == "params") {
    auto& known = definition(declared.name).object;
    known = with_changes(known, declared_changes(known, declared, false));
  }
  auto* params = json::member(declared.fields, "Params");
  if (params == nullptr || !params->IsObject())
    return;
  for (auto& [name, given] : params->GetObject()) {
    const auto* written = json::member(declared.written_params, json::text(name));
    if (written == nullptr || !written->IsString() || given.IsString())
      continue;
    const auto traits = traits_of(definition(string_of(name)).object);
    if (traits.type == param_traits::wanted::string ||
        (traits.secure && traits.type == param_traits::wanted::any))
      given.CopyFrom(*written, declared.fields.GetAllocator());
  }
}

void apply_run::review(apply_item& item) {
  auto& declared = item.declared;
  const auto* params = json::object_at(declared.fields, "Params");
  std::erase_if(declared.doubts, [&](const value_doubt& one) {
    const auto& param = one.place.param;
    const auto* given = params != nullptr && !param.empty() ? json::member(*params, param) : nullptr;
    // prepare() has kept the text, or the param can have no text.
    return one.why == value_doubt::cause::changed_text && given != nullptr &&
           (given->IsString() || (one.place.inner.empty() && one.is_only_spelling() &&
                                  traits_of(definition(param).object).type == param_traits::wanted::other));
  });
  const auto is_readable_by_all = [this](const std::string& param) {
    const auto& known = definition(param);
    return known.readable && !json::flag_at(known.object, "Secure");
  };
  report_doubts(declared.doubts, {.text = "", .source = declared.file, .shows_param = is_readable_by_all},
                null_effect::stored, [&item](const std::string& text) { item.warnings.push_back(text); });
}

stored_object apply_run::fetch(const declared_object& declared) {
  const auto prefix = declared.kind->prefix;
  const auto path = path_of_object(prefix, declared.fields);
  const auto response = read_for_apply(server_, path);
  if (response.status == http_status::not_found)
    return {};
  stored_object out{object_in_reply(response), {}, response.header("etag")};
  const auto key = declared.fields.HasMember("Uuid") ? "Uuid" : declared.kind->key;
  if (json::text_at(out.object, key) != json::text_at(declared.fields, key))
    throw object_refused{fmt::format("the path {} leads to something else: choose another {}", path, key)};
  out.readable.CopyFrom(out.object, out.readable.GetAllocator());
  const auto* wanted = json::object_at(declared.fields, "Params");
  auto* params = json::member(out.readable, "Params");
  if (wanted == nullptr || params == nullptr || !params->IsObject())
    return out;
  for (auto& [name, stored] : params->GetObject()) {
    const auto* given = is_sealed_value(stored) ? json::member(*wanted, json::text(name)) : nullptr;
    if (given == nullptr || given->IsNull() || is_sealed_value(*given))
      continue;
    auto& known = definition(string_of(name));
    if (!known.readable && !known.object.HasMember("Secure"))
      known.object.AddMember("Secure", true, known.object.GetAllocator());
    if (!json::flag_at(known.object, "Secure"))
      continue;
    const auto plain = read_for_apply(server_, path + "/params/" + string_of(name), {{"decode", "true"}});
    if (plain.status == http_status::ok)
      stored.CopyFrom(object_in_reply(plain), out.readable.GetAllocator());
  }
  return out;
}

field_changes apply_run::changes_of(const declared_object& declared, const value& stored,
                                    std::vector<std::string>* kept) {
  auto changes = declared_changes(stored, declared, prune_params_);
  if (declared.kind->prefix == "machines" && !stored.IsNull() && !server_.config().force) {
    auto fields = keep_machine_progress(changes, stored, declared.fields);
    if (kept != nullptr)
      *kept = std::move(fields);
  }
  for (auto& one : changes) {
    if (one.field == "Schema") // it may have a default
      one.secret = json::flag_at(stored, "Secure") || json::flag_at(declared.fields, "Secure");
    if (one.field != "Params" || !one.key)
      continue;
    const auto& known = definition(*one.key);
    const bool secure = json::flag_at(known.object, "Secure");
    one.needs_sealing = secure && one.after && !is_sealed_value(parse_json(*one.after, "a value"));
    one.secret = one.secret || secure || !known.readable;
  }
  return changes;
}

void apply_run::compare(apply_item& item) {
  prepare(item.declared);
  review(item);
  item.seen = fetch(item.declared);
  std::vector<std::string> kept;
  item.planned = changes_of(item.declared, item.seen.readable, &kept);
  if (item.seen.object.IsNull()) {
    item.result = apply_result::created;
    return;
  }
  item.result = item.planned.empty() ? apply_result::unchanged : apply_result::updated;
  item.effects = item.planned;
  note_availability(item, item.seen.object);
  if (!kept.empty())
    item.warnings.push_back(
        fmt::format("kept {}, which the machine's workflow or jobs have set. Remove these "
                    "fields from the file, or set them with --force",
                    fmt::join(kept, ", ")));
  for (const auto& one : item.planned)
    if (one.before && one.after == R"("")" && (one.secret || is_secret_name(one.name())))
      item.warnings.push_back("an empty string replaces the secret in " + one.name() +
                              "; check that its value was filled in");
  for (const auto& one : item.planned)
    if (one.needs_sealing && one.before && is_sealed_value(parse_json(*one.before, "a value")))
      item.warnings.push_back(
          "cannot decrypt " + one.name() +
          " to compare it, so it is written. The comparison needs the permission getSecure");
}

std::string apply_run::preview(const std::vector<apply_item*>& items) {
  std::vector<std::string> writes;
  std::vector<apply_item*> asked;
  for (auto* item : items) {
    if (item->needs_write()) {
      asked.push_back(item);
      writes.push_back(previewed_write(*item));
    }
  }
  if (asked.empty())
    return {};
  auto what = apply_request("POST", "objects/preview", msg::json_list(writes));
  if (what.body->size() > std::size_t{7} << 20)
    return "the changes are too large for one request";
  if (std::ranges::any_of(asked, [](const auto* one) { return one->declared.kind->prefix == "machines"; }))
    what.parameters.emplace_back("declarative", "true");
  if (server_.config().strict_templates)
    what.parameters.emplace_back("strict", "true");
  const auto response = server_.call_any(std::move(what));
  if (response.status == http_status::not_found || response.status == http_status::method_not_allowed)
    return "it runs a release before 0.5.0";
  if (http_status::is_server_error(response.status))
    throw_error(response);
  if (http_status::is_error(response.status))
    return error_text(response);
  const auto results = object_in_reply(response);
  if (!results.IsArray() || results.Size() != asked.size())
    throw failure{"the server's preview does not match the request"};
  for (rapidjson::SizeType at = 0; at < results.Size(); ++at)
    take_prediction(*asked[at], results[at]);
  return {};
}

std::string apply_run::check(std::vector<apply_item>& items) {
  std::vector<apply_item*> shared, numerous;
  std::map<std::string, const apply_item*> owners;
  for (auto& item : items) {
    const auto prefix = item.declared.kind->prefix;
    try {
      compare(item);
      if (const auto path =
              path_of_object(prefix, item.seen.object.IsNull() ? item.declared.fields : item.seen.object);
          !owners.emplace(path, &item).second)
        throw object_refused{"it is the same object as the one in " + owners[path]->declared.place};
    } catch (const object_refused& error) {
      item.result = apply_result::failed;
      item.error = error.what();
    }
    if (item.needs_write())
      (prefix == "machines" || prefix == "reservations" || prefix == "leases" ? numerous : shared)
          .push_back(&item);
  }
  refuse_shared_hardware_addresses(server_, items);
  // The cost of a preview grows with the square of the number of these objects, and no object refers to them.
  constexpr std::size_t batch = 200;
  for (std::size_t from = 0; from == 0 || from < numerous.size(); from += batch) {
    auto asked = shared;
    std::ranges::copy(std::span(numerous).subspan(from, std::min(batch, numerous.size() - from)),
                      std::back_inserter(asked));
    if (auto obstacle = preview(asked); !obstacle.empty())
      return obstacle;
  }
  return {};
}

reply apply_run::send(request what) {
  bool unanswered = false;
  what.unanswered = &unanswered;
  what.reports_overrides = false; // write() compares the result with the file
  reply response;
  try {
    response = server_.call_any(std::move(what));
  } catch (const failure& error) {
    if (unanswered)
      throw unknown_outcome{error.what()};
    throw;
  }
  // A repeat gets the stored result of the lost attempt, unless it is refused before that is looked up.
  const auto status = response.status;
  const bool not_admitted = status == http_status::service_unavailable || status == http_status::forbidden ||
                            status == http_status::too_many_requests ||
                            status == http_status::insufficient_storage;
  if (not_admitted ? unanswered : http_status::is_server_error(status))
    throw unknown_outcome{error_text(response)};
  return response;
}

/// Null if another client has created the same object meanwhile.
document apply_run::create(apply_item& item) {
  const auto& declared = item.declared;
  const auto response =
      send(apply_request("POST", std::string(declared.kind->prefix), to_compact(creation_body(item, false))));
  if (response.status == http_status::conflict || response.status == http_status::unprocessable_content) {
    if (const auto other = fetch(declared); !other.object.IsNull()) {
      if (!changes_of(declared, other.readable).empty())
        refuse_overwrite();
      return {};
    }
  }
  return object_in_reply(response);
}

/// Leaves the changes that it has sent in `changes`. Without an object in `seen`, it reads the object first.
document apply_run::update(const declared_object& declared, stored_object seen, field_changes& changes) {
  constexpr int most_attempts = 50;
  const auto planned = changes;
  for (int attempt = 0; attempt < most_attempts; ++attempt, seen = {}) {
    if (seen.object.IsNull()) {
      seen = fetch(declared);
      changes = changes_of(declared, seen.readable);
      if (seen.object.IsNull() || !is_within_plan(changes, planned))
        refuse_overwrite();
      if (changes.empty())
        return std::move(seen.object);
    }
    const auto path = path_of_object(declared.kind->prefix, seen.object);
    auto sealed = changes;
    std::string key;
    for (auto& one : sealed) {
      if (!one.needs_sealing)
        continue;
      if (key.empty())
        key = json::text(server_.get(path + "/pubkey"));
      const auto box = net::seal_value(key, one.after.value_or(""));
      if (!box)
        throw failure{"the server gave no usable key for " + one.name()};
      one.after = box->json();
    }
    const auto after = with_changes(seen.object, sealed);
    const auto patch = make_patch(seen.object, after);
    auto what = apply_request("PATCH", path, to_compact(patch));
    // Tests let other clients change other fields meanwhile, but none can say that a key is absent.
    if (has_step(patch, "add") || patch.Size() > msg::limit_of::patch_steps ||
        what.body->size() > std::size_t{1} << 20) {
      what.body = patch_without_tests(seen.object, after);
      if (seen.etag.empty())
        throw failure{"the server sends no ETag for " + path + ", which this change needs"};
      what.headers.emplace_back("If-Match", seen.etag);
    }
    if (const auto response = send(std::move(what)); !lost_to_other_writer(response))
      return object_in_reply(response);
  }
  throw failure{"other clients keep changing it: apply again"};
}

void apply_run::write(apply_item& item) {
  assert(item.needs_write());
  const bool creates = item.result == apply_result::created;
  std::string done;
  try {
    auto sent = item.planned;
    auto result = creates ? create(item) : update(item.declared, std::move(item.seen), sent);
    item.declared.omitted.SetNull(); // what these fields hold now are the server's defaults
    if (!creates)
      item.effects = effective_changes(sent, result);
    if (creates ? result.IsNull() : item.effects.empty()) {
      item.result = apply_result::unchanged;
      return;
    }
    done = creates ? "it was created" : "it was updated";
    // Secure values of a new object, and fields that the write has reset, such as Runnable.
    drop_kept_fields(item);
    auto rest = changes_of(item.declared, result);
    const auto is_sent = [creates](const field_change& one) { return !creates && one.needs_sealing; };
    if (!std::ranges::all_of(rest, is_sent)) {
      std::vector<std::string> names;
      std::ranges::transform(rest, std::back_inserter(names), &field_change::name);
      done += fmt::format(", but the write of {}", fmt::join(names, ", "));
      result = update(item.declared, {}, rest);
      if (!creates)
        item.effects = effective_changes(sent, result);
      for (const auto& one : changes_of(item.declared, result))
        if (!one.needs_sealing && one.after && !is_unset_text(*one.after) && one.key != "feature-flags")
          item.warnings.push_back("the server stored " + one.name() +
                                  " with another value than the file has");
    }
    note_availability(item, result);
  } catch (const unknown_outcome& error) {
    item.result = apply_result::unknown;
    item.error = (done.empty() ? "the write" : done) + " may or may not have taken effect: " + error.what();
  } catch (const failure& error) {
    item.result = done.empty() ? apply_result::failed : apply_result::partial;
    item.error = (done.empty() ? "" : done + " failed: ") + error.what();
  }
}

} // namespace holdfast::cli
