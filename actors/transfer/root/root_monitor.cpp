#include "actors/transfer/root/root_monitor.hpp"

#include "actors/transfer/blobs/blob_files.hpp"

#include <cerrno>
#include <utility>

namespace holdfast::transfer {

namespace {

/// One unreadable file is a bad sector, and is replaced. So many in a row are a failed disk.
constexpr std::size_t most_unreadable = 3;

} // namespace

void root_monitor::detach() {
  const std::lock_guard lock(mutex_);
  on_failure_ = nullptr;
}

void root_monitor::fail(root_failure what) {
  const std::lock_guard lock(mutex_);
  if (failure_)
    return;
  failure_ = std::move(what);
  if (on_failure_)
    on_failure_();
}

std::optional<root_failure> root_monitor::failure() const {
  const std::lock_guard lock(mutex_);
  return failure_;
}

bool root_monitor::is_released() const {
  const std::lock_guard lock(mutex_);
  return closed_ && running_ == 0;
}

disk_activity root_monitor::activity() const {
  std::unique_lock lock(mutex_);
  if (bounded_calls_.empty())
    return {};
  disk_activity out{*bounded_calls_.begin(), syncs_, syncs_};
  const auto device = device_;
  lock.unlock();
  out.progress += completed_requests(device);
  return out;
}

root_monitor::handle root_monitor::keep(std::shared_ptr<void> resource) {
  const std::lock_guard lock(mutex_);
  if (!failure_)
    resources_.emplace(last_number_ + 1, std::move(resource));
  return ++last_number_;
}

void root_monitor::release(handle kept) {
  decltype(resources_)::node_type closed; // outside the lock
  const std::lock_guard lock(mutex_);
  if (!failure_) // otherwise close_all() does it, because the caller may be the event loop
    closed = resources_.extract(kept);
}

void root_monitor::close_all() {
  std::unique_lock lock(mutex_);
  auto open = std::exchange(resources_, {});
  lock.unlock();
  open.clear();
  lock.lock();
  closed_ = true;
}

std::shared_ptr<void> root_monitor::begin_call() {
  return begin(0, call_kind::plain);
}

std::shared_ptr<void> root_monitor::begin(handle kept, call_kind kind) {
  std::unique_lock lock(mutex_);
  if (failure_)
    return nullptr;
  auto resource = kept == 0 ? nullptr : resources_.at(kept);
  const auto call = ++last_number_;
  ++running_;
  if (kind != call_kind::unbounded)
    bounded_calls_.insert(call);
  lock.unlock();
  void* const object = resource ? resource.get() : this;
  return {object, [this, call, kind, resource = std::move(resource)](void*) mutable {
            resource.reset();
            const std::lock_guard ended(mutex_);
            --running_;
            bounded_calls_.erase(call);
            syncs_ += kind == call_kind::sync ? 1 : 0;
          }};
}

wal::error root_monitor::refusal() const {
  return {wal::error_kind::io, EIO, "the file root has failed: " + failure().value_or(root_failure{}).reason};
}

void root_monitor::set_device(std::uint64_t device) {
  const std::lock_guard lock(mutex_);
  device_ = device;
}

void root_monitor::set_file_system(std::string name) {
  const std::lock_guard lock(mutex_);
  file_system_ = std::move(name);
}

std::string root_monitor::file_system() const {
  const std::lock_guard lock(mutex_);
  return file_system_;
}

void root_monitor::set_probe(std::shared_ptr<root_probe> probe) {
  const auto kept = keep(std::move(probe));
  const std::lock_guard lock(mutex_);
  probe_ = kept;
}

void root_monitor::probe(probe_depth depth) {
  std::unique_lock lock(mutex_);
  const auto kept = probe_;
  lock.unlock();
  const auto running = kept == 0 ? nullptr : begin(kept, call_kind::plain);
  if (!running)
    return;
  if (auto trouble = static_cast<const root_probe*>(running.get())->run(depth); !trouble.empty())
    fail({root_failure::cause::probe, std::move(trouble)});
}

void root_monitor::note_error(const wal::error& error, const std::string& path, access how) {
  const int code = error.system_error;
  if (!is_device_error(code)) {
    // Content that is missing because the whole root was deleted or locked must not be reported as damaged.
    if (code == EACCES || (code == ENOENT && how == access::read && path.starts_with(area_path("blobs/"))))
      probe(probe_depth::cached);
    return;
  }
  probe(probe_depth::device);
  if (!path.starts_with(area_folder)) // a folder of the tree may be on another disk
    return;
  if (how != access::write) {
    const std::lock_guard lock(mutex_);
    unreadable_.insert(path);
    if (unreadable_.size() < most_unreadable)
      return;
  }
  fail({root_failure::cause::request, path_ + ": " + error.what});
}

void root_monitor::note_good_read() {
  const std::lock_guard lock(mutex_);
  unreadable_.clear();
}

} // namespace holdfast::transfer
