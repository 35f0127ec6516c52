#include "actors/api/events/event_text.hpp"

#include "objects/kinds.hpp"
#include "objects/object_sight.hpp"
#include "objects/text/go_time.hpp"
#include "util/json_value.hpp"

#include <algorithm>
#include <array>

namespace holdfast::api {
namespace {

std::string assemble(msg::log_time time, std::string_view type, std::string_view action, std::string_view key,
                     std::string_view principal, std::string_view object, std::string_view original) {
  std::string out;
  out.reserve(160 + object.size() + original.size());
  out += "{\"Time\":\"" + to_text(time);
  out += "\",\"Type\":" + json::quoted(type);
  out += ",\"Action\":" + json::quoted(action);
  out += ",\"Key\":" + json::quoted(key);
  out += ",\"Principal\":" + json::quoted(principal);
  out += ",\"Object\":";
  out += object;
  out += ",\"Original\":";
  out += original;
  out += '}';
  return out;
}

std::string_view text_of(const msg::object_ref& object) {
  return object ? std::string_view(object->json) : std::string_view("null");
}

/// The events of log_line::journal. A name that ends with `_` stands for all that begin with it.
bool is_journal_event(std::string_view action) {
  constexpr std::string_view names[] = {
      "active_changed", "actor_", "address_changed", "admin_password_file_ignored", "api_certificate_renewed",
      "api_ca_", "installed_certificate_revoked", "address_followed", "backup_forgotten", "wiped_member_removed",
      "backup_member_named", "certificate_names_changed", "change_asked", "cluster_dissolved", "cluster_formed", "cluster_left",
      "cluster_token_changed", "drain", "fatal", "files_not_served", "files_served_again", "finding_",
      "host_paused", "join_token_", "log_discarded", "member_gone", "member_votes", "newcomer_down", "previous_",
      "recovery_key_set", "renumbered", "renumbering_undone", "repair", "repair_ordered", "restart_asked", "role",
      "role_moved", "shared_secret_was_comment", "standby_", "started", "stopped", "switchover_failed", "trust_root_", "upgrade_finished",
      "vip_"};
  return std::ranges::any_of(names, [action](std::string_view name) {
    return name.ends_with('_') ? action.starts_with(name) : action == name;
  });
}

} // namespace

std::string to_json(const event& e) {
  return assemble(e.time, e.type, e.action, e.key, e.principal, e.object, e.original);
}

std::string_view action_word(msg::change::action what) {
  switch (what) {
  case msg::change::action::create:
    return "create";
  case msg::change::action::update:
    return "update";
  case msg::change::action::remove:
    return "delete";
  }
  return "update";
}

std::string to_json(const msg::change& change, bool blank) {
  if (blank) {
    const auto text = [](const msg::object_ref& object) {
      return object ? without_secret(object->json) : std::string("null");
    };
    return assemble(change.time, change.prefix, action_word(change.what), change.key, change.principal,
                    text(change.object), text(change.original));
  }
  return assemble(change.time, change.prefix, action_word(change.what), change.key, change.principal,
                  text_of(change.object), text_of(change.original));
}

bool is_server_event(std::string_view type, std::string_view action) {
  constexpr std::array<std::string_view, 6> own = {"log", "vip", "files", "isos", "plugin_providers", "websocket"};
  constexpr std::string_view of_pairs[] = {"alone", "diverged", "fenced", "in_sync", "lost", "promoted", "yielded"};
  constexpr std::string_view of_trust[] = {"clock",   "dropped", "late",  "overdue",
                                           "refused", "renewed", "signs", "spread"};
  if (type == "cluster")
    return is_journal_event(action);
  if (type == "standby")
    return std::ranges::count(of_pairs, action) != 0;
  if (type == "trust")
    return std::ranges::count(of_trust, action) != 0;
  const auto* desc = find_kind(type);
  return (desc != nullptr && !desc->open_events) || is_hidden_prefix(type) ||
         std::find(own.begin(), own.end(), type) != own.end();
}

msg::result<event> parse_event(std::string_view body, msg::log_time now) {
  auto doc = json::parse(body, {std::size_t{1} << 20, 64});
  if (!doc)
    return msg::failure(doc.error());
  if (!doc->IsObject())
    return msg::failure("an event must be an object");
  std::string why;
  event out;
  out.time = now;
  const auto take = [&](std::string_view name) {
    const auto* found = json::member_folded(*doc, name);
    if (found && !found->IsString() && !found->IsNull())
      why = std::string(name) + " must be a string";
    return std::string(found ? json::text(*found) : std::string_view());
  };
  out.type = take("Type");
  out.action = take("Action");
  out.key = take("Key");
  if (const auto* object = json::member_folded(*doc, "Object"))
    out.object = json::compact(*object);
  if (const auto* original = json::member_folded(*doc, "Original"))
    out.original = json::compact(*original);
  if (why.empty() && out.type.empty())
    why = "an event must have a Type";
  if (!why.empty())
    return msg::failure(std::move(why));
  return out;
}

} // namespace holdfast::api
