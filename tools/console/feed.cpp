#include "tools/console/feed.hpp"

#include "findings/findings_clock.hpp"
#include "tools/client/known_node.hpp"
#include "tools/client/documents/printable.hpp"
#include "tools/client/settings.hpp"
#include "util/http_status.hpp"
#include "util/json_text.hpp"
#include "util/wall_clock.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::cli::console {

namespace {

constexpr std::chrono::milliseconds between_tries{1000};
/// A member counts each try as a wrong password, and then throttles this address.
constexpr std::chrono::milliseconds after_refusal{30'000};
constexpr std::chrono::milliseconds between_checks{100};

bool answers_command(const line& told) {
  return told.kind() == "done" || told.kind() == "refused";
}

} // namespace

feed::feed(socket_set& sockets, feed_options options)
    : sockets_{sockets}, options_{std::move(options)}, last_id_{std::ssize(options_.standing)} {
  keep_time();
}

void feed::dial(connection& one, bool itself_alone) {
  one.socket = sockets_.open(options_.target(one.to, itself_alone));
  one.greeted = false;
  one.due = now() + 2 * looking_limit; // the socket tells of a server that does not accept
  for (std::size_t i = 0; i < options_.standing.size(); ++i)
    send(one, static_cast<std::int64_t>(i + 1), options_.standing[i]);
}

void feed::send(connection& one, std::int64_t id, const command& what) {
  if (one.socket == 0)
    return;
  sockets_.send(one.socket, fmt::format(R"({{"Do":"{}","Id":{},{}}})", what.verb, id, what.fields));
  if (one.greeted || one.to.silence.empty() ||
      &one == &relay_) // nobody waits for one that was silent just now
    one.awaited.insert(id);
}

std::int64_t feed::ask(const command& what) {
  send(relay_, ++last_id_, what);
  for (auto& [id, one] : direct_)
    send(one, last_id_, what);
  return last_id_;
}

bool feed::settled() const {
  return ready_.empty() && relay_.greeted && relay_.awaited.empty() &&
         std::all_of(direct_.begin(), direct_.end(),
                     [](const auto& one) { return one.second.awaited.empty(); });
}

std::optional<received> feed::next(std::chrono::milliseconds limit) {
  const auto end = now() + limit;
  while (ready_.empty()) {
    const auto left = std::clamp(end - now(), std::chrono::milliseconds{0}, between_checks);
    if (const auto event = sockets_.next(left))
      take(*event);
    keep_time();
    if (ready_.empty() && now() >= end)
      return std::nullopt;
  }
  auto out = std::move(ready_.front());
  ready_.pop_front();
  return out;
}

void feed::keep_time() {
  if (relay_.socket != 0 && now() >= relay_.due)
    lose_relay("no data received", false);
  if (relay_.socket == 0 && now() >= relay_.due) {
    relay_.to = options_.addresses[turn_++ % options_.addresses.size()];
    dial(relay_, false);
  }
  for (auto& [id, one] : direct_) {
    if (now() >= one.due && one.socket != 0)
      lose_direct(one, "no data received");
    else if (now() >= one.due && !one.to.url.empty())
      dial(one, true);
  }
}

void feed::take(const socket_event& event) {
  connection* from = event.socket == relay_.socket ? &relay_ : nullptr;
  for (auto& [id, one] : direct_)
    from = event.socket == one.socket ? &one : from;
  if (from == nullptr)
    return;
  if (event.ended) {
    const std::string why = event.status == http_status::not_found
                                ? "its version has no console; `holdfast ha doctor` works with it"
                                : event.text;
    const bool refuses_user =
        event.status == http_status::unauthorized || event.status == http_status::forbidden;
    if (from == &relay_)
      return lose_relay(why, refuses_user);
    if (findings::reports_expired_token(why) && options_.log_in_at && !std::exchange(from->logged_in, true)) {
      options_.log_in_at(from->to); // it changes nothing if the login at another member has just given the same token
      sockets_.close(from->socket);
      return dial(*from, true);
    }
    lose_direct(*from, why);
    from->due += refuses_user ? after_refusal : std::chrono::milliseconds{0};
    return;
  }
  received one{printable(event.text), nullptr};
  one.told = line::parse(one.json);
  if (!one.told)
    return;
  from->due = now() + options_.every + looking_limit;
  if (answers_command(*one.told))
    from->awaited.erase(one.told->whole("Id"));
  if (from == &relay_)
    take_relayed(one);
  else
    take_direct(*from, one);
}

void feed::take_relayed(const received& one) {
  const line& told = *one.told;
  if (told.kind() == "away")
    follow_away(told);
  ready_.push_back(one);
  if (told.kind() != "hello")
    return;
  relay_.to.id = told.text("Node");
  relay_.to.name = told.text("Name");
  for (const auto& known : options_.addresses) {
    if (!known.silence.empty() && !ever_greeted_)
      tell("direct", known, false, known.silence);
  }
  learn_addresses(told);
  relay_.greeted = ever_greeted_ = true;
  user_refused_ = logged_in_again_ = false;
}

void feed::take_direct(connection& from, const received& one) {
  const line& told = *one.told;
  if (told.text("Node") != from.to.id) {
    if (told.kind() == "hello")
      lose_direct(from, "another node responds at " + from.to.url);
    return;
  }
  if (told.kind() == "hello" && !std::exchange(from.greeted, true))
    tell("direct", from.to, true, "");
  if (told.kind() != "hello" && !answers_command(told))
    ready_.push_back(one);
}

/// The members take the place of those known before. An address that is no member's own, a virtual one, stays.
void feed::learn_addresses(const line& hello) {
  std::vector<member_address> next;
  for (const auto& said : hello.list("Members")) {
    if (!said.text("ApiUrl").empty())
      next.push_back({said.text("ConsensusID"), said.text("Name"), said.text("ApiUrl"),
                      said.text("ApiFingerprint"), ""});
  }
  for (const auto& known : options_.addresses) {
    const auto same = std::find_if(next.begin(), next.end(), [&known](const member_address& one) {
      return place_of(one.url) == place_of(known.url);
    });
    if (same != next.end())
      same->silence = ever_greeted_ ? "" : known.silence;
    else if (known.id.empty() || known.url == relay_.to.url)
      next.push_back(known);
  }
  options_.addresses = std::move(next);
  for (std::size_t i = 0; i < options_.addresses.size(); ++i)
    turn_ = place_of(options_.addresses[i].url) == place_of(relay_.to.url) ? i + 1 : turn_;
  std::erase_if(direct_, [&](const auto& one) {
    const auto& members = hello.list("Members");
    const bool stays = std::any_of(members.begin(), members.end(), [&one](const line& said) {
      return said.text("ConsensusID") == one.first;
    });
    if (!stays)
      sockets_.close(one.second.socket);
    return !stays;
  });
}

void feed::follow_away(const line& told) {
  const auto& id = told.text("Node");
  const auto dialled = direct_.find(id);
  if (told.flag("Away") && dialled == direct_.end()) {
    const auto known = std::find_if(options_.addresses.begin(), options_.addresses.end(),
                                    [&id](const member_address& one) { return one.id == id; });
    if (known == options_.addresses.end())
      return tell("direct", {id, told.text("Name"), "", "", ""}, false, told.text("Why"));
    direct_[id].to = *known;
    dial(direct_[id], true);
  } else if (!told.flag("Away") && dialled != direct_.end()) {
    lose_direct(dialled->second, "");
    direct_.erase(dialled);
  }
}

void feed::lose_relay(const std::string& why, bool refuses_user) {
  sockets_.close(std::exchange(relay_.socket, 0));
  for (const auto& [id, one] : std::exchange(direct_, {}))
    sockets_.close(one.socket);
  if (relay_.awaited.count(watch_id) == 0) // it worked: a new round begins
    failures_.clear();
  relay_.awaited.clear();
  relay_.greeted = false;
  relay_.due = now();
  failures_.push_back(relay_.to.url + ": " + why);
  user_refused_ = user_refused_ || refuses_user;
  if (ever_greeted_)
    tell("relay", relay_.to, false, failures_.back());
  if (failures_.size() < options_.addresses.size())
    return;
  const auto all =
      fmt::format("no member provides the stream: {}", fmt::join(std::exchange(failures_, {}), "; "));
  if (std::exchange(user_refused_, false)) {
    if (std::exchange(logged_in_again_, true) || !options_.log_in_again())
      throw failure{all};
  } else if (!ever_greeted_) {
    throw failure{all};
  } else {
    relay_.due += between_tries;
  }
}

void feed::lose_direct(connection& one, const std::string& why) {
  sockets_.close(std::exchange(one.socket, 0));
  if (std::exchange(one.greeted, false) || why != one.to.silence)
    tell("direct", one.to, false, why);
  one.awaited.clear();
  one.to.silence = why;
  one.due = now() + between_tries;
}

void feed::tell(const char* kind, const member_address& of, bool direct, const std::string& why) {
  msg::json_object own;
  own.text("Kind", kind).text("Node", of.id).text("Name", of.name);
  own.number("TimeMs", static_cast<std::uint64_t>(msg::wall_ms())).number("Seq", 0);
  if (std::string_view{kind} == "direct")
    own.flag("Direct", direct);
  const auto json = printable(own.text("Why", printable(why)).take());
  ready_.push_back({json, line::parse(json)});
}

} // namespace holdfast::cli::console
