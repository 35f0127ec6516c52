// Commands that need no server: wal check (WAL-09).
#include "tools/client/documents/running_digest.hpp"
#include "tools/holdfast/recovery/recovery_commands.hpp"

#include <wal/meta_pair.hpp>
#include <wal/verify.hpp>

#include <fmt/format.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <ostream>

namespace holdfast::cli {

namespace {

/// The same digest that sha256sum prints, so that members can be compared with either (WAL-09).
std::string sha256_of(const std::string& path) {
  std::ifstream file{path, std::ios::binary};
  if (!file)
    throw failure{"cannot read " + path};
  running_digest digest;
  std::array<char, 1 << 16> chunk{};
  while (file.read(chunk.data(), chunk.size()) || file.gcount() > 0)
    digest.add({chunk.data(), static_cast<std::size_t>(file.gcount())});
  return digest.hex();
}

document report_to_json(const wal::verify_report& report, const std::string& directory) {
  document out{rapidjson::kObjectType};
  auto& alloc = out.GetAllocator();
  const auto text = [&alloc](const std::string& s) { return value{s.c_str(), alloc}; };
  value files{rapidjson::kArrayType};
  for (const auto& file : report.files) {
    value row{rapidjson::kObjectType};
    row.AddMember("Name", text(file.name), alloc);
    row.AddMember("State", text(wal::to_string(file.state)), alloc);
    row.AddMember("Bytes", file.bytes, alloc);
    row.AddMember("Records", file.records, alloc);
    row.AddMember("FirstIndex", file.first_index.value, alloc);
    row.AddMember("LastIndex", file.last_index.value, alloc);
    row.AddMember("Chain", text(fmt::format("{:08x}", file.chain.value)), alloc);
    row.AddMember("Sha256", text(sha256_of(directory + "/" + file.name)), alloc);
    row.AddMember("Detail", text(file.detail), alloc);
    files.PushBack(row, alloc);
  }
  value digests{rapidjson::kArrayType};
  for (const auto& digest : report.digests) {
    value row{rapidjson::kObjectType};
    row.AddMember("Index", digest.index.value, alloc);
    row.AddMember("Term", digest.term.value, alloc);
    row.AddMember("Chain", text(fmt::format("{:08x}", digest.chain.value)), alloc);
    digests.PushBack(row, alloc);
  }
  value problems{rapidjson::kArrayType};
  for (const auto& problem : report.problems)
    problems.PushBack(text(problem), alloc);
  out.AddMember("Files", files, alloc);
  out.AddMember("Digests", digests, alloc);
  out.AddMember("Problems", problems, alloc);
  out.AddMember("Sound", report.sound(), alloc);
  return out;
}

struct check_words {
  std::string directory;
  std::string raft;
  std::uint64_t every = 0;
};

/// Checks the log as a start does, also against what the node noted as synced.
void check_log(const check_words& words, context& c) {
  const auto beside = (std::filesystem::path{words.directory} / ".." / "raft").lexically_normal().string();
  const auto known = wal::read_meta(wal::posix_file_system(), words.raft.empty() ? beside : words.raft);
  wal::verify_options options;
  options.digest_every = words.every;
  if (known)
    options.hint = known->hint;
  auto report = wal::verify_directory(wal::posix_file_system(), words.directory, options);
  if (!report)
    throw failure{"cannot check " + words.directory + ": " + report.failure().what};
  if (!known)
    report->problems.push_back(
        known.failure().what +
        ": cannot check that the log has all synced entries; give the node's raft/ directory with --raft");
  c.print(report_to_json(*report, words.directory));
  if (!report->sound())
    throw failure{words.directory + ": " + report->problems.front()};
}

} // namespace

void add_local_commands(CLI::App& app, context& c) {
  auto w = std::make_shared<check_words>();
  auto* group = app.add_subcommand("wal", "inspect the write-ahead log on this host");
  group->require_subcommand(1);
  auto* check = group->add_subcommand("check", "check a wal/ directory for corruption; changes nothing");
  check->add_option("dir", w->directory, "the directory, for example /var/lib/dr-provision/wal")->required();
  check->add_option("--raft", w->raft,
                    "the node's raft/ directory, which records what was synced; needed with --wal-root; "
                    "default: next to dir");
  check->add_option("--every", w->every, "print the hash chain value every N entries");
  check->callback([w, &c] { check_log(*w, c); });
}

} // namespace holdfast::cli
