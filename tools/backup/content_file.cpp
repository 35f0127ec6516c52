#include "tools/backup/content_file.hpp"

#include "nodefiles/state_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <vector>

namespace holdfast::cli {

namespace {

void sync_content_folder(const std::filesystem::path& folder) {
  if (const auto error = cluster::sync_state_directory(cluster::real_files(), folder.string());
      !error.empty())
    throw folder_failure{error};
}

void make_content_folder(const std::filesystem::path& folder) {
  std::error_code error;
  if (std::filesystem::create_directories(folder, error)) {
    sync_content_folder(folder / "..");
    sync_content_folder(folder / "../..");
  }
  if (error)
    throw folder_failure{"cannot create " + folder.string() + ": " + error.message()};
}

} // namespace

content_writer::content_writer(std::string path, const char* suffix)
    : path_(std::move(path)), temporary_(path_ + suffix) {
  make_content_folder(std::filesystem::path(path_).parent_path());
  file_ = net::unique_fd(::open(temporary_.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644));
  check(file_.valid());
}

content_writer::~content_writer() {
  ::unlink(temporary_.c_str());
}

void content_writer::check(bool succeeded) const {
  if (const int code = errno; !succeeded)
    throw folder_failure{"cannot write " + path_ + ": " + std::generic_category().message(code) +
                         ". Check that disk and its free space, then repeat the command"};
}

void content_writer::write(std::string_view bytes) {
  digest_.add(bytes);
  while (!bytes.empty()) {
    const auto written = ::write(file_.get(), bytes.data(), bytes.size());
    check(written >= 0 || errno == EINTR);
    bytes.remove_prefix(written < 0 ? 0 : static_cast<std::size_t>(written));
  }
}

bool content_writer::commit(const msg::blob_id& id, bool sync) {
  if (digest_.hex() != to_string(id))
    return false;
  check(!sync || ::fsync(file_.get()) == 0);
  check(::rename(temporary_.c_str(), path_.c_str()) == 0);
  if (sync)
    sync_content_folder(std::filesystem::path(path_).parent_path());
  return true;
}

bool read_pieces(const std::string& path, const piece_handler& take) {
  std::ifstream file{path, std::ios::binary};
  std::vector<char> piece(std::size_t{256} << 10);
  while (file.read(piece.data(), static_cast<std::streamsize>(piece.size())) || file.gcount() > 0)
    take({piece.data(), static_cast<std::size_t>(file.gcount())});
  return file.eof() && !file.bad();
}

bool has_digest(const std::string& path, const msg::blob_id& id, const piece_handler& on_piece) {
  running_digest digest;
  const auto take = [&](std::string_view bytes) {
    digest.add(bytes);
    if (on_piece)
      on_piece(bytes);
  };
  return read_pieces(path, take) && digest.hex() == to_string(id);
}

bool is_gone(const std::string& folder, const msg::blob_id& id) {
  return std::filesystem::exists(content_path(folder, id) + ".gone");
}

void mark_gone(const std::string& folder, const msg::blob_id& id) {
  touch_marker(content_path(folder, id) + ".gone");
}

void touch_marker(const std::string& path) {
  make_content_folder(std::filesystem::path(path).parent_path());
  if (const auto made = cluster::real_files().open(path, wal::open_mode::create); !made)
    throw folder_failure{made.failure().what};
}

} // namespace holdfast::cli
