#include "tools/holdfast/support/support_facts.hpp"

#include "nodefiles/host_facts.hpp"
#include "store/ha_state.hpp"
#include "tools/client/documents/json_access.hpp"
#include "tools/client/documents/printable.hpp"
#include "util/json_text.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/openat2.h>
#include <sys/syscall.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <utility>

namespace holdfast::cli {

namespace {

/// Takes the parts one by one, and notes those that fail.
class support_collector {
public:
  bool add(const std::string& name, const std::function<std::string()>& make) {
    return attempt(name, [&] { parts_.push_back({name, make()}); });
  }
  /// For a step that adds any number of parts.
  bool attempt(const std::string& name, const std::function<void()>& step) {
    try {
      step();
      return true;
    } catch (const std::exception& error) {
      missing_ += name + ": " + error.what() + "\n";
      return false;
    }
  }
  [[nodiscard]] support_parts take() {
    if (!missing_.empty())
      parts_.push_back({"missing.txt", missing_});
    return std::move(parts_);
  }

private:
  support_parts parts_;
  std::string missing_;
};

void require_time_left(std::chrono::steady_clock::time_point deadline) {
  if (std::chrono::steady_clock::now() >= deadline)
    throw failure{"timed out"};
}

/// Appends the responses of a member's console stream to `commands`, each of which ends with a line of the kind `last`.
/// They share one stream, because each stream makes the member connect to all others. `out` keeps its lines after a failure.
void ask_console(session& member, std::span<const std::string> commands, const std::string& last,
                 std::chrono::steady_clock::time_point deadline, std::string& out) {
  if (commands.empty())
    return;
  member.exchange("system/console", commands.front(), [&](const std::string& message) -> std::optional<std::string> {
    bool ended = false;
    for (const auto& line : split_words(message, "\n")) {
      const document told = parse_json(line, "a line of the console's stream");
      const auto kind = text(told, "Kind");
      if (kind == "refused")
        throw failure{text(told, "Why")};
      ended = ended || kind == last;
      if (kind != "hello" && kind != "done")
        out += line + "\n";
    }
    if (ended)
      commands = commands.subspan(1);
    if (commands.empty() || out.size() >= most_support_bytes)
      return std::nullopt;
    if (ended)
      require_time_left(deadline);
    return ended ? commands.front() : std::string();
  });
}

std::string host_text() {
  utsname kernel{};
  ::uname(&kernel);
  auto out = fmt::format("{} {} {} {}\nholdfast {}\n", kernel.nodename, kernel.sysname, kernel.release,
                         kernel.machine, HOLDFAST_VERSION);
  for (const auto& link : cluster::host_facts::collect().links)
    out += fmt::format("{} {} {} {}\n", link.name, link.up ? "up" : "down", link.mac,
                       fmt::join(link.addresses, " "));
  return out;
}

/// Names, sizes and modes. The names of users' files are left out.
std::string listing_of(const std::filesystem::path& root) {
  const auto room = std::filesystem::space(root);
  auto out = fmt::format("{} of {} bytes are free\n", room.available, room.capacity);
  for (const auto& folder : {root, root / "raft", root / "wal"}) {
    std::error_code absent;
    for (const auto& entry : std::filesystem::directory_iterator(folder, absent))
      out += fmt::format("{:04o} {:>12} {}\n", static_cast<unsigned>(entry.status().permissions()),
                         entry.is_regular_file() ? entry.file_size() : 0, entry.path().string());
  }
  return out;
}

std::string rest_of(std::FILE& stream) {
  std::string out;
  std::array<char, 4096> piece{};
  while (const auto got = std::fread(piece.data(), 1, piece.size(), &stream))
    out.append(piece.data(), got);
  return out;
}

/// The base root belongs to the daemon's user, and root may be the one who reads it: a link there must not lead him to a file of his own.
std::string read_below(const std::string& base_root, const std::string& path) {
  const auto file = std::filesystem::canonical(base_root) / path;
  const auto close = [](std::FILE* stream) { std::fclose(stream); };
  open_how how{};
  how.flags = O_RDONLY | O_NONBLOCK | O_CLOEXEC;
  how.resolve = RESOLVE_NO_SYMLINKS;
  const auto opened = static_cast<int>(::syscall(SYS_openat2, AT_FDCWD, file.c_str(), &how, sizeof how));
  const std::unique_ptr<std::FILE, decltype(close)> stream(opened < 0 ? nullptr : ::fdopen(opened, "r"),
                                                           close);
  if (!stream)
    throw failure{"cannot read " + file.string() + ": " + std::strerror(errno)};
  return rest_of(*stream);
}

/// A name comes from a server, and becomes a path in the archive.
std::string crash_part_name(std::string name) {
  std::ranges::replace(name, '/', '-');
  return "crashes/report-" + name;
}

void add_member_crashes(support_collector& out, session& member) {
  request what;
  what.path = "system/crashes";
  what.one_node = true;
  what.parameters = {{"consistency", "local"}}; // or an older release would forward it to the active member
  const document reports = parse_json(member.call(what).body, "the list of crash reports");
  if (!reports.IsArray())
    throw failure{"the response is not a list"};
  for (const auto& report : reports.GetArray())
    out.add(crash_part_name(text(report, "Name")), [&] { return text(report, "Text"); });
}

void add_local_crashes(support_collector& out, const std::string& base_root) {
  constexpr std::size_t most_report_bytes = std::size_t{256} << 10U;
  std::error_code absent;
  for (const auto& entry : std::filesystem::directory_iterator(base_root + "/crashes", absent)) {
    const auto name = entry.path().filename().string();
    out.add(crash_part_name(name), [&] {
      return entry.file_size() <= most_report_bytes ? read_below(base_root, "crashes/" + name)
                                                    : throw failure{"too large for a crash report"};
    });
  }
}

std::string service_log() {
  auto close = [](std::FILE* stream) { ::pclose(stream); };
  const std::unique_ptr<std::FILE, decltype(close)> lines(
      ::popen("timeout 10 journalctl --unit holdfastd --lines 5000 --no-pager --output cat 2>&1", "r"),
      close);
  return lines ? rest_of(*lines) : std::string();
}

} // namespace

support_parts facts_of_member(session& member, const std::string& id,
                              std::chrono::steady_clock::time_point deadline) {
  static constexpr std::pair<const char*, const char*> routes[] = {
      {"health.json", "system/consensus/health"},
      {"settings.json", "system/consensus/state"},
      {"members.json", "system/consensus/peers"},
      {"info.json", "info"},
      {"actors.json", "system/actors"},
      {"inspection.json", "system/actors/inspection"},
      {"address.json", "system/vip"},
      {"pair.json", "system/standby"},
      {"interfaces.json", "interfaces"},
      {"log.json", "logs"},
      {"metrics.txt", "/metrics"}};
  support_collector out;
  const auto add = [&](const std::string& name, const std::function<std::string()>& make) {
    return out.add(name, [&] {
      require_time_left(deadline);
      return make();
    });
  };
  for (const auto& route : routes) {
    request what;
    what.path = route.second;
    what.one_node = true;
    what.parameters = {{"consistency", "local"}};
    if (!add(route.first, [&] { return member.call(what).body; }) && &route == routes)
      return {};
  }
  out.attempt("crashes", [&] {
    require_time_left(deadline);
    add_member_crashes(out, member);
  });
  const auto only = R"("Id":1,"Members":[)" + msg::json_string(id) + "]}";
  const auto add_response = [&](const std::string& name, const std::string& command, const std::string& last) {
    add(name, [&] {
      std::string lines;
      ask_console(member, {&command, 1}, last, deadline, lines);
      return lines;
    });
  };
  add_response("journal.jsonl", R"({"Do":"history","Kinds":["journal","node"],"Last":5000,)" + only, "done");
  add_response("slowest-writes.jsonl", R"({"Do":"trace","Slow":true,)" + only, "done");
  add_response("waits.jsonl", R"({"Do":"why","Id":1})", "waits");
  // This takes longest, so it comes last, and a part of it is kept.
  std::string messages;
  const bool complete = out.attempt("last-messages.jsonl", [&] {
    require_time_left(deadline);
    std::vector<std::string> traces;
    const document actors = member.get("system/actors");
    for (const auto& actor : actors.GetArray()) {
      if (const auto name = text(actor, "Name"); !name.starts_with("peer:"))
        traces.push_back(R"({"Do":"trace","ForMs":1,"Actor":)" + msg::json_string(name) + "," + only);
    }
    ask_console(member, traces, "traced", deadline, messages);
  });
  if (complete || !messages.empty())
    out.add("last-messages.jsonl", [&] { return messages; });
  return out.take();
}

support_parts facts_of_base_root(const std::string& base_root) {
  support_collector out;
  out.add("host.txt", host_text);
  out.add("base-root.txt", [&] { return listing_of(base_root); });
  out.add("settings.json", [&] {
    auto parsed = msg::parse_ha_state(read_below(base_root, "ha-state.json"));
    if (const auto* why = std::get_if<std::string>(&parsed))
      throw failure{*why};
    auto& state = std::get<msg::parsed_ha_state>(parsed).state;
    state.unknown.clear(); // nobody knows whether they are secret
    return to_json(state, msg::secrets::blank);
  });
  out.add("journal.jsonl", [&] { return read_below(base_root, "journal/current.jsonl"); });
  out.attempt("crashes", [&] { add_local_crashes(out, base_root); });
  out.add("log.txt", service_log);
  return out.take();
}

std::string support_summary(const value& report) {
  constexpr std::size_t most_findings = 8;
  std::size_t members = 0;
  for_each_in(report, "Members", [&members](const value&) { ++members; });
  std::string lines;
  std::size_t found = 0;
  for_each_in(report, "Findings", [&](const value& row) {
    const auto who = text(row, text(row, "Name").empty() ? "ConsensusID" : "Name");
    const auto what = text(row, "What");
    const auto subject = who.empty() ? "cluster: " : what.starts_with(who + " ") ? "" : who + " ";
    if (++found <= most_findings)
      lines += printable(fmt::format("{}: {}{}; {}", text(row, "Severity"), subject, what, text(row, "Remedy"))) + "\n";
  });
  if (found > most_findings)
    lines += fmt::format("and {} more in doctor.json\n", found - most_findings);
  return fmt::format("holdfast {}: {} members, {} findings\n", HOLDFAST_VERSION, members, found) + lines;
}

} // namespace holdfast::cli
