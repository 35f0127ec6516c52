#include "tools/holdfast/services/service_reports.hpp"

#include "tools/client/documents/json_access.hpp"
#include "tools/holdfast/commands/member_session.hpp"
#include "util/json_fields.hpp"

#include <fmt/format.h>

namespace holdfast::cli {

std::vector<member_services> ask_for_services(context& c) {
  std::vector<member_services> out;
  const auto ask = [&out](session& server, const std::string& expected_id) {
    const auto health = server.get("system/consensus/health");
    if (const auto id = text(health, "ConsensusID"); !expected_id.empty() && !id.empty() && id != expected_id)
      throw failure{"another node responds at " + server.endpoint() + ": see `holdfast status`"};
    out.back().member = out.back().member.empty() ? text(health, "Name") : out.back().member;
    json::field_reader{health}("Services", out.back().services);
  };
  const auto peers = c.server().members();
  if (!peers.IsArray() || peers.Size() <= 1) {
    out.emplace_back();
    ask(c.server(), "");
    return out;
  }
  for (const auto& peer : peers.GetArray()) {
    out.emplace_back().member = name_of_member(peer);
    try {
      ask(*session_with(c, peer, looking_limit), text(peer, "ConsensusID"));
    } catch (const failure& error) {
      out.back().error = error.what();
    }
  }
  std::ranges::sort(out, {}, &member_services::member);
  return out;
}

void await_delivery(context& c, const std::string& prefix, std::uint64_t revision,
                    std::chrono::milliseconds limit) {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  for (;;) {
    std::string pending;
    std::string rejections;
    std::vector<std::string> unstored;
    bool used = false;
    for (const auto& [member, error, services] : ask_for_services(c)) {
      if (!error.empty())
        pending += fmt::format("\n  {}: {}", member, error);
      for (const auto& one : services) {
        const bool reads = !one.config_prefix.empty() && prefix.starts_with(one.config_prefix);
        const bool unknown = one.state == "stopped" && one.config_prefix.empty();
        used = used || reads;
        if (reads && !one.storage_error.empty())
          unstored.push_back(fmt::format("{}, service {}: {}", member, one.name, one.storage_error));
        if (unknown || (reads && one.checked_revision < revision))
          pending += fmt::format("\n  {}, service {}: not checked yet ({}) {}", member, one.name, one.state,
                                 one.error);
        else if (reads && !one.config_error.empty())
          rejections += fmt::format("\n  {}, service {}: {}", member, one.name, one.config_error);
      }
    }
    if (!rejections.empty())
      throw failure{"the keys are stored, but not in use; push a corrected version:" + rejections};
    if (pending.empty() && !used)
      throw failure{"the keys are stored, but no service has `config: " + prefix + "`"};
    if (pending.empty()) {
      std::ranges::for_each(unstored, c.warnings());
      return;
    }
    if (std::chrono::steady_clock::now() >= deadline)
      throw failure{"the keys are stored, but not every member has confirmed them; see `holdfast services`:" +
                    pending};
    c.server().pause(std::chrono::milliseconds(250));
  }
}

} // namespace holdfast::cli
