// A file system in memory that can lose power at any operation. What was not synced is then torn at a random
// length; name changes that no directory sync covered may or may not have reached the disk, in order.
#pragma once

#include "nodefiles/state_file.hpp"
#include "wal/posix_files.hpp"

#include <cstdint>
#include <map>
#include <random>
#include <string>
#include <vector>

namespace holdfast::cluster::test {

struct power_lost {};

class fake_files final : public wal::file_system {
public:
  explicit fake_files(std::uint32_t seed = 1) : random_(seed) {}

  /// Throws power_lost out of the n-th operation from now (0: the next).
  void lose_power_after(int operations) { left_ = operations; }

  /// The machine comes back.
  void restart() {
    left_ = -1;
    const auto kept = random_() % (pending_.size() + 1);
    for (std::size_t i = 0; i < kept; ++i)
      apply(pending_[i], durable_);
    pending_.clear();
    for (auto& [id, one] : inodes_) {
      if (!one.synced)
        one.bytes.resize(random_() % (one.bytes.size() + 1));
      one.synced = true;
    }
    current_ = durable_;
  }

  wal::result<std::unique_ptr<wal::file>> open(const std::string& path, wal::open_mode mode) override {
    if (mode == wal::open_mode::create) {
      step();
      change({path, ++next_, {}});
    } else if (unreadable == path || !has(path)) {
      return wal::system_failure("read", path, unreadable == path ? EIO : ENOENT);
    }
    return std::unique_ptr<wal::file>(std::make_unique<open_file>(*this, inodes_[current_.at(path)]));
  }
  wal::status rename(const std::string& from, const std::string& to) override {
    step();
    if (!current_.contains(from))
      return wal::system_failure("rename", from, ENOENT);
    const auto id = current_.at(from);
    change({to, id, from});
    return {};
  }
  wal::status sync_directory(const std::string&) override {
    step();
    for (const auto& one : pending_)
      apply(one, durable_);
    pending_.clear();
    return {};
  }
  wal::status unlink(const std::string& path) override {
    step();
    change({path, 0, {}});
    return {};
  }
  wal::result<std::vector<std::string>> list(const std::string&) override { return wal::invalid("unused"); }
  wal::status make_directory(const std::string&) override { return wal::invalid("unused"); }

  /// Puts a file there as an operator would.
  void place(const std::string& path, std::string bytes) {
    const auto id = ++next_;
    inodes_[id] = {std::move(bytes), true};
    current_[path] = durable_[path] = id;
  }
  void erase(const std::string& path) {
    current_.erase(path);
    durable_.erase(path);
  }
  [[nodiscard]] bool has(const std::string& path) const { return current_.contains(path); }
  [[nodiscard]] std::string bytes(const std::string& path) const {
    return inodes_.at(current_.at(path)).bytes;
  }
  [[nodiscard]] int operations() const { return operations_; }

  std::string unreadable;

private:
  struct inode {
    std::string bytes;
    bool synced = false;
  };
  struct open_file final : wal::file {
    open_file(fake_files& owner, inode& opened) : files(owner), node(opened) {}
    wal::result<std::size_t> read_at(std::uint64_t offset, std::span<std::byte> out) override {
      return node.bytes.copy(reinterpret_cast<char*>(out.data()), out.size(), offset);
    }
    wal::status write_at(std::uint64_t offset, wal::byte_view data) override {
      node.bytes.replace(offset, data.size(), reinterpret_cast<const char*>(data.data()), data.size());
      return {};
    }
    wal::status sync() override {
      files.step();
      node.synced = true;
      return {};
    }
    wal::status truncate(std::uint64_t) override { return wal::invalid("unused"); }
    wal::status write_out(std::uint64_t, std::uint64_t) override { return {}; }
    wal::result<std::uint64_t> size() override { return node.bytes.size(); }

    fake_files& files;
    inode& node;
  };
  struct name_change {
    std::string path;
    std::uint64_t inode = 0; ///< 0: removed
    std::string from;        ///< for a rename
  };
  using names = std::map<std::string, std::uint64_t>;

  static void apply(const name_change& one, names& to) {
    if (!one.from.empty())
      to.erase(one.from);
    if (one.inode == 0)
      to.erase(one.path);
    else
      to[one.path] = one.inode;
  }
  void change(name_change one) {
    apply(one, current_);
    pending_.push_back(std::move(one));
  }
  void step() {
    ++operations_;
    if (left_ == 0)
      throw power_lost{};
    if (left_ > 0)
      --left_;
  }

  std::mt19937 random_;
  std::map<std::uint64_t, inode> inodes_;
  names current_;
  names durable_;
  std::vector<name_change> pending_;
  std::uint64_t next_ = 0;
  int left_ = -1;
  int operations_ = 0;
};

} // namespace holdfast::cluster::test
