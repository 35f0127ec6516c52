// A keyspace in a real object store, driven as the sequencer drives it.
#pragma once

#include "etcd/execute.hpp"
#include "etcd/maintenance.hpp"
#include "etcd/status.hpp"
#include "etcd/timeline.hpp"
#include "etcd/validate.hpp"
#include "store/object_store.hpp"

#include <google/protobuf/text_format.h>

namespace holdfast::etcd::testing {

class everything final : public permissions {
public:
  [[nodiscard]] bool may(std::string_view, std::string_view) const override { return true; }
  [[nodiscard]] bool may_some(std::string_view) const override { return true; }
};

template <class Message>
Message from_text(const std::string& text) {
  Message out;
  if (!google::protobuf::TextFormat::ParseFromString(text, &out))
    throw std::invalid_argument(text);
  return out;
}

class test_keyspace {
public:
  explicit test_keyspace(std::uint64_t quota = 1U << 30U) : options_{quota, std::chrono::hours(1)} {
    take_over();
  }

  [[nodiscard]] keyspace keys() {
    keyspace out(store.view());
    out.allows_large = allows_large;
    return out;
  }
  [[nodiscard]] head_record head() { return keys().head; }

  void take_over(const store_marks& marks = {}, std::int64_t unix_us = 0) {
    auto next = keys();
    etcd::take_over(next.head, marks, ++random_, unix_us);
    next.head.quota = options_.quota;
    owner.emplace(options_);
    commit(next);
    owner->timers.start_all(next, now);
  }

  /// Adds a request to a batch. Returns its response, or throws its error.
  message_ptr add(keyspace& batch, const pb::Request& request) {
    const auto before = batch.save();
    const lease_clock clock{owner->timers, now, [this] { return random_ += 2; }};
    try {
      return execute(batch, request, {who, 0, &clock});
    } catch (const status&) {
      batch.roll_back(before);
      throw;
    }
  }
  void commit(const keyspace& batch) {
    if (store.apply(store.applied_index() + 1, batch.to_transaction()).status !=
        replay::apply_status::applied)
      throw std::logic_error("conflict");
    owner->timers.follow(batch, now);
  }

  /// `text` is a pb::Request in protobuf's text format.
  template <class Response = pb::EmptyResponse>
  Response run(const std::string& text) {
    auto batch = keys();
    const auto response = add(batch, from_text<pb::Request>(text));
    commit(batch);
    Response out;
    out.ParsePartialFromString(response->SerializeAsString());
    return out;
  }
  [[nodiscard]] std::string error_of(const std::string& text) {
    try {
      run(text);
    } catch (const status& error) {
      return error.message;
    }
    return {};
  }

  /// Lets time pass, and runs the maintenance until it has nothing to do.
  void pass(std::chrono::milliseconds span) {
    now += span;
    for (;;) {
      auto batch = keys();
      owner->run(batch, now);
      if (!batch.has_changes())
        return;
      commit(batch);
    }
  }

  [[nodiscard]] std::size_t count(table which) {
    return store.view()->count(table_prefixes.at(static_cast<std::size_t>(which)));
  }

  replay::object_store store;
  std::optional<maintenance> owner;
  time_point now = time_point() + std::chrono::hours(1);
  everything who;
  bool allows_large = false;

private:
  keyspace_options options_;
  std::uint64_t random_ = 0;
};

} // namespace holdfast::etcd::testing
