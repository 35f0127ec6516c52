#include "tools/client/file_download.hpp"

#include "tools/client/progress_bar.hpp"
#include "tools/client/documents/running_digest.hpp"
#include "util/http_status.hpp"

#include <charconv>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <unistd.h>

namespace holdfast::cli {

using namespace std::chrono_literals;

namespace {

constexpr int tries_without_a_byte = 30;
constexpr auto between_download_tries = 1s;

/// Where the bytes go.
class receiver {
public:
  virtual ~receiver() = default;
  virtual void take(std::string_view bytes) = 0;
  /// Forgets what was taken. Throws failure when that cannot be.
  virtual void begin_anew() = 0;
};

class downloader {
public:
  downloader(session& from, std::string path, receiver& to)
      : from_{from}, path_{std::move(path)}, to_{to}, bar_{from.config().person.show,
                                                           std::filesystem::path{path_}.filename().string(),
                                                           std::nullopt} {}

  void run() {
    for (int tries = 0;;) {
      const auto before = done_;
      try {
        from_.download(next_request(), {[this](const reply& head) { look_at(head); },
                                        [this](std::string_view bytes) { take(bytes); }});
        break;
      } catch (const broken_off& why) {
        if (total_ && done_ == *total_)
          break;
        tries = done_ > before ? 0 : tries + 1;
        if (tag_.empty() || tries == tries_without_a_byte)
          throw failure{why.what()};
        if (tries > 0)
          from_.pause(between_download_tries);
      }
    }
    if (!expected_.empty() && digest_.hex() != expected_)
      throw failure{"the download of " + path_ + " has the SHA-256 " + digest_.hex() + " and not " +
                    expected_ + " as the server says; download it again"};
  }

private:
  /// The rest, if the file still is the same (RFC 9110 §13.1.5).
  [[nodiscard]] request next_request() const {
    request out;
    out.path = path_;
    out.headers.emplace_back("Accept", "application/octet-stream");
    if (done_ > 0) {
      out.headers.emplace_back("Range", "bytes=" + std::to_string(done_) + "-");
      out.headers.emplace_back("If-Range", tag_);
    }
    return out;
  }

  void look_at(const reply& head) {
    const bool goes_on = head.status == http_status::partial_content &&
                         head.header("content-range").rfind("bytes " + std::to_string(done_) + "-", 0) == 0;
    if (done_ > 0 && !goes_on) {
      to_.begin_anew();
      digest_ = running_digest{};
      done_ = 0;
    }
    tag_ = head.header("etag");
    expected_ = digest_in(head);
    std::uint64_t length = 0;
    const auto told = head.header("content-length");
    std::from_chars(told.data(), told.data() + told.size(), length);
    total_ = told.empty() ? std::nullopt : std::optional{done_ + length};
    bar_.expect(total_);
  }

  void take(std::string_view bytes) {
    to_.take(bytes);
    digest_.add(bytes);
    done_ += bytes.size();
    bar_.at(done_);
  }

  session& from_;
  std::string path_;
  receiver& to_;
  progress_bar bar_;
  running_digest digest_;
  std::uint64_t done_ = 0;
  std::optional<std::uint64_t> total_;
  std::string tag_;      ///< of what came so far; empty: it cannot be gone on with
  std::string expected_; ///< digest; empty: the server tells none
};

class to_stream final : public receiver {
public:
  explicit to_stream(std::ostream& out) : out_{out} {}
  void take(std::string_view bytes) override { out_ << bytes; }
  void begin_anew() override { throw failure{"the file changed while it was read; download it again"}; }

private:
  std::ostream& out_;
};

/// A file that is deleted again unless keep_as() gives it its name.
class to_temporary final : public receiver {
public:
  explicit to_temporary(std::string name) : name_{std::move(name)} { open(); }
  ~to_temporary() override {
    if (!kept_)
      ::unlink(name_.c_str());
  }
  to_temporary(const to_temporary&) = delete;
  to_temporary& operator=(const to_temporary&) = delete;

  void take(std::string_view bytes) override {
    if (!file_.write(bytes.data(), static_cast<std::streamsize>(bytes.size())))
      throw failure{"cannot write " + name_};
  }
  void begin_anew() override {
    file_.close();
    open();
  }
  void keep_as(const std::string& final_name) {
    file_.close();
    kept_ = file_ && std::rename(name_.c_str(), final_name.c_str()) == 0;
    if (!kept_)
      throw failure{"cannot write " + final_name};
  }

private:
  void open() {
    file_.open(name_, std::ios::binary | std::ios::trunc);
    if (!file_)
      throw failure{"cannot write " + name_};
  }

  std::string name_;
  std::ofstream file_;
  bool kept_ = false;
};

} // namespace

bool is_special_file(const std::string& path) {
  std::error_code absent;
  // /dev/stdout is a link, which leads to a regular file if the output is redirected.
  return std::filesystem::is_other(path, absent) || (path.starts_with("/dev/") && std::filesystem::is_symlink(path, absent));
}

void download_file(session& from, const std::string& path, const std::string& to) {
  if (is_special_file(to)) {
    std::ofstream out{to, std::ios::binary | std::ios::app};
    if (out)
      download_file(from, path, out);
    if (!out.flush())
      throw failure{"cannot write " + to};
    return;
  }
  to_temporary file{to + ".part"};
  downloader{from, path, file}.run();
  file.keep_as(to);
}

void download_file(session& from, const std::string& path, std::ostream& to) {
  to_stream out{to};
  downloader{from, path, out}.run();
}

} // namespace holdfast::cli
