// What tasks and actors wait for. The functions apply to the task whose step the calling thread is running, and do
// nothing outside of one. No text here may hold a secret or a stored value.
#pragma once

#include "actors/runtime/inspection/label.hpp"

#include <cstdint>
#include <memory>
#include <string>

namespace holdfast::runtime {

struct task_record;

struct wait_reason {
  label what = nullptr;      ///< continues "waits for"
  label actor = nullptr;     ///< that has to act; null: no actor
  std::string member{};      ///< on which it runs, by raft ID or ConsensusID; empty: this one
  std::string detail{};      ///< continues `what`
  label task = nullptr;      ///< the name of that actor's task, if one does the work
  std::uint64_t request = 0; ///< or the ID of the request that its task serves
};

/// Describes the task's next wait, unless a caller has already done so in this step. A wait that is not `blocking`
/// may last for ever in normal operation.
void note_wait(label what, bool blocking = false, label actor = nullptr, std::uint64_t request = 0);

/// Describes the task's waits during its lifetime, except those that note_wait() calls blocking.
class waiting_for {
public:
  explicit waiting_for(label what, label actor = nullptr, std::string member = {}, std::string detail = {},
                       label task_name = nullptr, std::uint64_t request = 0);
  ~waiting_for();
  waiting_for(const waiting_for&) = delete;
  waiting_for& operator=(const waiting_for&) = delete;

private:
  std::shared_ptr<task_record> task_;
  wait_reason outer_;
  std::int64_t outer_since_ns_ = 0;
};

/// For a request, whose name is known only after its task has started. `peer` is the client's address.
void name_task(label name, std::string_view peer = {});
/// Names the user that the task serves, and counts the request for that user.
void set_task_user(std::string_view user);
[[nodiscard]] label current_task_name();
/// The ID of the request from another actor that the task serves, or 0.
[[nodiscard]] std::uint64_t current_request();

} // namespace holdfast::runtime
