#include "actors/api/events/event_hub.hpp"

#include "objects/access/ownership.hpp"
#include "objects/file_lists.hpp"
#include "objects/kinds.hpp"
#include "objects/model/model.hpp"
#include "objects/object_sight.hpp"
#include "store/file_path.hpp"
#include "util/json_value.hpp"
#include "util/limit_values.hpp"
#include "util/memory_budgets.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>

namespace holdfast::api {

event_hub::event_hub(change_hub& changes)
    : following_(changes.subscribe([this](const msg::changes_ptr& batch) { publish_changes(batch); },
                                   [this] { close_all(try_again, "the event feed ended: reconnect"); })) {}

void event_hub::close_all(std::uint16_t code, const std::string& why) {
  for (const auto& [id, weak] : *sessions_) {
    if (const auto one = weak.lock())
      one->socket_->close_with(code, why);
  }
}

bool event_hub::congested() const {
  constexpr std::size_t backlog_bytes = std::size_t{1} << 20U;
  return waiting_.size() > msg::limit_of::events_waiting / 4 ||
         std::ranges::any_of(*sessions_, [](const auto& entry) {
           const auto one = entry.second.lock();
           return one && !one->closed_ && one->socket_->unsent() > backlog_bytes;
         });
}

void event_hub::end_outdated(const rights_change& changed) {
  if (changed.none())
    return;
  for (const auto& [id, weak] : *sessions_) {
    if (const auto one = weak.lock(); one && one->who_ && changed.touches(*one->who_)) {
      one->socket_->close_with(try_again, "permissions may have changed: reconnect");
      one->closed_ = true;
    }
  }
}

bool event_hub::session::handle(std::string_view message, msg::log_time now) {
  const auto asked = parse_registration(message);
  if (!asked)
    return false;
  event ack;
  ack.time = now;
  ack.type = "websocket";
  ack.action = asked->add ? "register" : "deregister";
  ack.key = asked->pattern;
  ack.principal = who_ ? who_->name() : std::string();
  auto why = asked->add ? registered_.objection(asked->pattern.size()) : std::string();
  auto pattern = why.empty() ? event_pattern::parse(asked->pattern) : std::nullopt;
  constexpr std::int64_t kept_for_ms = 10'000;
  const bool missed = asked->add && pattern && kept_ && now.ms - kept_->time.ms < kept_for_ms &&
                      pattern->matches(kept_->type, kept_->action, kept_->key) &&
                      may_get(kept_->type, kept_->key);
  if (why.empty() && !pattern)
    why = "not of the form type.action.key";
  else if (pattern && asked->add)
    registered_.add(std::move(*pattern));
  else if (pattern)
    registered_.remove(pattern->text());
  if (!why.empty()) {
    ack.action = "error";
    ack.object = json::quoted(why);
  }
  send(std::make_shared<const std::string>(to_json(ack)));
  if (missed)
    send(std::make_shared<const std::string>(to_json(*kept_)));
  return true;
}

bool event_hub::session::may_get(std::string_view type, std::string_view key) const {
  if (!who_)
    return false;
  if (who_->superuser())
    return true;
  if (type == "log")
    return who_->may("logs", "get", "");
  return who_->may(type, "get", key) && !who_->hidden(type, key);
}

void event_hub::session::send(std::shared_ptr<const std::string> text) {
  if (closed_ || socket_->share(std::move(text)))
    return;
  closed_ = true;
  socket_->close("too slow");
}

event_hub::session_ptr event_hub::open(std::shared_ptr<net::websocket> socket, identity_ptr who) {
  auto made = std::make_shared<session>(std::move(socket), std::move(who), *this);
  sessions_->emplace(made->registered_.id(), made);
  return made;
}

bool event_hub::is_foreign(news& one, const identity* from) {
  if (one.owned == nullptr || from == nullptr ||
      !from->name().starts_with(installed_model().agents.name_prefix))
    return false;
  if (!one.agent) {
    const auto doc = json::parse(one.owned->json);
    one.agent =
        std::string(doc ? json::text_at(*doc, installed_model().agents.owner_field) : std::string_view());
  }
  return is_foreign_object(from, *one.agent);
}

bool event_hub::hand_out(news& one, std::size_t& left) {
  constexpr std::size_t cost_of_sending = 16; // next to that of a look
  one.judged = nullptr;                       // since the last turn another identity may have its address
  while (const auto id = registrations_.next_stream(one.slots, one.last_served)) {
    if (left == 0 && loop_)
      return false;
    left -= std::min<std::size_t>(left, 1);
    one.last_served = *id;
    const auto to = sessions_->at(*id).lock();
    if (!to || to->closed_ || (one.applied && !to->wants_changes_))
      continue;
    if (one.judged != to->who_.get() || one.judged == nullptr) {
      one.judged = to->who_.get();
      one.allowed = to->may_get(one.type, one.key) && !is_foreign(one, one.judged);
      one.blank = hides_secret(one.judged, one.type, one.key);
    }
    if (!one.allowed || !to->registered_.wants(one.number, one.type, one.action, one.key))
      continue;
    auto& text = one.texts[one.blank ? 1 : 0];
    if (!text)
      text = std::make_shared<const std::string>(one.make_text(one.blank));
    to->send(text);
    left -= std::min(left, cost_of_sending);
  }
  return true;
}

bool event_hub::hand_out_oldest(std::size_t& left) {
  if (waiting_.empty() || !hand_out(waiting_.front(), left))
    return false;
  waiting_bytes_ -= waiting_.front().bytes;
  waiting_.pop_front();
  return true;
}

void event_hub::hand_out() {
  constexpr std::size_t catch_up_factor = 16;
  std::size_t left = msg::limit_of::event_turn * (waiting_.size() > msg::limit_of::events_waiting ? catch_up_factor : 1);
  while (hand_out_oldest(left)) {
  }
  if (waiting_.empty() || turn_posted_)
    return;
  turn_posted_ = true;
  boost::asio::post(loop_, [this, alive = std::weak_ptr<bool>(alive_)] {
    if (alive.expired())
      return;
    turn_posted_ = false;
    hand_out();
  });
}

void event_hub::take(news one) {
  one.number = ++last_number_;
  one.slots = registration_table::slots_of(one.type, one.key);
  one.bytes += sizeof one;
  // A full backlog delays whatever produces events, and ends no stream.
  for (auto unlimited = SIZE_MAX; waiting_bytes_ > msg::budgets().change_backlog;)
    hand_out_oldest(unlimited);
  const bool first = waiting_.empty();
  waiting_.push_back(std::move(one));
  waiting_bytes_ += waiting_.back().bytes;
  if (first)
    hand_out();
}

void event_hub::publish(const event& e) {
  // A posted event of this type would look like an acknowledgement and break the client's handshake.
  if (e.type != "websocket" && !sessions_->empty() && hears_own_)
    take(e, false);
}

void event_hub::publish_relayed(std::string text) {
  // Only the head is read, however long the objects are. Inside a string the quotes of the name would be escaped.
  const auto head = json::parse(text.substr(0, text.find(",\"Object\":")) + '}');
  if (!head)
    return;
  using parts = std::array<std::string, 4>;
  const auto part = [&head](std::string_view name) { return std::string(json::text_at(*head, name)); };
  const auto held =
      std::make_shared<const parts>(parts{part("Type"), part("Action"), part("Key"), std::move(text)});
  const auto& [type, action, key, whole] = *held;
  take({.type = type,
        .action = action,
        .key = key,
        .source = held,
        .make_text = [of = &whole](bool) { return *of; },
        .bytes = whole.size()});
}

void event_hub::take(const event& e, bool applied) {
  const auto held = std::make_shared<const event>(e);
  take({.type = held->type,
        .action = held->action,
        .key = held->key,
        .source = held,
        .make_text = [of = held.get()](bool) { return to_json(*of); },
        .applied = applied,
        .bytes = held->object.size() + held->original.size()});
}

/// A name of a file is stored apart from other objects, and clients know it by another type and key. Directories tell
/// nothing: they come and stay with their files.
void event_hub::publish_file(const msg::change& change) {
  const auto prefix = msg::public_name(change.prefix);
  const auto shown = [&](const msg::object_ref& object) {
    const auto file = object ? msg::parse_file_record(object->json) : std::nullopt;
    return file ? describe_file(prefix, change.key, file->content) : std::string("null");
  };
  if (change.key.ends_with('/') || msg::is_unpacked_name(change.prefix, change.key))
    return;
  event out;
  out.time = change.time;
  out.type = prefix;
  out.action = action_word(change.what);
  out.key = shown_key(prefix, change.key);
  out.principal = change.principal;
  out.object = shown(change.object);
  out.original = shown(change.original);
  take(out, true);
}

void event_hub::publish_changes(const msg::changes_ptr& batch) {
  if (sessions_->empty())
    return;
  const auto size_of = [](const msg::object_ref& object) -> std::size_t { return object ? object->json.size() : 0; };
  for (const auto& change : *batch) {
    if (!msg::public_name(change.prefix).empty())
      publish_file(change);
    else if (!is_hidden_prefix(change.prefix))
      take({.type = change.prefix,
            .action = action_word(change.what),
            .key = change.key,
            .source = batch,
            .make_text = [of = &change](bool blank) { return to_json(*of, blank); },
            .owned = change.prefix == installed_model().agents.owned_kind ? change.object.get() : nullptr,
            .applied = true,
            .bytes = size_of(change.object) + size_of(change.original)});
  }
}

} // namespace holdfast::api
