// The part of a console's session that brings the lines of the other members.
#include "actors/api/console/console_session.hpp"

#include "actors/api/http/client_address.hpp"
#include "actors/api/http/first_loop.hpp"
#include "util/json_text.hpp"
#include "util/wall_clock.hpp"

#include <algorithm>

namespace holdfast::api {

using boost::asio::awaitable;

namespace {

constexpr auto relay_dial_time = std::chrono::milliseconds(1500);
constexpr auto relay_redial = std::chrono::milliseconds(500);
constexpr auto relay_answer_time = std::chrono::seconds(10);
/// Entries of the journal are dated by another clock than the absence of their member.
constexpr std::int64_t journal_overlap_ms = 5000;

/// The messages of an error's body.
std::string messages_in(const std::string& body) {
  rapidjson::Document doc;
  std::string out;
  if (!msg::parse_object(body, doc) || !doc.HasMember("Messages") || !doc["Messages"].IsArray())
    return out;
  for (const auto& message : doc["Messages"].GetArray())
    out += message.IsString() ? std::string(": ") + message.GetString() : std::string();
  return out;
}

/// Before 0.3.0, a node of a pair signs its role but not its certificate, so no credentials can be relayed to it. Empty for
/// any other member, and while that node does not respond.
std::string reported_role(const first_loop_services& shared, const std::string& id) {
  const auto place = shared.node.place->get();
  if (!place || !place->paired)
    return {};
  const auto node = std::ranges::find(place->others, id, &msg::pair_node::id);
  if (node == place->others.end() || !node->reachable || !node->api_fingerprint.empty())
    return {};
  return node->active ? "active" : "passive";
}

} // namespace

awaitable<void> console_session::keep_relay(relay_ptr one) {
  std::string role;
  while (!ended_ && !one->gone) {
    auto why = co_await dial(one);
    if (one->socket)
      why = co_await pass_lines(one);
    one->socket.reset();
    one->waiting.clear();
    one->owed = 0;
    one->passing.reset();
    const auto before = std::exchange(role, reported_role(with_.system.shared, one->member.id));
    if (!role.empty())
      why = "its release reports no details to the other node of a pair";
    if (!ended_ && !one->gone && (one->away_since_ms == 0 || role != before))
      set_away(*one, true, why);
    changed_.wake();
    // A member that refuses the credential counts each attempt as a wrong password, and throttles the client's address.
    co_await rest(one->refuses ? 20 * relay_redial : relay_redial);
  }
}

/// Empty, or why not.
awaitable<std::string> console_session::dial(relay_ptr one) {
  const auto view = with_.system.shared.routing();
  const auto member = std::ranges::find(members_, one->member.id, &msg::routed_member::consensus_id);
  const auto url = view && member != members_.end()
                       ? with_.members.prepare(loop_, *view, *member, "/api/v3/system/console?members=self")
                       : std::nullopt;
  if (!url)
    co_return out_.self.name + " does not know yet how to reach it";
  const std::vector<std::pair<std::string, std::string>> headers{
      {"authorization", std::string(head_.header("authorization"))},
      {std::string(client_header), head_.peer}};
  const auto where = *url;
  const auto opened = co_await with_.members.client().connect_websocket(where, headers, relay_dial_time);
  one->refuses = opened.status == http_status::forbidden && std::exchange(one->refused, true);
  if (!opened.socket && opened.status == 0)
    co_return opened.failure.message;
  if (!opened.socket)
    co_return "it returned " + std::to_string(opened.status) + messages_in(opened.body);
  if (ended_ || one->gone) {
    opened.socket->close("the client disconnected");
    co_return std::string();
  }
  one->socket = opened.socket;
  one->refused = false;
  if (one->away_since_ms != 0) {
    const auto watch = parse_console_command(watch_text_);
    if (watch)
      one->waiting.push_back(watch_text_);
    if (watch && watch->wants("journal") &&
        watch->means(one->member.id, one->member.name)) // what happened meanwhile
      one->waiting.push_back(
          R"({"Do":"history","Kinds":["journal"],"SinceMs":)" +
          std::to_string(std::max<std::int64_t>(one->away_since_ms - journal_overlap_ms, 0)) + "}");
    set_away(*one, false, {});
  }
  one->owed = one->waiting.size();
  for (auto& command : std::exchange(one->waiting, {}))
    one->socket->send(std::move(command));
  co_return std::string();
}

/// It waits for the client a moment at most: the member's silence must mean that the member is gone. Returns why it ended.
awaitable<std::string> console_session::pass_lines(relay_ptr one) {
  for (;;) {
    auto line = co_await one->socket->receive();
    if (!line)
      break;
    const auto kind = kind_of_line(*line);
    if (ended_ || one->gone || kind == "hello" || kind == "waits" || (kind == "log" && out_.congested()))
      continue;
    if (kind == "waiting") {
      take_waiting(*one, *line);
      continue;
    }
    if (kind == "done" || kind == "refused") {
      if (rapidjson::Document doc; kind == "refused" && msg::parse_object(*line, doc))
        one->refusal = one->member.name + ": " + msg::text_at(doc, "Why");
      one->owed -= one->owed > 0 ? 1 : 0;
      changed_.wake();
      continue;
    }
    const bool sample = belongs_to_sample(kind);
    if (sample && !one->passing) {
      co_await let_last_sample_leave();
      one->passing = out_.takes_sample();
    }
    const bool passed = !sample || *one->passing;
    if (kind == "sampled")
      one->passing.reset();
    if (passed)
      out_.pass(std::move(*line));
  }
  const auto goodbye = one->socket->goodbye();
  co_return goodbye.reason.empty() ? "the connection to it was lost" : goodbye.reason;
}

void console_session::set_away(relay& one, bool away, const std::string& why) {
  one.away_since_ms = away ? msg::wall_ms() : 0;
  out_.send_of(one.member, "away",
               msg::json_object()
                   .flag("Away", away)
                   .text("Why", why)
                   .text("ReportedRole", away ? reported_role(with_.system.shared, one.member.id) : "")
                   .raw("SinceMs", std::to_string(msg::wall_ms()))
                   .take());
}

void console_session::send_on(const std::string& text, const console_command& command) {
  // These also end what earlier commands began on other members.
  const bool concerns_all =
      command.what == console_command::verb::watch || command.what == console_command::verb::stop;
  for (const auto& [id, one] : relays_) {
    one->refusal.clear();
    if (!concerns_all && !command.means(id, one->member.name))
      continue;
    if (one->socket) {
      ++one->owed;
      one->socket->send(text);
    } else if (one->away_since_ms == 0) {
      one->waiting.push_back(text);
    }
  }
}

/// Until each member has answered or is away. Empty, or why one of them refused.
awaitable<std::string> console_session::wait_for_relays() {
  const auto owes = [](const auto& row) { return row.second->owed > 0 || !row.second->waiting.empty(); };
  const auto until = steady::now() + relay_answer_time;
  while (!ended_ && steady::now() < until && std::ranges::any_of(relays_, owes))
    co_await changed_.changed(changed_.version(), until);
  for (const auto& row : relays_) {
    if (!row.second->refusal.empty())
      co_return row.second->refusal;
    if (owes(row))
      co_return row.second->member.name + " does not respond to this command";
  }
  co_return std::string();
}

} // namespace holdfast::api
