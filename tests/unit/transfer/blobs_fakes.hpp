// A disk in memory that knows what is durable, and can lose power. Content that was not synced is afterwards what it was
// at the last sync, or new, or zeros. Names that were made, changed or removed since their directory was synced may have
// been or not, each by itself: harsher than a journal. Directories themselves are always durable. Thread-safe.
#pragma once

#include "actors/transfer/blobs/file_disk.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <mutex>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace holdfast::transfer {

class crash_disk final : public file_disk {
public:
  std::uint64_t total = std::uint64_t{1} << 40;
  std::uint64_t free = std::uint64_t{1} << 40;
  /// By path: where the range ends that drop_cached() was told last.
  std::map<std::string, std::uint64_t> dropped;

  /// The power goes at this call: it and every later one that would change something fail.
  void cut_power_at(std::uint64_t call) { power_cut_at_ = call; }
  [[nodiscard]] std::uint64_t calls() const { return calls_; }
  /// The next sync of everything fails. As with Linux, what it did not write counts as written.
  void fail_next_sync() { fails_sync_ = true; }

  [[nodiscard]] std::unique_ptr<crash_disk> after_power_cut(std::uint64_t seed) const {
    std::mt19937_64 random(seed);
    auto names = durable_;
    for (const auto& [removed, added, target] : pending_) {
      if (random() % 2 == 0)
        continue;
      names.erase(removed);
      if (!added.empty())
        names[added] = target;
    }
    auto out = std::make_unique<crash_disk>();
    std::map<const node*, node_ptr> copies;
    for (const auto& [path, target] : names) {
      auto& copy = copies[target.get()];
      if (!copy) {
        copy = std::make_shared<node>(*target);
        const auto kept = random() % 3;
        if (target->live != target->durable)
          copy->live = kept == 0   ? target->durable
                       : kept == 1 ? target->live
                                   : std::string(target->live.size(), '\0');
        copy->durable = copy->live;
      }
      out->live_[path] = copy;
    }
    out->durable_ = out->live_;
    out->folders_ = folders_;
    out->next_inode_ = next_inode_;
    return out;
  }

  /// Content as a process sees it; empty when there is none.
  [[nodiscard]] std::string content(const std::string& path) const {
    const auto found = live_.find(path);
    return found == live_.end() ? std::string() : found->second->live;
  }
  [[nodiscard]] bool exists(const std::string& path) const { return live_.contains(path); }
  [[nodiscard]] std::vector<std::string> names_below(const std::string& folder) const {
    std::vector<std::string> out;
    for (const auto& [path, target] : live_) {
      if (path.starts_with(folder))
        out.push_back(path);
    }
    return out;
  }
  /// What another program writes. With `silently` its mtime stays, as that of rotten content does.
  void write(const std::string& path, std::string bytes, bool silently = false) {
    const std::lock_guard lock(mutex_);
    auto& target = live_[path];
    if (!target)
      target = std::make_shared<node>(node{{}, {}, ++next_inode_, 0});
    target->live = target->durable = std::move(bytes);
    if (!silently)
      target->mtime_ns = now();
    durable_[path] = target;
  }

