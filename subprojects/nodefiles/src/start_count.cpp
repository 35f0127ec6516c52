#include "nodefiles/start_count.hpp"

#include <charconv>

namespace holdfast::cluster {

namespace {

constexpr const char* count_name = "starts";

} // namespace

io_error save_start_count(wal::file_system& files, const std::string& root, std::uint64_t starts) {
  return write_atomically(files, root + "/raft", count_name, std::to_string(starts) + "\n");
}

std::uint64_t count_start(wal::file_system& files, const std::string& root, io_error& error) {
  io_error ignored;
  const auto text = read_state_file(files, root + "/raft/" + count_name, 32, ignored).value_or("");
  std::uint64_t before = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), before).ec != std::errc())
    before = 0;
  error = save_start_count(files, root, before + 1);
  return before + 1;
}

} // namespace holdfast::cluster
