// actors inspect, actors why and actors trace.
#include "tools/console/connection.hpp"
#include "tools/console/keys.hpp"
#include "tools/console/runs.hpp"
#include "tools/console/screens/inspection.hpp"

#include <fmt/format.h>

#include <ostream>

namespace holdfast::cli::console {

namespace {

/// One command on a stream of its own.
class actor_query {
public:
  explicit actor_query(const surroundings& around)
      : around_{around}, cluster_{around.config, around.make_transport(), {watch_of({"node"}, pace)}, pace} {
    cluster_.gather(
        seen_, [this](const received& got) { seen_.apply(got.told); }, true);
  }

  /// The member with that name or ID, or else the connected one.
  [[nodiscard]] std::string member_id(const std::string& word) const {
    if (word.empty() || seen_.find(word) != nullptr)
      return word.empty() ? seen_.hello().text("Node") : word;
    const auto named = std::ranges::count(seen_.members(), word, &member::name);
    if (named != 1)
      throw failure{named == 0
                        ? "no member has the name or ConsensusID " + word + ": `holdfast status` lists them"
                        : "several members are called " + word + ": use the ConsensusID"};
    return std::ranges::find(seen_.members(), word, &member::name)->id;
  }

  /// Passes the lines of the response to `take` until it returns true, which member `from` must cause within `limit`.
  void ask(const command& what, const std::string& from, std::chrono::milliseconds limit,
           const std::function<bool(const received&)>& take) {
    const auto id = cluster_.lines().ask(what);
    const auto silence = [&] {
      return seen_.find(from) == nullptr ? "it has left" : seen_.silence(*seen_.find(from));
    };
    for (const auto end = cluster_.lines().now() + limit;
         cluster_.lines().now() < end && silence().empty();) {
      const auto got = cluster_.lines().next(pace);
      if (!got)
        continue;
      seen_.apply(got->told);
      if (got->told->whole("Id") != id)
        continue;
      if (const auto& why = got->told->text("Why"); got->told->kind() == "refused")
        throw failure{why.find("Do must be") == std::string::npos
                          ? why
                          : "this needs release 0.5.0 on " + seen_.name_of(from) +
                                " and on the connected member"};
      if (take(*got))
        return;
    }
    throw failure{seen_.name_of(from) + " does not respond" +
                  (silence().empty() ? "" : " (" + silence() + ")") + ": see `holdfast status`"};
  }

  /// Prints the first line of that kind from that member, as a document if a format was asked for.
  void print(const command& what, const std::string& from, std::string_view kind,
             const std::function<screen(const scene&, const line&)>& as_text) {
    ask(what, from, patience, [&](const received& got) {
      if (got.told->kind() != kind || got.told->text("Node") != from)
        return false;
      const auto& options = around_.config.output;
      if (options.wants_json() || (options.format_flag && options.format == "yaml"))
        around_.out << render(parse_json(got.json, "the response"), options);
      else
        around_.out << plain_text(as_text({seen_, judge(seen_), around_.width()}, *got.told),
                                  around_.ascii());
      return true;
    });
  }

  static constexpr std::chrono::milliseconds pace{1000};
  static constexpr std::chrono::seconds patience{15}; ///< the relay waits up to 10 s for the other members

private:
  const surroundings& around_;
  cluster_connection cluster_;
  model seen_;
};

} // namespace

void run_inspect(const surroundings& around, const actor_options& options) {
  actor_query query{around};
  const auto id = query.member_id(options.member);
  query.print(actor_command("inspect", options.actor, id), id, "inspection",
              [](const scene& now, const line& report) {
                screen out{rule(report.text("Actor") + " on " + report.text("Name"), now.width)};
                append(out, inspection_lines(now, report));
                return out;
              });
}

void run_why(const surroundings& around) {
  actor_query query{around};
  query.print(why_waiting, query.member_id(""), "waits", [](const scene& now, const line& waits) {
    auto out = waits_view.below(now, nullptr, 0);
    if (waits.list("Chains").empty())
      out.emplace_back("Nothing has been waiting for 100 ms or more.");
    if (waits.find("LeftOut") == nullptr)
      out.emplace_back(
          "The connected member runs an earlier release, which does not report waits for locks.");
    return out;
  });
}

void run_actor_trace(const surroundings& around, const actor_options& options) {
  if (options.lasts.count() < 1 || options.lasts > std::chrono::minutes(5))
    throw failure{"--for must be from 1ms to 5m"};
  actor_query query{around};
  const auto id = query.member_id(options.member);
  auto what = actor_command("trace", options.actor, id, options.filter);
  what.fields += fmt::format(R"(,"Count":5000,"ForMs":{})", options.lasts.count());
  query.ask(what, id, options.lasts + actor_query::patience, [&](const received& got) {
    const bool ended = got.told->kind() == "traced";
    if (!ended && got.told->kind() != "message")
      return false;
    if (!ended && !options.filter.empty() && got.told->find("Task") == nullptr)
      throw failure{"--filter needs release 0.5.0 on " + got.told->text("Name")};
    if (around.config.output.wants_json())
      around.out << got.json << "\n";
    else if (ended)
      around.out << fmt::format("{} shown, {} omitted\n", got.told->whole("Shown"),
                                got.told->whole("LeftOut"));
    else
      around.out << plain_text({message_line(*got.told)}, around.ascii());
    return !around.out.flush() || ended;
  });
}

} // namespace holdfast::cli::console