  wal::result<std::unique_ptr<wal::file>> open(const std::string& path, wal::open_mode mode) override {
    const std::lock_guard lock(mutex_);
    const auto found = live_.find(path);
    if (mode != wal::open_mode::create) {
      if (found == live_.end())
        return missing(path);
      return std::unique_ptr<wal::file>(std::make_unique<open_file>(*this, found->second));
    }
    if (is_cut())
      return cut();
    auto target =
        found == live_.end() ? std::make_shared<node>(node{{}, {}, ++next_inode_, 0}) : found->second;
    target->live.clear();
    target->mtime_ns = now();
    if (found == live_.end()) {
      live_[path] = target;
      pending_.push_back({"", path, target});
    }
    return std::unique_ptr<wal::file>(std::make_unique<open_file>(*this, target));
  }
  void drop_cached(const std::string& path, std::uint64_t offset, std::uint64_t length) override {
    const std::lock_guard lock(mutex_);
    dropped[path] = offset + length;
  }
  wal::status rename(const std::string& from, const std::string& to) override {
    const std::lock_guard lock(mutex_);
    if (is_cut())
      return cut();
    const auto found = live_.find(from);
    if (found == live_.end())
      return missing(from);
    const auto target = found->second;
    const auto there = live_.find(to);
    if (there != live_.end() && there->second == target)
      return {}; // two links to one inode
    live_.erase(from);
    live_[to] = target;
    pending_.push_back({from, to, target});
    return {};
  }
  wal::status link(const std::string& from, const std::string& to) override {
    const std::lock_guard lock(mutex_);
    if (is_cut())
      return cut();
    const auto found = live_.find(from);
    if (found == live_.end())
      return missing(from);
    const auto target = found->second;
    live_[to] = target;
    pending_.push_back({"", to, target});
    return {};
  }
  wal::status unlink(const std::string& path) override {
    const std::lock_guard lock(mutex_);
    if (is_cut())
      return cut();
    if (live_.erase(path) == 0)
      return missing(path);
    pending_.push_back({path, "", nullptr});
    return {};
  }
  wal::status ensure_directory(const std::string& path, unsigned) override {
    const std::lock_guard lock(mutex_);
    folders_.insert(path);
    return {};
  }
  wal::status remove_directory(const std::string& path) override {
    const std::lock_guard lock(mutex_);
    folders_.erase(path);
    return {};
  }
  wal::status sync_directory(const std::string& path) override {
    const std::lock_guard lock(mutex_);
    if (is_cut())
      return cut();
    std::erase_if(pending_, [&](const name_change& one) {
      if (folder_of(one.removed) != path && folder_of(one.added) != path)
        return false;
      apply(one);
      return true;
    });
    return {};
  }
  wal::status sync_all() override {
    const std::lock_guard lock(mutex_);
    if (is_cut())
      return cut();
    const bool fails = std::exchange(fails_sync_, false);
    for (const auto& [path, target] : live_) {
      target->lost = target->lost || (fails && target->durable != target->live);
      if (!target->lost)
        target->durable = target->live;
    }
    if (fails)
      return wal::error{wal::error_kind::io, 5, "the disk failed"};
    durable_ = live_;
    pending_.clear();
    return {};
  }
  wal::result<std::vector<disk_entry>> entries(const std::string& path) override {
    const std::lock_guard lock(mutex_);
    std::vector<disk_entry> out;
    const auto prefix = path.empty() ? path : path + "/";
    const auto direct = [&](const std::string& one) {
      return one.starts_with(prefix) && one.size() > prefix.size() &&
             one.find('/', prefix.size()) == std::string::npos;
    };
    for (auto at = live_.lower_bound(prefix); at != live_.end() && at->first.starts_with(prefix); ++at) {
      if (direct(at->first))
        out.push_back(entry_of(at->first.substr(prefix.size()), *at->second));
    }
    for (auto at = folders_.lower_bound(prefix); at != folders_.end() && at->starts_with(prefix); ++at) {
      if (direct(*at))
        out.push_back({.name = at->substr(prefix.size()), .what = disk_entry::kind::directory});
    }
    std::ranges::sort(out, {}, &disk_entry::name);
    return out;
  }
  wal::result<disk_entry> look(const std::string& path) override {
    const std::lock_guard lock(mutex_);
    const auto found = live_.find(path);
    if (found == live_.end())
      return missing(path);
    return entry_of(path.substr(path.rfind('/') + 1), *found->second);
  }
  wal::status set_mode(const std::string&, unsigned) override { return {}; }
  wal::status set_time(const std::string& path, std::int64_t mtime_ns) override {
    const std::lock_guard lock(mutex_);
    const auto found = live_.find(path);
    if (found == live_.end())
      return missing(path);
    found->second->mtime_ns = mtime_ns;
    return {};
  }
  wal::result<bool> cut_unused(const std::string&, std::uint64_t) override { return false; }
  wal::result<disk_room> room() override { return disk_room{free, total}; }

private:
  struct node {
    std::string live;
    std::string durable;
    std::uint64_t inode = 0;
    std::int64_t mtime_ns = 0;
    bool lost = false; ///< a sync failed to write it, and later ones do not try
  };
  using node_ptr = std::shared_ptr<node>;
  struct name_change {
    std::string removed; ///< empty: none
    std::string added;
    node_ptr target;
  };

