#include "tools/chaos/checks/held_files.hpp"

#include "crypto/digest.hpp"
#include "tools/chaos/cluster/json_edit.hpp"
#include "util/http_status.hpp"

#include <fstream>
#include <iterator>
#include <set>

namespace holdfast::chaos {

namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;

constexpr const char* status_path = "/api/v3/system/consensus/files";

struct passing_folder {
  const char* name;
  std::chrono::seconds longest; ///< for which a file may stay there
};
/// An upload that broke off is kept for 10 min, a small file is settled after 30 s.
constexpr passing_folder passing[] = {{"in", 11min}, {"young", 60s}, {"tmp", 10s}};

file_digests read_tree(const fs::path& root) {
  file_digests out;
  std::error_code none; // what goes away meanwhile is no error
  for (fs::recursive_directory_iterator at(root, none), end; !none && at != end; at.increment(none)) {
    if (!at->is_regular_file(none))
      continue;
    std::ifstream in(at->path(), std::ios::binary);
    const std::string bytes{std::istreambuf_iterator<char>(in), {}};
    out[at->path().lexically_relative(root).string()] = net::sha256_hex(bytes);
  }
  return out;
}

std::vector<std::string> read_leftovers(const fs::path& root, bool of_small_files) {
  std::vector<std::string> out;
  for (const auto& [name, longest] : passing) {
    if (!of_small_files && std::string_view(name) == "young")
      continue;
    std::error_code none;
    for (const auto& entry : fs::directory_iterator(root / name, none)) {
      const auto written = entry.last_write_time(none);
      if (!none && fs::file_time_type::clock::now() - written > longest)
        out.push_back(std::string{name} + "/" + entry.path().filename().string());
    }
  }
  return out;
}

/// Small files wait here until they are synced. Then their copies go from the log, which writes to it.
bool has_young_files(const fs::path& root) {
  std::error_code none;
  return fs::exists(root / "young", none) && !fs::is_empty(root / "young", none);
}

/// What the member itself gives for each path, whoever is active. A path that it fails to answer counts as lost; after
/// a few of them it is not asked any more, because each one takes its time.
asio::awaitable<file_digests> read_served(cluster& on, member& from, std::set<std::string> paths,
                                          milliseconds each) {
  constexpr int most_failures = 3;
  int failures = 0;
  file_digests out;
  for (const auto& path : paths) {
    if (failures == most_failures) {
      out[path] = "no answer";
      continue;
    }
    const auto got = co_await on.ask(from, "GET", "/api/v3/files/" + path + "?consistency=local", "", each);
    if (got.ok()) {
      out[path] = net::sha256_hex(got.body);
    } else if (!got.seen.answered || got.seen.status != http_status::not_found) {
      out[path] = "no answer";
      ++failures;
    }
  }
  co_return out;
}

} // namespace

asio::awaitable<bool> all_have_files(cluster& on) {
  for (auto* one : on.enrolled()) {
    const auto got = co_await on.ask(*one, "GET", status_path, "", on.poll_limit(2s));
    const auto rows = member_of(got.body, "Members").value_or("[]");
    const auto own = column(rows, "Self");
    const auto missing = column(rows, "Missing");
    bool whole = false;
    for (std::size_t i = 0; i < own.size() && i < missing.size(); ++i)
      whole = whole || (own[i] == "true" && missing[i] == "0");
    if (!whole)
      co_return false;
  }
  co_return true;
}

bool have_no_parts(cluster& on, std::chrono::nanoseconds older_than) {
  const auto before = fs::file_time_type::clock::now() - older_than;
  for (const auto* one : on.enrolled()) {
    std::error_code none;
    for (const auto& entry : fs::directory_iterator(one->root / "tftpboot" / ".holdfast" / "in", none)) {
      if (entry.last_write_time(none) < before && !none)
        return false;
    }
  }
  return true;
}

asio::awaitable<std::vector<member_files>> read_files(cluster& on, const std::vector<file_operation>& made,
                                                      milliseconds patience, bool awaits_small_files) {
  std::set<std::string> paths;
  for (const auto& one : made)
    paths.insert(one.path);
  for (auto* one : on.enrolled())
    static_cast<void>(
        co_await on.ask(*one, "POST", status_path, R"({"Verb":"verify","Path":""})", on.limit(20s)));
  const auto end = now_ns() + patience.count() * 1'000'000;
  for (;;) {
    bool at_rest = co_await all_have_files(on);
    for (auto* one : on.enrolled())
      at_rest = at_rest && !(awaits_small_files && has_young_files(one->root / "tftpboot" / ".holdfast"));
    if (!at_rest && now_ns() <= end) { // hashing the trees is the main cost of a run
      co_await sleep_for(500ms);
      continue;
    }
    std::vector<member_files> out;
    for (auto* one : on.enrolled()) {
      const auto root = one->root / "tftpboot";
      const bool was_corrected = one->clock_jumps > 0 && one->clock_offset == 0ms; // so its files have wrong ages
      out.push_back({one->number, {}, read_tree(root / "files"),
                     was_corrected ? std::vector<std::string>() : read_leftovers(root / ".holdfast", awaits_small_files),
                     one->torn_files});
    }
    if (check_equal_trees(out).empty() || now_ns() > end) {
      co_await sleep_for(1s); // for what is written to the log last
      std::size_t at = 0;
      for (auto* one : on.enrolled()) {
        auto served = co_await read_served(on, *one, paths, patience / 5);
        out[at++].served = std::move(served);
      }
      if (now_ns() > end || check_lost_files(made, out).empty())
        co_return out;
    }
    co_await sleep_for(500ms);
  }
}

} // namespace holdfast::chaos
