// Content in memory, for tests of what works with it.
#pragma once

#include "actors/transfer/blobs/blob_store.hpp"
#include "crypto/digest.hpp"
#include "store/comparable_view.hpp"
#include "store/object_view.hpp"

#include <algorithm>
#include <atomic>
#include <map>
#include <mutex>
#include <set>

namespace holdfast::transfer {

inline msg::blob blob_of(std::string_view bytes) {
  return {{net::sha256(bytes)}, bytes.size()};
}

/// Nothing here touches it.
class no_disk : public file_disk {
public:
  wal::result<std::unique_ptr<wal::file>> open(const std::string&, wal::open_mode) override { return none(); }
  wal::status rename(const std::string&, const std::string&) override { return none(); }
  wal::status link(const std::string&, const std::string&) override { return none(); }
  wal::status unlink(const std::string&) override { return none(); }
  wal::status ensure_directory(const std::string&, unsigned) override { return none(); }
  wal::status remove_directory(const std::string&) override { return none(); }
  wal::status sync_directory(const std::string&) override { return none(); }
  wal::status sync_all() override { return none(); }
  wal::result<std::vector<disk_entry>> entries(const std::string&) override { return none(); }
  wal::result<disk_entry> look(const std::string&) override { return none(); }
  wal::status set_mode(const std::string&, unsigned) override { return none(); }
  wal::status set_time(const std::string&, std::int64_t) override { return none(); }
  wal::result<bool> cut_unused(const std::string&, std::uint64_t) override { return none(); }
  wal::result<disk_room> room() override { return none(); }

private:
  static wal::error none() { return wal::invalid("there is no disk"); }
};

class memory_blobs final : public blob_store {
public:
  struct part {
    part_facts facts;
    std::string bytes;
  };

  std::vector<msg::blob> all() override {
    const std::lock_guard lock(mutex_);
    std::vector<msg::blob> out;
    for (const auto& [id, bytes] : blobs_)
      out.push_back({id, bytes->size()});
    return out;
  }
  std::vector<msg::blob_id> hold(const std::vector<msg::blob_id>& ids) override {
    const std::lock_guard lock(mutex_);
    std::vector<msg::blob_id> out;
    std::ranges::copy_if(ids, std::back_inserter(out),
                         [this](const msg::blob_id& id) { return blobs_.contains(id); });
    return out;
  }
  wal::result<std::unique_ptr<blob_reader>> open(const msg::blob_id& id) override {
    const std::lock_guard lock(mutex_);
    const auto at = blobs_.find(id);
    if (at == blobs_.end())
      return wal::error{wal::error_kind::not_found, 0, "no such blob"};
    return std::unique_ptr<blob_reader>(std::make_unique<reader>(mutex_, at->second));
  }
  bool is_doubtful(const msg::blob_id& id) override {
    const std::lock_guard lock(mutex_);
    return doubtful.contains(id);
  }
  blob_health check(const msg::blob_id& id) override {
    const std::lock_guard lock(mutex_);
    const auto at = blobs_.find(id);
    if (at == blobs_.end())
      return blob_health::gone;
    return net::sha256(*at->second) == id.sha256 ? blob_health::good : blob_health::bad;
  }
  void set_aside(const msg::blob_id& id) override { sweep(id); }
  bool sweep(const msg::blob_id& id) override {
    const std::lock_guard lock(mutex_);
    return blobs_.erase(id) > 0;
  }
  wal::result<std::unique_ptr<part_writer>> receive(part_facts facts) override {
    const std::lock_guard lock(mutex_);
    auto& one = parts_[facts.id];
    if (!one)
      one = std::make_shared<std::string>();
    facts_[facts.id] = facts;
    return std::unique_ptr<part_writer>(std::make_unique<writer>(*this, std::move(facts), one));
  }
  wal::result<std::unique_ptr<blob_reader>> open_part(const std::string& id) override {
    const std::lock_guard lock(mutex_);
    const auto at = parts_.find(id);
    if (at == parts_.end())
      return wal::error{wal::error_kind::not_found, 0, "no such part"};
    return std::unique_ptr<blob_reader>(std::make_unique<reader>(mutex_, at->second));
  }
  std::vector<part_facts> parts() override {
    const std::lock_guard lock(mutex_);
    std::vector<part_facts> out;
    for (const auto& [id, facts] : facts_)
      out.push_back(facts);
    return out;
  }
  void drop_part(const std::string& id) override {
    const std::lock_guard lock(mutex_);
    parts_.erase(id);
    facts_.erase(id);
  }
  wal::status write_young(const msg::blob_id& id, std::string_view bytes) override {
    const std::lock_guard lock(mutex_);
    blobs_[id] = std::make_shared<std::string>(bytes);
    return {};
  }
  wal::status settle() override { return {}; }
  wal::result<msg::blob> adopt(const std::string&) override { return wal::invalid("there is no tree"); }
  std::string path_of(const msg::blob_id&) override { return {}; }
  bool owns_inode(std::uint64_t) override { return false; }
  disk_room room() override { return {free.load(), std::uint64_t{1} << 40}; }

