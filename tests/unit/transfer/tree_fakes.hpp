// A file root on the real disk, and a store that the test writes, for tests of the tree.
#pragma once

#include "../runtime/loop_fixture.hpp"
#include "actors/runtime/spawn_function.hpp"
#include "actors/transfer/blobs/blob_area.hpp"
#include "actors/transfer/tree/tree_keeper.hpp"
#include "pull_fakes.hpp"
#include "util/wall_clock.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <mutex>
#include <string>

#include <sys/stat.h>
#include <unistd.h>

namespace holdfast::transfer {

/// Applies what is written, as far as names need it: preconditions of absence, and all puts.
struct tree_store {
  std::mutex mutex;
  std::shared_ptr<const written_view> view = std::make_shared<written_view>();
  bool refuses = false; ///< writes fail, surely not done

  std::shared_ptr<const written_view> now() {
    const std::lock_guard lock(mutex);
    return view;
  }
  template <class Change>
  void change(Change make) {
    const std::lock_guard lock(mutex);
    auto next = std::make_shared<written_view>(*view);
    make(*next, view->applied_index() + 1);
    view = next;
  }
  msg::write_result write(const msg::transaction& tx) {
    msg::write_result out;
    out.status = refuses ? msg::write_status::not_done : msg::write_status::applied;
    for (const auto& one : tx.preconditions) {
      if (one.expect == msg::expectation::absent && now()->get(one.prefix, one.key))
        out.status = msg::write_status::conflict;
    }
    if (out.status == msg::write_status::applied) {
      change([&](written_view& to, std::uint64_t index) {
        for (const auto& one : tx.mutations)
          to.put(one.prefix, one.key, std::string(one.json.value_or("")), index);
      });
    }
    return out;
  }
};

inline msg::replay_actor start_tree_store(caf::actor_system& system, std::shared_ptr<tree_store> store) {
  return runtime::spawn_function(
      system, [store](msg::replay_actor::pointer) -> msg::replay_actor::behavior_type {
        return {
            [store](msg::write_atom, const msg::transaction_ptr& tx) { return store->write(*tx); },
            [store](msg::read_atom, msg::consistency) {
              return msg::read_result{store->now(), {}};
            },
            [](msg::changes_atom, const caf::actor&) {},
            [](msg::status_atom) { return msg::consensus_status{}; },
        };
      });
}

class tree_world {
public:
  tree_world() {
    std::filesystem::create_directories(root / "plugins");
    config.executor = loop.io.get_executor();
    config.ask = &loop.host.ask();
    config.replay = replay;
    config.file_root = root;
    config.plugin_root = root / "plugins";
    auto setup = std::make_shared<msg::files_setup>();
    setup->self = "a";
    facts.setup = setup;
  }
  ~tree_world() {
    caf::anon_send_exit(replay, caf::exit_reason::user_shutdown);
    std::filesystem::remove_all(root);
  }

  /// Content that is here.
  void keep(std::string_view bytes) const { REQUIRE(blobs->write_young(blob_of(bytes).id, bytes)); }
  void name(const std::string& key, std::string_view bytes, std::string_view prefix = msg::files_prefix) {
    store->change([&](written_view& to, std::uint64_t index) {
      to.put(prefix, key, to_json(msg::file_record{blob_of(bytes), {}}), index);
    });
  }
  void forget(const std::string& key, std::string_view prefix = msg::files_prefix) {
    store->change([&](written_view& to, std::uint64_t index) { to.remove(prefix, key, index); });
  }
  void draw_all() {
    facts.view = store->now();
    loop.run(keeper.draw_all());
  }
  void draw(const std::string& key, std::string_view prefix = msg::files_prefix) {
    facts.view = store->now();
    loop.run(keeper.draw({{std::string(prefix), key, {}}}));
  }

  void put_by_hand(const std::string& path, std::string_view bytes, bool long_ago = true) const {
    std::filesystem::create_directories((root / path).parent_path());
    std::ofstream(root / path) << bytes;
    if (long_ago)
      std::filesystem::last_write_time(root / path, std::filesystem::file_time_type::clock::now() -
                                                        std::chrono::minutes(1));
  }
  /// What a program reads under that path; "-" when there is nothing.
  [[nodiscard]] std::string read(const std::string& path) const {
    std::ifstream from(root / path);
    return from ? std::string(std::istreambuf_iterator<char>(from), {}) : "-";
  }
  [[nodiscard]] struct stat look(const std::string& path) const {
    struct stat out {};
    REQUIRE(::lstat((root / path).c_str(), &out) == 0);
    return out;
  }
  [[nodiscard]] bool exists(const std::string& path) const {
    return std::filesystem::exists(std::filesystem::symlink_status(root / path));
  }
  /// Contents of all files that were set aside.
  [[nodiscard]] std::vector<std::string> aside() const {
    std::vector<std::string> out;
    for (const auto& one : std::filesystem::recursive_directory_iterator(root / ".holdfast/aside")) {
      if (one.is_regular_file())
        out.push_back(read(one.path().lexically_relative(root)));
    }
    return out;
  }

  runtime::loop_fixture loop;
  std::filesystem::path root = [] {
    static std::atomic<int> made{0};
    const auto out = std::filesystem::temp_directory_path() /
                     ("holdfast-tree-" + std::to_string(::getpid()) + "-" + std::to_string(++made));
    std::filesystem::create_directories(out);
    return out;
  }();
  std::unique_ptr<file_disk> disk = open_file_disk(root);
  std::unique_ptr<blob_store> blobs = open_blob_area(*disk, {0, msg::wall_ms});
  std::shared_ptr<tree_store> store = std::make_shared<tree_store>();
  msg::replay_actor replay = start_tree_store(loop.host.system(), store);
  transfer_config config;
  transfer_facts facts;
  file_table table;
  file_worker worker;
  transfer_tools tools{config, facts, table, worker, *blobs, *disk, [] {}, {}};
  tree_keeper keeper{tools};
};

} // namespace holdfast::transfer
