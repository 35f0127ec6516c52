#include "tools/chaos/cluster/process_family.hpp"

#include "util/text_input.hpp"

#include <algorithm>
#include <iterator>
#include <sstream>

namespace holdfast::chaos {

std::optional<process_entry> parse_process(std::string_view stat) {
  // PID (NAME) STATE PARENT …; the name may hold anything, also a bracket.
  const auto open = stat.find('(');
  const auto close = stat.rfind(')');
  if (open == std::string_view::npos || close == std::string_view::npos || close < open)
    return std::nullopt;
  process_entry out;
  std::istringstream before{std::string(stat.substr(0, open))};
  std::istringstream after{std::string(stat.substr(close + 1))};
  if (!(before >> out.pid) || !(after >> out.state >> out.parent))
    return std::nullopt;
  out.name = stat.substr(open + 1, close - open - 1);
  return out;
}

std::optional<process_entry> find_process(pid_t pid, const std::filesystem::path& proc) {
  try {
    return parse_process(util::read_file(proc / std::to_string(pid) / "stat"));
  } catch (const util::input_error&) { // the process can also end after the file was opened
    return std::nullopt;
  }
}

std::vector<process_entry> family_of(pid_t head, const std::filesystem::path& proc) {
  std::vector<process_entry> all;
  std::vector<process_entry> out;
  for (const auto& entry : std::filesystem::directory_iterator(proc)) {
    const auto name = entry.path().filename().string();
    const bool is_process =
        std::all_of(name.begin(), name.end(), [](char c) { return c >= '0' && c <= '9'; });
    if (const auto one = is_process ? find_process(std::stoi(name), proc) : std::nullopt)
      (one->pid == head ? out : all).push_back(*one);
  }
  for (std::size_t i = 0; i < out.size(); ++i) {
    const auto parent = out[i].pid;
    std::copy_if(all.begin(), all.end(), std::back_inserter(out),
                 [parent](const auto& one) { return one.parent == parent; });
  }
  return out;
}

} // namespace holdfast::chaos
