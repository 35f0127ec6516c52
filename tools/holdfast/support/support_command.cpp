// support: one archive for whoever helps.
// Requirements: C-23.
#include "tools/client/documents/json_access.hpp"
#include "tools/holdfast/commands/member_session.hpp"
#include "tools/holdfast/monitoring/monitoring_commands.hpp"
#include "tools/holdfast/support/support_command.hpp"
#include "tools/holdfast/support/support_facts.hpp"
#include "util/wall_clock.hpp"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <future>
#include <ostream>
#include <sstream>

namespace holdfast::cli {

namespace {

constexpr std::chrono::seconds support_call_limit{3};
constexpr std::chrono::seconds support_asking_time{20};

/// A name is what a member says of itself, so it is made harmless as a path. The number keeps equal names apart.
std::string support_folder(const value& peer, std::size_t number) {
  auto name = name_of_member(peer);
  std::ranges::replace_if(
      name, [](char letter) { return std::isalnum(static_cast<unsigned char>(letter)) == 0; }, '-');
  return std::to_string(number) + "-" + name + "/";
}

support_parts support_of_cluster(context& c) {
  const auto deadline = std::chrono::steady_clock::now() + support_asking_time;
  c.config.looks = true;
  const document peers = c.server().members();
  std::vector<std::future<support_parts>> asked;
  for (const auto& peer : peers.GetArray()) {
    asked.push_back(std::async(std::launch::async, [member = session_with(c, peer, support_call_limit),
                                                    id = text(peer, "ConsensusID"), deadline] {
      return facts_of_member(*member, id, deadline);
    }));
  }
  const document report = doctor_report(c);
  support_parts out{{"SUMMARY.txt", support_summary(report)}, {"doctor.json", render(report, {})}};
  for (rapidjson::SizeType at = 0; at < peers.Size(); ++at) {
    for (auto& part : asked[at].get())
      out.push_back({support_folder(peers[at], at + 1) + part.name, std::move(part.text)});
  }
  return out;
}

support_parts support_of_base_root(const command_runner& run, const std::string& base_root) {
  std::ostringstream told;
  const int code = run({"wal", "check", base_root + "/wal"}, told);
  std::error_code error;
  const bool has_no_log = !std::filesystem::exists(base_root + "/wal", error) && !error;
  const std::string verdict = code == 0    ? "Its log is sound."
                              : has_no_log ? "It has no directory wal/: check --base-root."
                                           : "Its log is corrupt or cannot be read.";
  auto out = facts_of_base_root(base_root);
  out.insert(out.begin(), {"SUMMARY.txt", "holdfast " HOLDFAST_VERSION ": the base root " + base_root +
                                              ", without its daemon\n" + verdict +
                                              " See wal-check.txt, and the last lines of log.txt.\n"});
  out.push_back({"wal-check.txt", told.str()});
  return out;
}

} // namespace

void add_support_command(CLI::App& app, context& c, const command_runner& run) {
  auto file = std::make_shared<std::string>();
  auto base_root = std::make_shared<std::string>("/var/lib/dr-provision");
  auto* support = app.add_subcommand("support", "write a support bundle, without secrets or objects");
  support->add_option("file", *file, "the archive to create; default: holdfast-support-TIME.tar.gz");
  auto* local = support->add_flag("--local")->description(
      "collect from a node on this host that does not start; needs no server");
  support->add_option("--base-root", *base_root, "the base root of that node")->needs(local);
  support->callback([file, base_root, local, run, &c] {
    const auto path =
        file->empty() ? "holdfast-support-" + std::to_string(msg::wall_ms() / 1000) + ".tar.gz" : *file;
    auto parts = *local ? support_of_base_root(run, *base_root) : support_of_cluster(c);
    fit_support_parts(parts, most_support_bytes);
    write_support_archive(path, parts);
    *c.out << parts.front().text << "Written to " << path << "\n";
  });
}

} // namespace holdfast::cli
