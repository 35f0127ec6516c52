#include "tools/runner/dhcp/dnsmasq_log.hpp"

#include "tools/runner/dhcp/addresses.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <iostream>

namespace holdfast::cli {

namespace {

constexpr std::size_t log_read_size = std::size_t{1} << 20;
constexpr std::size_t log_time_width = sizeof "Dec 30 21:00:00"; // with the space after it

} // namespace

dnsmasq_log::dnsmasq_log(const std::filesystem::path& path, uid_t owner) {
  // dnsmasq can write the directory. O_EXCL follows no link, and the path is never opened again.
  std::filesystem::remove(path);
  file_ = net::unique_fd(::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file_.valid() || ::fchown(file_.get(), owner, ::getegid()) != 0)
    throw std::system_error(errno, std::generic_category(), "cannot write " + path.string());
}

dnsmasq_log::~dnsmasq_log() {
  static_cast<void>(read_acknowledged());
}

std::map<std::uint32_t, std::string> dnsmasq_log::read_acknowledged() {
  const auto size = ::lseek(file_.get(), 0, SEEK_END);
  if (size <= offset_)
    return {};
  std::string content(std::min(static_cast<std::size_t>(size - offset_), log_read_size), '\0');
  content.resize(static_cast<std::size_t>(
      std::max<ssize_t>(::pread(file_.get(), content.data(), content.size(), offset_), 0)));
  content.resize(content.rfind('\n') + 1); // whole lines
  offset_ += static_cast<off_t>(content.size());
  // Frees what was read; truncating could lose a line. Where the file system cannot, the file grows until the next start.
  static_cast<void>(::fallocate(file_.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, offset_) == 0);

  std::map<std::uint32_t, std::string> out;
  std::string copy;
  for (auto& line : split_words(content, "\n")) {
    line.erase(0, log_time_width);
    copy.append(line).push_back('\n');
    // dnsmasq-dhcp[PID]: DHCPACK(INTERFACE) IP MAC, with a transaction number first under --log-dhcp
    const auto words = split_words(line, " ");
    const std::size_t at = words.size() > 1 && words[1].starts_with("DHCP") ? 1 : 2;
    if (words.size() < at + 3 || !words[0].starts_with("dnsmasq-dhcp["))
      continue;
    const auto address = parse_ipv4(words[at + 1]);
    const auto mac = canonical_mac(words[at + 2]);
    const auto subject = words[at + 1] + mac;
    if (words[at].starts_with("DHCPACK(") && address && !mac.empty() && subject == last_request_)
      out[*address] = mac;
    if (words[at].starts_with("DHCP"))
      last_request_ = words[at].starts_with("DHCPREQUEST(") ? subject : "";
  }
  std::cerr << copy;
  return out;
}

} // namespace holdfast::cli
