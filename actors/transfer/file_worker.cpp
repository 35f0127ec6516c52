#include "actors/transfer/file_worker.hpp"

namespace holdfast::transfer {

file_worker::~file_worker() {
  for (auto& one : lanes_) {
    for (auto* threads : {&one.urgent, &one.bulk, &one.syncing, &one.probe})
      threads->stop();
  }
  for (auto& one : lanes_) {
    for (auto* threads : {&one.urgent, &one.bulk, &one.syncing, &one.probe})
      threads->join();
  }
}

void file_worker::replace_threads() {
  const std::lock_guard lock(mutex_);
  lanes_.emplace_back();
}

boost::asio::thread_pool& file_worker::pool(work_lane lane) {
  const std::lock_guard lock(mutex_);
  auto& present = lanes_.back();
  if (lane == work_lane::probe)
    return present.probe;
  return lane == work_lane::urgent ? present.urgent : lane == work_lane::bulk ? present.bulk : present.syncing;
}

} // namespace holdfast::transfer
