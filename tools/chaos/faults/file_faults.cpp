#include "tools/chaos/faults/file_faults.hpp"

#include "crypto/digest.hpp"
#include "util/unique_fd.hpp"

#include <fcntl.h>

#include <fstream>
#include <iterator>

namespace holdfast::chaos {

namespace {

namespace fs = std::filesystem;

/// Less than files leave free, which is 64 MiB at least, and more than the log needs.
constexpr std::uintmax_t room_left = std::uintmax_t{40} << 20;

/// Flips one bit in the middle of the largest content. Its time stays as it was, as when a disk rots.
std::string rot_file(const fs::path& blobs) {
  fs::path largest;
  std::uintmax_t size = 0;
  std::error_code none;
  for (const auto& entry : fs::recursive_directory_iterator(blobs, none)) {
    if (entry.is_regular_file() && entry.file_size() > size) {
      largest = entry.path();
      size = entry.file_size();
    }
  }
  if (largest.empty())
    return "it has no file to corrupt";
  const auto written = fs::last_write_time(largest);
  const auto rights = fs::status(largest).permissions();
  fs::permissions(largest, fs::perms::owner_write, fs::perm_options::add);
  std::fstream file(largest, std::ios::in | std::ios::out | std::ios::binary);
  const auto middle = static_cast<std::streamoff>(size / 2);
  file.seekg(middle);
  const auto byte = static_cast<char>(file.get() ^ 0x10);
  file.seekp(middle);
  file.put(byte);
  file.close();
  fs::permissions(largest, rights);
  fs::last_write_time(largest, written);
  return file ? "" : "cannot write " + largest.string();
}

std::string fill_for_files(const fs::path& root) {
  const auto free = fs::space(root).available;
  if (free <= room_left)
    return "";
  const net::unique_fd ballast{
      ::open((root / "ballast").c_str(), O_CREAT | O_WRONLY | O_CLOEXEC, S_IRUSR | S_IWUSR)};
  const int failed = ::posix_fallocate(ballast.get(), 0, static_cast<off_t>(free - room_left));
  return failed == 0 ? "" : "its disk cannot be filled: error " + std::to_string(failed);
}

} // namespace

void note_torn_files(member& one) {
  if (one.file_rotted)
    return;
  std::error_code none;
  for (const auto& entry :
       fs::recursive_directory_iterator(one.root / "tftpboot" / ".holdfast" / "blobs", none)) {
    if (!entry.is_regular_file())
      continue;
    std::ifstream in(entry.path(), std::ios::binary);
    const std::string bytes{std::istreambuf_iterator<char>(in), {}};
    if (net::sha256_hex(bytes) != entry.path().filename())
      one.torn_files.push_back(entry.path().filename().string() + " with " + std::to_string(bytes.size()) +
                               " bytes");
  }
}

bool concerns_files(const action& what) {
  return what.what == action_kind::fill_files || what.what == action_kind::lose_files ||
         (what.what == action_kind::rot && what.word == "file");
}

std::string act_on_files(const action& what, member& one) {
  if (what.what == action_kind::fill_files)
    return fill_for_files(one.root);
  if (one.process.running())
    return "it is running; file faults need a stopped member";
  const auto root = one.root / "tftpboot";
  if (what.what == action_kind::rot) {
    one.file_rotted = true;
    return rot_file(root / ".holdfast" / "blobs");
  }
  for (const char* folder : {".holdfast", "files", "isos"})
    fs::remove_all(root / folder);
  return "";
}

} // namespace holdfast::chaos
