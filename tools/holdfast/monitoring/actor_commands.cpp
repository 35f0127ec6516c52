// actors: the live tree of a member, and the verbs that act on one actor of any member.
#include "tools/client/actor_control.hpp"
#include "tools/console/runs.hpp"
#include "tools/holdfast/commands/command_output.hpp"
#include "tools/holdfast/monitoring/monitoring_commands.hpp"

namespace holdfast::cli {

namespace {

struct actor_words {
  std::string actor;
  std::string member;
  std::string why;
};

void list_actors(context& c) {
  if (c.config.output.print_fields.empty())
    c.config.output.print_fields = {"Name",      "State",  "Mailbox",  "Messages",
                                    "PerSecond", "MeanNs", "Restarts", "LastError"};
  c.config.looks = true;
  request what;
  what.path = "system/actors";
  what.one_node = false; // the session tells who answers in the place of a silent member
  c.print(parse_json(c.server().call(std::move(what)).body, "the response"));
}

void add_actor_verb(CLI::App& actors, const std::string& verb, const std::string& meaning, context& c) {
  auto w = std::make_shared<actor_words>();
  auto* command = actors.add_subcommand(verb, meaning);
  command->add_option("name", w->actor, "the actor, as `holdfast actors` lists it")->type_name("ACTOR")->required();
  command->add_option("--on", w->member, "member name or ConsensusID; default: the connected node")->type_name("MEMBER");
  command->add_option("--why", w->why, "the reason, for the journal");
  command->callback([w, verb, &c] {
    const reply answer = c.server().call(actor_control(w->actor, verb, w->member, w->why));
    if (!answer.body.empty()) // a member of 0.1.0 says nothing
      c.print(parse_json(answer.body, "the response"));
  });
}

void add_inspection_commands(CLI::App& actors, context& c) {
  auto options = std::make_shared<console::actor_options>();
  const auto around = [&c](std::initializer_list<std::string_view> formats) {
    warn_of_ignored_format(c, formats);
    return console::surroundings{c.config, c.make_transport, c.env, c.result_stream()};
  };
  auto* inspect = actors.add_subcommand("inspect", "show an actor's state, queue, tasks and times");
  auto* trace = actors.add_subcommand("trace", "print an actor's messages and task steps as they happen");
  for (auto* command : {inspect, trace}) {
    command->add_option("name", options->actor, "the actor, as `holdfast actors` lists it")->type_name("ACTOR")
        ->required()
        ->check([](const std::string& name) { return name.empty() ? "must not be empty" : ""; });
    command->add_option("--on", options->member, "member name or ConsensusID; default: the connected node")->type_name("MEMBER");
  }
  trace->add_option("--filter", options->filter, "words that a line must contain, or with a leading ! must not");
  const auto set_duration = [options](const std::string& word) { options->lasts = std::chrono::milliseconds(duration_ms(word)); };
  trace->add_option_function<std::string>("--for", set_duration, "exit after this duration; default: 15s")->type_name("TIME");
  inspect->callback([=] { console::run_inspect(around({"yaml"}), *options); });
  trace->callback([=] { console::run_actor_trace(around({}), *options); });
  actors.add_subcommand("why", "show what is waiting in the cluster, and follow each wait to its cause")
      ->callback([=] { console::run_why(around({"yaml"})); });
}

} // namespace

void add_actor_commands(CLI::App& app, context& c) {
  auto* actors =
      app.add_subcommand("actors", "list, inspect, trace and control actors; explain waits");
  actors->callback([actors, &c] {
    if (actors->get_subcommands().empty())
      list_actors(c);
  });
  add_inspection_commands(*actors, c);
  add_actor_verb(*actors, "kill", "terminate an actor; its supervisor restarts it", c);
  add_actor_verb(*actors, "stall", "make an actor appear stuck; a supervisor restarts it", c);
  add_actor_verb(*actors, "suspend", "pause an actor for at most a minute", c);
  add_actor_verb(*actors, "resume", "resume a suspended actor", c);
  add_actor_verb(*actors, "revive", "restart a failed actor and its group now", c);
}

} // namespace holdfast::cli