  class open_file final : public wal::file {
  public:
    open_file(crash_disk& disk, node_ptr target) : disk_(disk), target_(std::move(target)) {}
    wal::result<std::size_t> read_at(std::uint64_t offset, std::span<std::byte> out) override {
      const std::lock_guard lock(disk_.mutex_);
      const auto& data = target_->live;
      const auto n = offset < data.size() ? std::min<std::size_t>(out.size(), data.size() - offset) : 0;
      std::copy_n(reinterpret_cast<const std::byte*>(data.data()) + (n == 0 ? 0 : offset), n, out.begin());
      return n;
    }
    wal::status write_at(std::uint64_t offset, wal::byte_view data) override {
      const std::lock_guard lock(disk_.mutex_);
      if (disk_.is_cut())
        return cut();
      if (target_->live.size() < offset + data.size())
        target_->live.resize(offset + data.size());
      std::copy(data.begin(), data.end(), reinterpret_cast<std::byte*>(target_->live.data()) + offset);
      target_->mtime_ns = disk_.now();
      target_->lost = false;
      return {};
    }
    wal::status truncate(std::uint64_t size) override {
      const std::lock_guard lock(disk_.mutex_);
      if (disk_.is_cut())
        return cut();
      target_->live.resize(size);
      return {};
    }
    wal::status write_out(std::uint64_t, std::uint64_t) override { return {}; }
    wal::status sync() override {
      const std::lock_guard lock(disk_.mutex_);
      if (disk_.is_cut())
        return cut();
      target_->durable = target_->live;
      return {};
    }
    wal::result<std::uint64_t> size() override { return std::uint64_t{target_->live.size()}; }

  private:
    crash_disk& disk_;
    node_ptr target_;
  };

  [[nodiscard]] bool is_cut() { return ++calls_ >= power_cut_at_; }
  static wal::error cut() { return {wal::error_kind::io, 5, "the power is gone"}; }
  static wal::error missing(const std::string& path) { return {wal::error_kind::not_found, 2, path}; }
  static std::string folder_of(const std::string& path) {
    const auto slash = path.rfind('/');
    return slash == std::string::npos ? std::string() : path.substr(0, slash);
  }
  void apply(const name_change& one) {
    durable_.erase(one.removed);
    if (!one.added.empty())
      durable_[one.added] = one.target;
  }
  [[nodiscard]] disk_entry entry_of(std::string name, const node& from) const {
    disk_entry out;
    out.name = std::move(name);
    out.inode = from.inode;
    out.size = from.live.size();
    out.links = static_cast<std::uint64_t>(
        std::ranges::count_if(live_, [&](const auto& one) { return one.second.get() == &from; }));
    out.mtime_ns = from.mtime_ns;
    return out;
  }
  /// Nanoseconds that no mark of a blob has.
  std::int64_t now() { return ++clock_ * 1'000'000'000 + 1; }

  std::mutex mutex_;
  std::map<std::string, node_ptr> live_;
  std::map<std::string, node_ptr> durable_;
  std::vector<name_change> pending_;
  std::set<std::string> folders_;
  std::uint64_t next_inode_ = 0;
  std::uint64_t calls_ = 0;
  std::uint64_t power_cut_at_ = UINT64_MAX;
  bool fails_sync_ = false;
  std::int64_t clock_ = 0;
};

} // namespace holdfast::transfer
