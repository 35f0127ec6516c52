// The part of the nemesis that ends faults: those of a majority, or all.
#include "tools/chaos/faults/nemesis.hpp"

#include <algorithm>
#include <fstream>

namespace holdfast::chaos {

/// The library that is preloaded into the member (clock_shift.cpp) reads the file.
void set_clock(const member& one, milliseconds ahead) {
  std::ofstream file(one.root.string() + ".clock");
  const auto seconds = ahead.count() / 1000;
  file << (seconds < 0 ? "" : "+") << seconds << "\n";
}

void nemesis::correct_clock(member& one) {
  one.clock_offset = {};
  if (auto* host = cluster_.simulated_host(one))
    host->clock_offset = 0;
  else
    set_clock(one, {});
}

void nemesis::mend(member& one) {
  one.meddler.kill_and_wait();
  if (auto* host = cluster_.simulated_host(one))
    *host = {.clock_offset = host->clock_offset};
  unfreeze(one);
  wake(one);
  one.paused = false;
  one.weak = false;
  one.sync_delay = {};
  one.disk->grow_to(cluster_.config().spec.disk_mib);
  std::error_code ignored;
  std::filesystem::remove(one.root / "ballast", ignored);
  std::filesystem::remove(sick_mark(one), ignored);
}

std::vector<member*> nemesis::heal_majority() {
  auto chosen = cluster_.enrolled();
  std::ranges::shuffle(chosen, dice_);
  std::stable_partition(chosen.begin(), chosen.end(),
                        [this](const member* one) { return one != last_harmed_; });
  if (const auto able = std::ranges::find(chosen, false, &member::observer); able != chosen.end())
    std::iter_swap(chosen.begin(), able);
  chosen.resize(std::min(chosen.size(), chosen.size() / 2 + 1));
  std::ranges::sort(chosen, {}, &member::number);
  std::set<unsigned> healed;
  for (auto* one : chosen) {
    healed.insert(one->number);
    mend(*one);
    correct_clock(*one);
  }
  if (cluster_.links() != nullptr)
    cluster_.links()->heal_among(healed);
  corrects_clocks_ = true;
  return chosen;
}

asio::awaitable<void> nemesis::recover() {
  if (cluster_.links() != nullptr)
    cluster_.links()->heal();
  for (auto& one : cluster_.members()) { // also those that are joining
    if (one->retired)
      continue;
    mend(*one);
    if (corrects_clocks_)
      correct_clock(*one);
  }
  for (auto* one : cluster_.enrolled()) {
    if (!one->process.running())
      cluster_.start(*one);
  }
  for (auto* one : cluster_.enrolled())
    static_cast<void>(co_await cluster_.wait_serving(*one, std::chrono::seconds(10)));
}

} // namespace holdfast::chaos
