#include "tools/client/node_memory.hpp"

#include "net/http/http_target.hpp"
#include "util/text_input.hpp"

#include <cstdio>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace holdfast::cli {

namespace {

void make_folders(const std::string& path) {
  for (std::size_t at = 1; at != std::string::npos; at = path.find('/', at + 1))
    ::mkdir(path.substr(0, at).c_str(), 0700);
  ::mkdir(path.c_str(), 0700);
}

/// Tokens are secrets: the file is the owner's alone from its first byte. True when all of it was written.
bool write_private(const std::string& path, const std::string& text) {
  ::unlink(path.c_str());
  const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (fd < 0)
    return false;
  const bool whole = ::write(fd, text.data(), text.size()) == static_cast<ssize_t>(text.size());
  return ::close(fd) == 0 && whole;
}

} // namespace

std::string node_memory::path_of(const std::string& endpoint) const {
  return folder_ + "/" + net::encode_query(place_of(endpoint)) + ".json";
}

known_node node_memory::load(const std::string& endpoint) const {
  if (folder_.empty())
    return {};
  try {
    return parse_known_node(util::read_file(path_of(endpoint)));
  } catch (const util::input_error&) {
    return {};
  }
}

void node_memory::save(const std::string& endpoint, const known_node& node) const {
  if (folder_.empty())
    return;
  make_folders(folder_);
  const std::string path = path_of(endpoint);
  const std::string temporary = path + "." + std::to_string(::getpid());
  if (!write_private(temporary, to_text(node)) || std::rename(temporary.c_str(), path.c_str()) != 0)
    ::unlink(temporary.c_str());
}

void node_memory::forget(const std::string& endpoint) const {
  if (!folder_.empty())
    ::unlink(path_of(endpoint).c_str());
}

void node_memory::introduce(const std::string& endpoint, const known_node& node) const {
  if (!folder_.empty() && ::access(path_of(endpoint).c_str(), F_OK) != 0)
    save(endpoint, node);
}

} // namespace holdfast::cli
