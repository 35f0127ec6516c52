// The commands `inspect` and `why` of the console's stream, and the route for the inspection of one member.
#include "actors/api/console/console_session.hpp"

#include "actors/protocol/inspection/inspector.hpp"
#include "util/json_fields.hpp"

namespace holdfast::api {

using boost::asio::awaitable;

/// Empty, or why not.
awaitable<std::string> console_session::send_inspection(const console_command& command) {
  const bool whole = command.what == console_command::verb::inspect;
  const auto cards = protocol::find_actors(*with_.directory, members_, whole ? command.actor : "");
  if (cards.empty())
    co_return protocol::no_such_actor(command.actor);
  auto reports = co_await protocol::inspect_actors(cards, members_);
  for (const auto& report : reports) {
    if (!whole && relays_others_)
      break;
    const auto shown = whole ? report : protocol::only_waits(report);
    msg::json_object line;
    protocol::actor_report::fields(shown, json::field_writer{line.writer()});
    out_.send(whole ? "inspection" : "waiting", line.number("Id", command.id).take());
  }
  if (!whole)
    waiting_[out_.self.id] = {out_.self.name, std::move(reports)};
  co_return std::string();
}

void console_session::take_waiting(const relay& from, const std::string& line) {
  constexpr std::size_t most_actors = 256;
  auto& actors = waiting_[from.member.id].actors;
  if (auto report = json::decode<protocol::actor_report>(line); report && actors.size() < most_actors)
    actors.push_back(std::move(*report));
}

awaitable<void> console_session::send_chains(const console_command& command) {
  msg::health_query standing;
  standing.findings_after = 0;
  const auto health = co_await with_.system.node.health(standing);
  std::vector<std::string> silent;
  for (const auto& member : members_) {
    auto& reports = waiting_[member.consensus_id];
    reports.name = member.name;
    if (const auto link = relays_.find(member.consensus_id); link != relays_.end())
      reports.lacks_command = link->second->refusal.contains("Do must be");
    if (reports.actors.empty())
      silent.push_back(member.name);
  }
  auto chains =
      protocol::explain_waits(waiting_, health ? health->findings : std::vector<msg::finding_change>());
  if (!relays_others_) // it has not asked them
    std::erase_if(chains, [this](const auto& one) { return one.steps.front().member != out_.self.id; });
  constexpr std::size_t most_chains = 48;
  const std::uint64_t left_out = chains.size() - std::min(chains.size(), most_chains);
  chains.resize(chains.size() - left_out);
  if (auto view = with_.system.shared.store.at_once(msg::consistency::local);
      view && relays_others_ && with_.client_waits)
    std::ranges::move(co_await with_.client_waits(std::move(view)), std::back_inserter(chains));
  msg::json_object line;
  json::field_writer{line.writer()}("Id", command.id, "Unreported", silent, "Chains", chains, "LeftOut",
                                    left_out);
  out_.send("waits", line.take());
  waiting_.clear();
}

awaitable<net::http_response> get_inspection(console_services& with) {
  const auto view = with.system.shared.routing();
  const auto members = view ? view->known : protocol::member_list();
  const auto cards = with.directory->cards();
  const auto reports = co_await protocol::inspect_actors(cards, members);
  co_return json_response(json::encode(reports));
}

} // namespace holdfast::api
