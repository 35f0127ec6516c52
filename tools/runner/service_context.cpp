#include "tools/runner/service_context.hpp"

#include "tools/client/documents/printable.hpp"
#include "tools/runner/trusted_path.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <iostream>
#include <span>

namespace holdfast::cli {

namespace {

void require_written(bool succeeded, const std::filesystem::path& path) {
  if (!succeeded)
    throw std::system_error(errno, std::generic_category(), "cannot write " + path.string());
}

} // namespace

fence_options service_context::command(std::vector<std::string> words, const std::string& config) const {
  require_trusted_program(words.at(0), account.uid);
  fence_options out;
  out.directory = work_directory();
  const auto expand = [&](std::string& word) {
    boost::replace_all(word, "{config}", config);
    boost::replace_all(word, "{runtime}", out.directory);
    boost::replace_all(word, "{files}", file_root);
    if (serves_loaders())
      boost::replace_all(word, "{tftp}", tftp_root().string());
  };
  std::ranges::for_each(std::span(words).subspan(1), expand);
  auto variables = definition.environment;
  for (auto& variable : variables)
    expand(variable.second);
  variables.insert({{"PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"},
                    {"LANG", "C.UTF-8"},
                    {"HOME", out.directory},
                    {"HOLDFAST_SERVICE", name}});
  for (const auto& [variable, content] : variables)
    out.environment.push_back(fmt::format("{}={}", variable, content));
  out.arguments = std::move(words);
  out.account = account;
  out.writable_paths = definition.writable_paths;
  out.stop_signal = definition.stop_signal;
  out.stopping = definition.stopping.value_or(stop_mode::staged);
  out.grace = out.stop_time = definition.stop_timeout;
  return out;
}

void service_context::log(const std::string& line) const {
  std::cerr << fmt::format("{}: {}\n", name, printable(line));
}

void service_context::report(std::string msg::service_status::*field, const std::string& message) {
  constexpr std::size_t longest = 2000;
  const auto shown = printable(message.substr(0, longest)) +
                     (message.size() > longest ? "... (the runner's log has more)" : "");
  bool changed = false;
  status.update([&](auto& current) { changed = std::exchange(current.*field, shown) != shown; });
  if (changed && !shown.empty())
    log(message.substr(0, 16 * longest));
}

void service_context::write_status() {
  const std::lock_guard lock(status_file_mutex);
  const auto current = status.get();
  const auto now = std::chrono::steady_clock::now();
  if (current == written_status && now < status_due)
    return;
  cluster::write_service_status(paths, current, now);
  written_status = current;
  status_due = now + std::chrono::milliseconds(500);
}

void make_directory(const std::filesystem::path& path, uid_t owner, gid_t group, mode_t mode) {
  std::filesystem::create_directories(path);
  require_written(::chown(path.c_str(), owner, group) == 0 && ::chmod(path.c_str(), mode) == 0, path);
}

void write_new_file(const std::filesystem::path& path, std::string_view content, uid_t owner, mode_t mode) {
  const net::unique_fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  require_written(file.valid(), path);
  while (!content.empty()) {
    const auto written = ::write(file.get(), content.data(), content.size());
    require_written(written > 0, path);
    content.remove_prefix(static_cast<std::size_t>(written));
  }
  require_written(::fchown(file.get(), owner, ::getegid()) == 0 && ::fchmod(file.get(), mode) == 0 &&
                      ::fsync(file.get()) == 0,
                  path);
}

} // namespace holdfast::cli
