#include "tools/chaos/checks/files.hpp"

#include "tools/chaos/checks/instant.hpp"

#include <set>

namespace holdfast::chaos {

namespace {

class findings {
public:
  void add(std::string line) {
    constexpr std::size_t most = 20;
    if (lines_.size() < most)
      lines_.push_back(std::move(line));
  }
  std::vector<std::string> take() { return std::move(lines_); }

private:
  std::vector<std::string> lines_;
};

/// Enough of a digest to tell it from others.
std::string shown(const std::string& digest) {
  constexpr std::size_t digits = 12;
  return digest.empty() ? "no file" : digest.substr(0, digits);
}

/// What a path may hold.
struct possible {
  std::string last;           ///< acknowledged
  std::int64_t written = 0;   ///< when that one was sent
  std::set<std::string> late; ///< of operations whose outcome nobody knows
  [[nodiscard]] bool holds(const std::string& digest) const {
    return digest == last || late.contains(digest);
  }
};

std::string digest_of(const file_digests& all, const std::string& path) {
  const auto found = all.find(path);
  return found == all.end() ? "" : found->second;
}

std::string name_of(const member_files& one) {
  return "member " + std::to_string(one.number);
}

} // namespace

std::vector<std::string> check_lost_files(const std::vector<file_operation>& made,
                                          const std::vector<member_files>& members) {
  findings out;
  std::map<std::string, possible> now;
  for (const auto& one : made) {
    auto& path = now[one.path];
    const std::string left = one.kind == file_op::put ? one.digest : "";
    if (one.kind == file_op::get) {
      if (one.outcome == op_outcome::ok && !path.holds(one.digest))
        out.add("a read of " + one.path + " at " + instant(one.called) + " saw " + shown(one.digest) + " and not " + shown(path.last) +
                " (" + one.note + ")");
    } else if (one.outcome == op_outcome::ok) {
      path.last = left;
      path.written = one.called;
    } else if (one.outcome == op_outcome::unknown) {
      path.late.insert(left);
    }
  }
  for (const auto& member : members) {
    for (const auto& [path, may] : now) {
      const auto served = digest_of(member.served, path);
      if (!may.holds(served))
        out.add(name_of(member) + " serves " + shown(served) + " as " + path + " and not " + shown(may.last) +
                ", sent at " + instant(may.written));
    }
  }
  return out.take();
}

std::vector<std::string> check_right_bytes(const std::vector<file_operation>& made) {
  findings out;
  for (const auto& one : made) {
    if (one.kind == file_op::get && one.outcome == op_outcome::ok && one.digest != one.told)
      out.add("a download of " + one.path + " at " + instant(one.called) + " gave " + shown(one.digest) + " and called it " +
              shown(one.told) + " (" + one.note + ")");
  }
  return out.take();
}

std::vector<std::string> check_equal_trees(const std::vector<member_files>& members) {
  findings out;
  for (std::size_t i = 1; i < members.size(); ++i) {
    const auto& first = members.front();
    const auto& other = members[i];
    auto paths = first.tree;
    paths.insert(other.tree.begin(), other.tree.end());
    for (const auto& [path, ignored] : paths) {
      const auto here = digest_of(first.tree, path);
      const auto there = digest_of(other.tree, path);
      if (here != there)
        out.add(path + ": " + name_of(first) + " has " + shown(here) + ", " + name_of(other) + " has " +
                shown(there));
    }
  }
  return out.take();
}

std::vector<std::string> check_leftovers(const std::vector<member_files>& members) {
  findings out;
  for (const auto& one : members) {
    for (const auto& file : one.leftovers)
      out.add(name_of(one) + " still has " + file);
  }
  return out.take();
}

std::vector<std::string> check_whole_files(const std::vector<member_files>& members) {
  findings out;
  for (const auto& one : members) {
    for (const auto& file : one.torn)
      out.add("a power cut left " + name_of(one) + " " + file);
  }
  return out.take();
}

} // namespace holdfast::chaos