  std::atomic<std::uint64_t> free = std::uint64_t{1} << 40;
  std::set<msg::blob_id> doubtful;

private:
  using text = std::shared_ptr<std::string>;

  class reader final : public blob_reader {
  public:
    reader(std::mutex& mutex, text bytes) : mutex_(mutex), bytes_(std::move(bytes)) {}
    [[nodiscard]] std::uint64_t size() const override {
      const std::lock_guard lock(mutex_);
      return bytes_->size();
    }
    wal::result<std::string> read(std::uint64_t at, std::size_t most) override {
      const std::lock_guard lock(mutex_);
      return at < bytes_->size() ? bytes_->substr(at, most) : std::string();
    }

  private:
    std::mutex& mutex_;
    text bytes_;
  };

  class writer final : public part_writer {
  public:
    writer(memory_blobs& into, part_facts facts, text bytes)
        : into_(into), facts_(std::move(facts)), bytes_(std::move(bytes)) {}
    [[nodiscard]] std::uint64_t size() const override { return bytes_->size(); }
    [[nodiscard]] std::uint64_t synced() const override { return bytes_->size(); }
    wal::status write(std::string_view bytes) override {
      const std::lock_guard lock(into_.mutex_);
      *bytes_ += bytes;
      return {};
    }
    wal::status sync() override { return {}; }
    wal::result<msg::blob> finish() override {
      const auto made = blob_of(*bytes_);
      into_.drop_part(facts_.id);
      if (facts_.wish.expected && *facts_.wish.expected != made.id)
        return wal::corrupt("another digest");
      const std::lock_guard lock(into_.mutex_);
      into_.blobs_[made.id] = bytes_;
      return made;
    }

  private:
    memory_blobs& into_;
    part_facts facts_;
    text bytes_;
  };

  std::mutex mutex_;
  std::map<msg::blob_id, text> blobs_;
  std::map<std::string, text> parts_;
  std::map<std::string, part_facts> facts_;
};

/// A view of the store that a test fills by hand.
class written_view final : public msg::object_view, public msg::comparable_view {
public:
  void put(std::string_view prefix, std::string_view key, std::string json, std::uint64_t index) {
    rows_[{std::string(prefix), std::string(key)}] = msg::object_ref(json, {index});
    changed_[std::string(prefix)] = {index};
    applied_ = std::max(applied_, index);
  }
  void remove(std::string_view prefix, std::string_view key, std::uint64_t index) {
    rows_.erase({std::string(prefix), std::string(key)});
    changed_[std::string(prefix)] = {index};
    applied_ = std::max(applied_, index);
  }

  [[nodiscard]] msg::object_ref get(std::string_view prefix, std::string_view key) const override {
    const auto at = rows_.find({std::string(prefix), std::string(key)});
    return at == rows_.end() ? nullptr : at->second;
  }
  void scan(std::string_view prefix, std::string_view from,
            const std::function<bool(std::string_view, const msg::object_ref&)>& visit) const override {
    for (auto at = rows_.lower_bound({std::string(prefix), std::string(from)});
         at != rows_.end() && at->first.first == prefix && visit(at->first.second, at->second);)
      ++at;
  }
  [[nodiscard]] std::size_t count(std::string_view prefix) const override {
    std::size_t out = 0;
    for (const auto& [key, object] : rows_)
      out += key.first == prefix ? 1 : 0;
    return out;
  }
  [[nodiscard]] msg::revision last_change(std::string_view prefix) const override {
    const auto at = changed_.find(std::string(prefix));
    return at == changed_.end() ? msg::revision{} : at->second;
  }
  [[nodiscard]] std::uint64_t applied_index() const override { return applied_; }
  void scan_changes(const msg::object_view* before, std::string_view prefix,
                    const change_visitor& visit) const override {
    std::map<std::string_view, std::pair<const msg::object_record*, const msg::object_record*>> both;
    if (before != nullptr) {
      before->scan(prefix, "", [&](std::string_view key, const msg::object_ref& object) {
        both[key].first = object.get();
        return true;
      });
    }
    scan(prefix, "", [&](std::string_view key, const msg::object_ref& object) {
      both[key].second = object.get();
      return true;
    });
    for (const auto& [key, objects] : both) {
      if (objects.first != objects.second)
        visit(key, objects.first, objects.second);
    }
  }

private:
  std::map<std::pair<std::string, std::string>, msg::object_ref> rows_;
  std::map<std::string, msg::revision> changed_;
  std::uint64_t applied_ = 0;
};

} // namespace holdfast::transfer
