// `KIND wait`: waits until a field of an object has a value.
#include "tools/client/documents/json_access.hpp"
#include "tools/holdfast/objects/object_commands.hpp"
#include "util/http_status.hpp"
#include "util/shell_word.hpp"

#include <fmt/format.h>

#include <chrono>

namespace holdfast::cli {

namespace {

struct wait_arguments {
  std::string id;
  std::string field;
  std::string wanted;
  std::string timeout;
  bool stops_on_failure = false;
};

/// Describes the failed job at which a machine has stopped. Empty if there is none, or if the user may not read jobs.
std::string failed_job_of(context& c, const value& machine) {
  const auto id = text(machine, "CurrentJob");
  if (flag(machine, "Runnable") || id.empty())
    return {};
  request what;
  what.path = join("jobs", id);
  const reply response = c.server().call_any(std::move(what));
  if (response.status != http_status::ok)
    return {};
  const document job = parse_json(response.body, "the response");
  const auto* position = json::member(job, "CurrentIndex");
  const auto* current = json::member(machine, "CurrentTask");
  if (text(job, "State") != "failed" || position == nullptr || current == nullptr || *position != *current)
    return {};
  return fmt::format(
      "task {} has failed on {}, which runs no further task until it is made Runnable. See why: "
      "holdfast jobs log {}",
      text(job, "Task"), text(machine, "Name"), util::shell_word(id));
}

/// Long polls on the ETag, so the server decides when to wake the client.
std::string wait_for_field(context& c, const std::string& prefix, const wait_arguments& given) {
  using clock = std::chrono::steady_clock;
  constexpr long long longest_poll_s = 300;
  const auto path = join(prefix, given.id);
  const document wanted = word_to_json(given.wanted);
  const auto deadline =
      clock::now() + std::chrono::milliseconds{duration_ms(given.timeout.empty() ? "86400" : given.timeout)};
  std::string etag;
  std::string reported;
  for (;;) {
    request what;
    what.path = path;
    const auto left = std::chrono::duration_cast<std::chrono::seconds>(deadline - clock::now()).count();
    if (!etag.empty()) {
      if (left <= 0)
        return "timeout";
      what.headers.emplace_back("If-None-Match", etag);
      what.headers.emplace_back("Prefer", fmt::format("wait={}s", std::min<long long>(left, longest_poll_s)));
    }
    const reply response = c.server().call(std::move(what));
    if (response.status == http_status::not_modified)
      continue;
    etag = response.header("etag");
    const document object = parse_json(response.body, "the response");
    const value* now = json::member(object, given.field);
    if (now != nullptr && (*now == wanted || (now->IsString() && given.wanted == now->GetString())))
      return "complete";
    if (etag.empty())
      throw failure{"the server sends no ETag for " + path + ", so its changes cannot be waited for"};
    const auto failed = prefix == "machines" ? failed_job_of(c, object) : "";
    if (!failed.empty() && given.stops_on_failure)
      throw failure{failed};
    if (std::exchange(reported, failed) != failed && !failed.empty())
      c.warnings()(failed);
  }
}

} // namespace

void add_wait_command(CLI::App& group, const object_kind& kind, context& c) {
  auto given = std::make_shared<wait_arguments>();
  auto* verb = group.add_subcommand("wait", "wait until a field has a value; prints complete or timeout");
  verb->add_option("id", given->id, "its key")->required();
  verb->add_option("field", given->field, "the field")->required();
  verb->add_option("value", given->wanted, "the value to wait for")->required();
  verb->add_option("timeout", given->timeout, "seconds, or a duration such as 5m (default: a day)");
  const std::string prefix = kind.prefix;
  if (prefix == "machines")
    verb->add_flag("--stop-on-failure", given->stops_on_failure,
                   "exit 1 if a job fails; by default, warn and wait for someone to resume the machine");
  verb->callback([given, prefix, &c] { c.print_text(wait_for_field(c, prefix, *given), "\n"); });
}

} // namespace holdfast::cli
