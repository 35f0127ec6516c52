#include "tools/backup/content_copy.hpp"

#include "tools/backup/backup_folder.hpp"
#include "util/http_status.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <sys/stat.h>

namespace holdfast::cli {

namespace {

constexpr std::chrono::seconds pause_after_trouble{2};
constexpr unsigned longest_pause = 150; ///< times as long

struct called_off {};

} // namespace

content_copy::content_copy(std::string folder, connector connect, bool patient)
    : folder_(std::move(folder)), connect_(std::move(connect)), patient_(patient),
      thread_([this] { work(); }) {}

content_copy::~content_copy() {
  {
    const std::lock_guard lock(mutex_);
    ends_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void content_copy::want(const msg::blob& what) {
  enqueue({what, 0, false});
}

void content_copy::want_if_held(const msg::blob& what) {
  enqueue({what, 0, true});
}

void content_copy::enqueue(const wish& one) {
  const std::lock_guard lock(mutex_);
  if (!disk_error_.empty() || (!one.if_held && !known_.insert(one.what.id).second))
    return;
  wanted_ += one.what.size;
  waiting_.emplace(clock::now(), one);
  changed_.notify_all();
}

void content_copy::store(const msg::blob& what, std::string_view bytes) {
  if (is_intact(what, {}))
    return;
  content_writer file(content_path(folder_, what.id), ".body");
  file.write(bytes);
  static_cast<void>(file.commit(what.id)); // otherwise it is fetched like any other content
}

std::map<msg::blob_id, content_copy::failed_fetch> content_copy::take_failures() {
  const std::lock_guard lock(mutex_);
  if (!disk_error_.empty())
    throw folder_failure{disk_error_};
  if (!missing_.empty())
    reconnect_ = true;
  return std::exchange(missing_, {});
}

bool content_copy::idle() {
  const std::lock_guard lock(mutex_);
  return waiting_.empty() && !busy_;
}

std::size_t content_copy::missing() {
  const std::lock_guard lock(mutex_);
  return missing_.size();
}

void content_copy::work() {
  std::unique_lock lock(mutex_);
  for (;;) {
    changed_.wait(lock, [this] { return ends_ || !waiting_.empty(); });
    if (ends_)
      return;
    const auto due = waiting_.begin()->first;
    if (due > clock::now()) {
      changed_.wait_until(lock, due);
      continue;
    }
    auto next = waiting_.begin()->second;
    waiting_.erase(waiting_.begin());
    busy_ = true;
    lock.unlock();
    const auto failed = fetch(next);
    lock.lock();
    busy_ = false;
    current_ = 0;
    if (failed && patient_ && !failed->gone && disk_error_.empty()) {
      waiting_.emplace(clock::now() + pause_after_trouble * std::min(++next.tries, longest_pause), next);
      reconnect_ = true;
      continue;
    }
    done_ += next.what.size;
    known_.erase(next.what.id); // retention may delete it before it is named again
    if (failed)
      missing_[next.what.id] = *failed;
    else
      missing_.erase(next.what.id);
  }
}

bool content_copy::is_intact(const msg::blob& what, const piece_handler& on_piece) const {
  const auto path = content_path(folder_, what.id);
  struct stat file {};
  return ::stat(path.c_str(), &file) == 0 && static_cast<std::uint64_t>(file.st_size) == what.size &&
         (file.st_ctim.tv_sec < changed_since_ || has_digest(path, what.id, on_piece));
}

void content_copy::count(std::size_t bytes) {
  current_ += bytes;
  const std::lock_guard lock(mutex_);
  if (ends_)
    throw called_off{};
}

void content_copy::download(const wish& one) {
  if (!server_)
    server_ = connect_();
  std::optional<content_writer> file;
  answer_sink sink;
  sink.begin = [&](const reply&) {
    file.emplace(content_path(folder_, one.what.id));
    current_ = 0;
  };
  sink.take = [&](std::string_view bytes) {
    file->write(bytes);
    count(bytes.size());
  };
  request ask;
  ask.path = "system/standby/content/" + msg::to_string(one.what.id);
  if (!one.if_held)
    ask.parameters = {{"size", std::to_string(one.what.size)}};
  server_->download(std::move(ask), sink);
  if (!file || !file->commit(one.what.id))
    throw broken_off{"the bytes from the server have the wrong digest"};
}

std::optional<content_copy::failed_fetch> content_copy::fetch(const wish& one) {
  if (reconnect_.exchange(false)) {
    server_.reset();
    unreachable_.clear();
  }
  try {
    if (is_intact(one.what, [this](std::string_view bytes) { count(bytes.size()); }))
      return std::nullopt;
    if (!unreachable_.empty())
      return failed_fetch{unreachable_};
    download(one);
    return std::nullopt;
  } catch (const called_off&) {
    return failed_fetch{"cancelled"};
  } catch (const folder_failure& error) {
    const std::lock_guard lock(mutex_);
    disk_error_ = error.what();
    waiting_.clear();
    return failed_fetch{disk_error_};
  } catch (const error_answer& refused) {
    return failed_fetch{refused.what(), one.if_held && refused.status == http_status::not_found};
  } catch (const broken_off& error) {
    server_.reset();
    return failed_fetch{error.what()};
  } catch (const std::exception& error) {
    unreachable_ = error.what();
    return failed_fetch{unreachable_};
  }
}

} // namespace holdfast::cli
