// doctor, ha doctor: asks every member how it is and says what is wrong and what to do.
#include "findings/findings_clock.hpp"
#include "tools/client/documents/json_access.hpp"
#include "tools/client/documents/printable.hpp"
#include "tools/holdfast/commands/member_session.hpp"
#include "tools/holdfast/monitoring/monitoring_commands.hpp"
#include "util/http_status.hpp"
#include "util/json_fields.hpp"
#include "util/wall_clock.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <iostream>

namespace holdfast::cli {

namespace {

using namespace std::chrono_literals;
using findings::examined_member;
using findings::finding;

constexpr auto member_limit = 3s;

/// Null for a member of a version that has no pairs.
document standby_of(session& member) {
  try {
    return member.get("system/standby");
  } catch (const failure&) {
    return {};
  }
}

/// Asks the member itself, with a time limit of its own, because one that hangs must not hide the others.
examined_member visit(context& c, const value& peer) {
  examined_member out;
  out.id = text(peer, "ConsensusID");
  out.name = text(peer, "Name");
  out.address = text(peer, "ApiUrl");
  out.observer = flag(peer, "Observer");
  try {
    const auto member = session_with(c, peer, member_limit);
    (void)member->get("system/consensus/id"); // finding a route and logging in must not count as clock skew
    const auto asked = msg::wall_ms();
    const auto health = member->get("system/consensus/health");
    const auto answered = msg::wall_ms();
    if (!health.IsObject())
      throw failure{"its response is not a health report"};
    if (const auto id = text(health, "ConsensusID"); !id.empty() && id != out.id) // as on a host that was wiped
      throw failure{"another node responds at its address"};
    json::read_value(health, out.health);
    json::read_value(health, out.settings);
    out.answer_ms = answered - asked;
    out.skew_ms = out.health.time_ms - (asked + answered) / 2;
    if (out.health.consensus.voters <= 1) // a pair has no voters but the active node
      json::read_value(standby_of(*member), out.standby);
  } catch (const failure& error) {
    out.error = error.what();
    out.diverged = dynamic_cast<const state_refusal*>(&error) != nullptr;
  }
  return out;
}

std::vector<examined_member> visit_all(context& c) {
  std::vector<examined_member> members;
  try {
    const document peers = c.server().members();
    for (const auto& peer : peers.GetArray()) {
      auto& member = members.emplace_back(visit(c, peer));
      if (findings::reports_expired_token(member.error) && c.server().log_in_at(member.address))
        member = visit(c, peer);
    }
    // A report from before another member's timeout may still say that this member is heard.
    const auto has_failed = [](const examined_member& one) { return !one.error.empty(); };
    for (rapidjson::SizeType at = 0; at < peers.Size(); ++at) {
      if (!has_failed(members[at]) && std::any_of(members.begin() + at, members.end(), has_failed))
        members[at] = visit(c, peers[at]);
    }
  } catch (const failure&) {
    const auto pair = waiting_standby(c);
    if (pair.IsNull())
      throw;
    throw failure{"this node has no copy of the active node's data yet, and cannot be promoted: " +
                  (text(pair, "Trouble").empty() ? "start the active node" : text(pair, "Trouble"))};
  }
  return members;
}

/// Adds the stored objects that break a newer rule or keep machines from booting. Earlier releases cannot list them, and only superusers may.
std::vector<finding> with_object_defects(context& c, std::vector<finding> found) {
  constexpr std::size_t most_listed = 200;
  std::vector<finding> defects;
  try {
    std::string from;
    do {
      request what;
      what.path = "system/validation";
      what.parameters = {{"from", from}, {"consistency", "local"}};
      what.one_node = false;
      what.limit = 10s;
      const reply answer = c.server().call_any(std::move(what));
      if (answer.status == http_status::not_found || answer.status == http_status::forbidden)
        break;
      if (answer.status != http_status::ok)
        throw failure{error_text(answer)};
      const auto page = parse_json(answer.body, "the response");
      for (const auto& row : page["Defects"].GetArray())
        defects.push_back(
            {"object-invalid", findings::severity::warning, "",
             text(row, "Model") + "/" + text(row, "Key") + ": " + text(row, "Message"),
             "it is kept, but may fail when it is used or created again: correct it or delete it"});
      for (const auto& row : json::array_at(page, "Boot"))
        defects.push_back({"boot-blocked", findings::severity::warning, "", text(row, "What"), text(row, "Remedy")});
      for (const auto& row : json::array_at(page, "Findings"))
        if (text(row, "Rule") == "machines-trusted")
          defects.push_back({"machines-trusted", findings::severity::warning, "", text(row, "What"), text(row, "Remedy")});
        else if (text(row, "Rule") == "machine-waiting")
          defects.push_back({"machine-waiting", findings::severity::warning, "", text(row, "What"), text(row, "Remedy")});
        else if (text(row, "Rule") == "installer-loop")
          defects.push_back({"installer-loop", findings::severity::warning, "", text(row, "What"), text(row, "Remedy")});
        else if (text(row, "Rule") == "installation-held")
          defects.push_back({"installation-held", findings::severity::warning, "", text(row, "What"), text(row, "Remedy")});
        else if (text(row, "Rule") == "agent-missing")
          defects.push_back({"agent-missing", findings::severity::warning, "", text(row, "What"), text(row, "Remedy")});
        else if (text(row, "Rule") == "content-incomplete")
          defects.push_back({"content-incomplete", findings::severity::warning, "", text(row, "What"), text(row, "Remedy")});
      from = text(page, "Next");
    } while (!from.empty() && defects.size() < most_listed);
    if (!from.empty())
      c.warnings()("more objects may be invalid: correct those listed, then run this again");
  } catch (const failure& error) {
    c.warnings()(std::string("stored objects were not all checked: ") + error.what());
  }
  const auto is_note = [](const finding& one) { return one.how == findings::severity::note && one.cause_rule.empty(); };
  found.insert(std::ranges::find_if(found, is_note), defects.begin(), defects.end());
  return found;
}

document report(const std::vector<examined_member>& members, const std::vector<finding>& findings,
                std::uint64_t now_s) {
  document out{rapidjson::kObjectType};
  auto& alloc = out.GetAllocator();
  value rows{rapidjson::kArrayType};
  for (const auto& found : findings) {
    value row{rapidjson::kObjectType};
    const auto put = [&](const char* name, const std::string& content) {
      row.AddMember(value{name, alloc}, value{content.c_str(), alloc}, alloc);
    };
    put("Rule", std::string(found.rule->id));
    put("Severity", to_string(found.how));
    put("ConsensusID", found.member);
    put("Name", name_of(members, found.member));
    put("What", found.what);
    put("Remedy", found.remedy);
    put("Cause", std::string(found.cause_rule));
    put("CauseMember", found.cause_member);
    rows.PushBack(row, alloc);
  }
  out.AddMember("Findings", rows, alloc);
  out.AddMember("Members", value{member_rows(members, now_s), alloc}, alloc);
  return out;
}

/// Findings are paragraphs, because their texts are too long for the columns of a terminal.
void print_for_terminal(context& c, const document& whole_report) {
  output_options how = c.config.output;
  how.format = how.format_given ? "summary" : "table";
  if (how.print_fields.empty())
    how.print_fields = {"Name", "ApiUrl", "Role", "Active", "Version", "LagEntries", "SkewMs"};
  *c.out << render(whole_report["Members"], how);
  if (whole_report["Findings"].Empty())
    *c.out << "\nno findings\n";
  for (const auto& row : whole_report["Findings"].GetArray()) {
    const auto member = name_of_member(row);
    if (!text(row, "Cause").empty()) {
      *c.out << printable_lines(fmt::format("  As a result, {} ({}): {}\n", text(row, "Rule"),
                                            member.empty() ? "cluster" : member, text(row, "What")));
      continue;
    }
    *c.out << printable_lines(fmt::format("\n{}: {} ({})\n  {}\n", text(row, "Severity"), text(row, "Rule"),
                                          member.empty() ? "cluster" : member, text(row, "What")));
    if (const auto remedy = text(row, "Remedy"); !remedy.empty())
      *c.out << "  Remedy: " << printable_lines(remedy) << "\n";
  }
  c.out->flush();
  if (!how.format_given)
    c.config.person.tell("note: this is text because the output is a terminal; for JSON, give -F json");
}

/// As text or table it is two lists: the members, then the findings with their texts whole.
void print_report(context& c, const document& whole_report) {
  c.format_settled = true;
  output_options how = c.config.output;
  if (how.format == "summary" || (!how.format_given && c.out == &std::cout && ::isatty(STDOUT_FILENO) == 1))
    return print_for_terminal(c, whole_report);
  if (how.format != "table" && how.format != "text")
    return c.print(whole_report);
  if (how.print_fields.empty())
    how.print_fields = {"Name", "ConsensusID", "Role", "Active", "Version", "LagEntries", "SkewMs", "Error"};
  *c.out << render(whole_report["Members"], how) << "\n";
  how.print_fields = {"Severity", "Rule", "Name", "What", "Remedy"};
  how.truncate_length = 0;
  *c.out << (whole_report["Findings"].Empty() ? "no findings\n" : render(whole_report["Findings"], how));
}

} // namespace

document doctor_report(context& c) {
  const auto members = visit_all(c);
  const auto now_s = static_cast<std::uint64_t>(msg::wall_ms() / 1000);
  return report(members, with_object_defects(c, examine(members, now_s)), now_s);
}

document waiting_standby(context& c) {
  settings nobody = c.config;
  nobody.no_token = true;
  nobody.time_limit = member_limit;
  session node{std::move(nobody), c.make_transport()};
  auto pair = standby_of(node);
  return pair.IsObject() && text(pair, "Role") == "waiting" ? std::move(pair) : document{};
}

void add_doctor_command(CLI::App& ha, context& c) {
  auto* doctor = ha.add_subcommand(
      "doctor", "check every member and list findings with remedies; exit 1 if any is an error");
  doctor->callback([&c] {
    c.config.looks = true;
    const auto members = visit_all(c);
    const auto now_s = static_cast<std::uint64_t>(msg::wall_ms() / 1000);
    const auto findings = with_object_defects(c, examine(members, now_s));
    print_report(c, report(members, findings, now_s));
    const auto errors = std::count_if(findings.begin(), findings.end(), [](const finding& found) {
      return found.how == findings::severity::error;
    });
    if (errors > 0)
      throw failure{std::to_string(errors) + " finding(s) need attention"};
  });
}

} // namespace holdfast::cli
