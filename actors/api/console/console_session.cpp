#include "actors/api/console/console_session.hpp"

#include "actors/protocol/sample.hpp"
#include "actors/runtime/tasks.hpp"
#include "util/json_text.hpp"

#include <algorithm>

namespace holdfast::api {

using boost::asio::awaitable;

namespace {

constexpr auto console_beat = std::chrono::milliseconds(250);
constexpr auto command_pace = std::chrono::milliseconds(50);
constexpr std::size_t commands_at_once = 8;
/// The store may be starting anew. Without it, nobody can tell for long that a user still has his rights.
constexpr auto unjudged_at_most = std::chrono::seconds(5);
/// A history parses both files of the journal, and its answer holds megabytes. These bound all users together who may only look.
constexpr std::size_t histories_at_once = 4;
constexpr auto history_pace = std::chrono::milliseconds(100);
constexpr auto history_time = std::chrono::seconds(8);
constexpr std::uint16_t policy_violation = 1008; // RFC 6455 §7.4.1
constexpr std::uint16_t service_restart = 1012;
constexpr const char* no_health = "this node has no health monitor";

std::string members_json(const std::vector<msg::routed_member>& members) {
  std::vector<std::string> rows;
  for (const auto& one : members)
    rows.push_back(msg::json_object()
                       .text("ConsensusID", one.consensus_id)
                       .text("Name", one.name)
                       .text("ApiUrl", one.api_url)
                       .text("ApiFingerprint", one.api_fingerprint)
                       .flag("Observer", one.observer)
                       .take());
  return msg::json_list(rows);
}

} // namespace

awaitable<identity_ptr> console_user(api_auth& auth, const net::http_head& head) {
  auto who = auth.cached(head);
  if (!who)
    who = co_await auth.authenticate(head, false);
  if (!who->superuser() && !who->may("system", "list", ""))
    throw api_error(claim_missing(head.target, "system", "list", "*"));
  co_return who;
}

console_session::console_session(console_services& with, boost::asio::any_io_executor loop,
                                 std::shared_ptr<net::websocket> socket, net::http_head head,
                                 identity_ptr who)
    : with_(with), loop_(std::move(loop)), socket_(std::move(socket)), head_(std::move(head)),
      who_(std::move(who)), out_(socket_),
      relays_others_(head_.peer_node.empty() && head_.query_value("members") != "self") {}

awaitable<void> console_session::run() {
  follow_members();
  start(beat());
  auto allowed = steady::now() - commands_at_once * command_pace;
  while (!ended_) {
    auto text = co_await socket_->receive();
    if (!text)
      break;
    allowed = std::max(allowed, steady::now() - commands_at_once * command_pace) + command_pace;
    co_await rest(allowed - steady::now());
    // A command may take seconds, and meanwhile somebody must answer the pings of a member that relays.
    start(obey(std::move(*text)));
  }
  end(service_restart, "the stream has ended");
  while (tasks_ > 0)
    co_await changed_.changed(changed_.version(), steady::time_point::max());
}

void console_session::start(awaitable<void> task) {
  ++tasks_;
  runtime::spawn(loop_, std::move(task), [self = shared_from_this()](const std::exception_ptr& thrown) {
    constexpr std::uint16_t internal_error = 1011;
    if (thrown)
      self->end(internal_error, "the stream failed: reconnect");
    --self->tasks_;
    self->changed_.wake();
  });
}

awaitable<void> console_session::rest(steady::duration span) {
  for (const auto until = steady::now() + span; !ended_ && steady::now() < until;)
    co_await changed_.changed(changed_.version(), until);
}

/// The samples of all members are due at the same moment, and one alone fills the outlet. A client that reads must get them all.
awaitable<void> console_session::let_last_sample_leave() {
  const auto until = steady::now() + std::chrono::milliseconds(50);
  while (!ended_ && out_.congested() && steady::now() < until)
    co_await rest(std::chrono::milliseconds(5));
}

void console_session::end(std::uint16_t code, std::string_view why) {
  ended_ = true;
  socket_->close_with(code, why);
  for (const auto& [id, one] : relays_) {
    if (one->socket)
      one->socket->close("the client disconnected");
  }
  changed_.wake();
}

/// Commands are carried out one at a time, in the order in which they came.
awaitable<void> console_session::obey(std::string text) {
  const auto turn = commands_taken_++;
  if (turn - commands_done_ > commands_at_once * 4)
    co_return end(policy_violation, "too many pending commands");
  while (!ended_ && commands_done_ != turn)
    co_await changed_.changed(changed_.version(), steady::time_point::max());
  if (ended_)
    co_return;
  const auto command = parse_console_command(text);
  auto why = command ? objection(*command) : command.error().why;
  if (why.empty()) {
    if (command->what == console_command::verb::watch ||
        (command->what == console_command::verb::stop && command->of == 0))
      watch_text_ = command->what == console_command::verb::watch ? text : std::string();
    waiting_.clear();
    send_on(text, *command);
    why = co_await carry_out(*command);
    auto elsewhere = co_await wait_for_relays();
    if (command->what == console_command::verb::why) // it names the members that did not report
      co_await send_chains(*command);
    else if (why.empty())
      why = std::move(elsewhere);
  }
  msg::json_object answer;
  answer.number("Id", command ? command->id : command.error().id);
  if (!why.empty())
    answer.text("Why", why);
  out_.send(why.empty() ? "done" : "refused", answer.take());
  ++commands_done_;
}

/// Empty: none.
std::string console_session::objection(const console_command& command) const {
  if (command.what == console_command::verb::log_in)
    return "this stream is already authenticated";
  if (command.traces() && !who_->superuser())
    return command.what < console_command::verb::inspect ? "only a superuser may trace" : "only a superuser may inspect actors";
  for (const auto& wanted : command.members) {
    const auto is_it = [&](const msg::routed_member& one) {
      return one.consensus_id == wanted || one.name == wanted;
    };
    if (relays_others_ && wanted != "*" && std::ranges::none_of(members_, is_it))
      return "no member has the name or ConsensusID " + wanted;
  }
  return {};
}

/// This member's part. Empty, or why not.
awaitable<std::string> console_session::carry_out(const console_command& command) {
  using verb = console_command::verb;
  const bool meant = command.means(out_.self.id, out_.self.name);
  if (command.what == verb::watch) {
    if (with_.ring && !(watch_ && watch_->wants("log"))) // earlier lines are those of GET logs
      log_place_ = with_.ring->newest();
    // A new watch repeats the findings that stand. The place stays, or the client would miss those that have just ended.
    if (meant && command.wants("finding") && findings_place_ != 0) {
      msg::health_query standing;
      standing.findings_after = 0;
      if (const auto news = co_await with_.system.node.health(standing))
        for (const auto& line : protocol::event_lines(*news))
          out_.send(line.kind, line.json);
    }
    watch_ = meant ? std::optional(command) : std::nullopt;
    sample_due_ = steady::now();
    const auto number = ++watches_;
    changed_.wake();
    while (!ended_ && watches_served_ < number)
      co_await changed_.changed(changed_.version(), steady::time_point::max());
  } else if (command.what == verb::stop) {
    if (command.of == 0)
      watch_.reset();
    for (auto& [id, goes_on] : traces_)
      goes_on = goes_on && command.of != 0 && command.of != id;
  } else if (meant && command.what == verb::history) {
    co_return co_await tell_history(command);
  } else if (meant && command.what == verb::trace_actor) {
    co_return begin_trace(command);
  } else if (meant && command.what == verb::trace_write) {
    co_await trace_write(command);
  } else if (meant && (command.what == verb::inspect || command.what == verb::why)) {
    co_return co_await send_inspection(command);
  } else if (meant) {
    trace_slowest(command);
  }
  co_return std::string();
}

awaitable<void> console_session::beat() {
  while (!ended_) {
    if (with_.system.shared.changes.ended())
      co_return end(service_restart, "the API of this member is restarting: reconnect");
    co_await check_rights();
    follow_members();
    const auto watches = watches_;
    if (!ended_ && (watch_ || !journal_place_))
      co_await tell_news();
    if (std::exchange(watches_served_, watches) != watches)
      changed_.wake();
    const auto until =
        watch_ ? std::min(sample_due_, steady::now() + console_beat) : steady::now() + console_beat;
    while (!ended_ && watches_ == watches && steady::now() < until)
      co_await changed_.changed(changed_.version(), until);
  }
}

awaitable<void> console_session::check_rights() {
  try {
    who_ = co_await console_user(with_.system.auth, head_);
    judged_ = steady::now();
  } catch (const api_error& refusal) {
    const auto code = refusal.body().code;
    if (code == http_status::unauthorized || code == http_status::forbidden)
      end(policy_violation, "the permissions of this user or token have expired or were revoked");
    else if (steady::now() - judged_ > unjudged_at_most)
      end(service_restart, "this member cannot verify permissions: connect to another member");
  }
}

/// Says hello whenever it would be another one, and keeps a relay for each other member.
void console_session::follow_members() {
  if (ended_)
    return;
  const auto view = with_.system.shared.routing();
  const auto state = with_.system.node.ha_state();
  if (view && !view->known.empty())
    members_ = view->known;
  else if (members_.empty())
    members_.push_back({.consensus_id = state->consensus_id, .name = with_.system.node.facts().hostname});
  const auto own = std::ranges::find(members_, state->consensus_id, &msg::routed_member::consensus_id);
  out_.self = {state->consensus_id, own != members_.end() ? own->name : with_.system.node.facts().hostname};
  auto hello = msg::json_object()
                   .number("Schema", 1)
                   .text("Version", with_.system.node.facts().version)
                   .text("Cluster", state->ha_id)
                   .text("LifeCycle", with_.system.node.life_cycle())
                   .text("You", who_->name())
                   .flag("MayControl", who_->superuser())
                   .flag("DefaultPassword", with_.system.default_password)
                   .raw("Members", members_json(members_))
                   .take();
  if (hello == hello_)
    return;
  hello_ = std::move(hello);
  out_.send("hello", hello_);
  std::erase_if(relays_, [this](const auto& row) {
    const auto& [id, one] = row;
    one->gone = std::ranges::count(members_, id, &msg::routed_member::consensus_id) == 0;
    if (one->gone && one->socket)
      one->socket->close("no longer a member");
    return one->gone;
  });
  for (const auto& member : members_) {
    if (!relays_others_ || member.consensus_id == out_.self.id)
      continue;
    auto& one = relays_[member.consensus_id];
    const bool fresh = !one;
    if (fresh)
      one = std::make_shared<relay>();
    one->member = {member.consensus_id, member.name};
    if (fresh && !watch_text_.empty())
      one->waiting.push_back(watch_text_);
    if (fresh)
      start(keep_relay(one));
  }
}

/// A client that does not read keeps its places in findings, journal and log, and gets what is there when it reads again.
awaitable<void> console_session::tell_news() {
  const auto watches = watches_;
  const bool first = watches != watches_served_;
  const bool reads = watch_ && (first || !out_.congested());
  msg::health_query query;
  query.sample = watch_ && steady::now() >= sample_due_;
  if (query.sample)
    sample_due_ = std::max(sample_due_ + watch_->every, steady::now() + watch_->every / 2);
  if (reads && watch_->wants("finding"))
    query.findings_after = findings_place_;
  if (reads && watch_->wants("journal"))
    query.journal_after = journal_place_;
  const auto news = co_await with_.system.node.health(query);
  if (news && (query.journal_after || !journal_place_))
    journal_place_ = news->journal_place;
  if (!news || ended_)
    co_return;
  for (const auto& line : protocol::event_lines(*news))
    out_.send(line.kind, line.json);
  if (query.sample)
    co_await let_last_sample_leave();
  if (!watch_ || watches != watches_)
    co_return;
  if (query.findings_after)
    findings_place_ = news->findings_place;
  if (query.sample)
    tell_sample(protocol::sample_lines(*news, watch_->top, watch_->sort));
  if (reads && watch_->wants("log") && with_.ring && (who_->superuser() || who_->may("logs", "get", "")))
    tell_log();
}

void console_session::tell_sample(std::vector<protocol::console_line> lines) {
  constexpr std::size_t bytes_of_common_keys = 110;
  std::erase_if(lines, [this](const protocol::console_line& line) { return !watch_->wants(line.kind); });
  std::size_t bytes = 0;
  for (const auto& line : lines)
    bytes += bytes_of_common_keys + line.json.size();
  if (lines.empty() || !out_.takes_own_sample(bytes, steady::now()))
    return;
  for (const auto& line : lines)
    out_.send(line.kind, line.json);
  out_.send("sampled", "{}");
}

void console_session::tell_log() {
  constexpr std::size_t lines_a_beat = 25;
  for (const auto& line : with_.ring->after(log_place_, lines_a_beat)) {
    log_place_ = line.seq;
    out_.send_of(out_.self, "log",
                 msg::json_object().text("Level", line.level).text("Text", line.message).take(), line.time.ms);
  }
}

awaitable<std::string> console_session::tell_history(const console_command& command) {
  msg::health_query query;
  query.history = command.wants("node");
  query.past_entries = command.wants("journal") ? command.last : 0;
  query.past_since_ms = command.since_ms;
  query.past_until_ms = command.until_ms;
  const bool bounded = query.past_entries > 0 && !who_->superuser();
  const auto until = bounded ? steady::now() + history_time : steady::time_point::max();
  std::shared_ptr<void> counted;
  if (bounded) {
    while (with_.histories >= histories_at_once || steady::now() < with_.next_history) {
      if (ended_ || steady::now() >= until)
        co_return "too many clients read the journal of " + out_.self.name + ": try again";
      co_await rest(history_pace / 4);
    }
    ++with_.histories;
    with_.next_history = steady::now() + history_pace;
    counted = {nullptr, [this](void*) { --with_.histories; }};
  }
  const auto past = co_await with_.system.node.health(query);
  if (!past)
    co_return no_health;
  for (const auto& line : protocol::event_lines(*past)) {
    while (!ended_ && out_.congested()) {
      if (steady::now() >= until)
        co_return "the history was not read within 8 s: ask for less with Last or SinceMs";
      co_await rest(std::chrono::milliseconds(5));
    }
    out_.send(line.kind, line.json);
  }
  co_return std::string();
}

} // namespace holdfast::api
