#include "tools/console/recording.hpp"

#include "tools/client/documents/document.hpp"
#include "tools/client/documents/printable.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace holdfast::cli::console {

namespace {

/// So much is read again for one step through time, and a copy of the model is kept for each such part.
constexpr std::size_t part_bytes = 512 * 1024;

} // namespace

void timeline::add(const received& one) {
  if (parts_.empty() || parts_.back().bytes >= part_bytes)
    parts_.push_back({latest_, {}, 0});
  latest_.apply(one.told);
  parts_.back().lines.emplace_back(latest_.elapsed_ms(), one.json);
  parts_.back().bytes += one.json.size();
  bytes_ += one.json.size();
  while (bytes_ > most_bytes_ && parts_.size() > 1) {
    bytes_ -= parts_.front().bytes;
    parts_.pop_front();
  }
}

model timeline::at(std::int64_t moment_ms) const {
  if (parts_.empty() || moment_ms >= latest_.elapsed_ms())
    return latest_;
  const auto after = std::find_if(parts_.begin() + 1, parts_.end(), [moment_ms](const part& one) {
    return one.lines.front().first > moment_ms;
  });
  const part& within = *(after - 1);
  model out = within.before;
  for (const auto& [told_ms, json] : within.lines) {
    if (told_ms <= moment_ms)
      out.apply(line::parse(json));
  }
  return out;
}

recorder::recorder(std::string path) : path_{std::move(path)} {
  if (path_.empty())
    return;
  file_.open(path_);
  check();
}

void recorder::add(const received& one) {
  if (path_.empty())
    return;
  file_ << one.json << std::endl; // a signal may end the program
  check();
}

void recorder::check() const {
  if (!file_)
    throw failure{"cannot write the recording " + path_ + ": " + std::strerror(errno)};
}

void read_recording(const std::string& path, const std::function<bool(const received&)>& take) {
  std::ifstream file{path};
  if (!file)
    throw failure{"cannot read the recording " + path + ": " + std::strerror(errno)};
  bool greeted = false;
  for (std::string raw; std::getline(file, raw);) {
    received one{printable(raw), nullptr};
    one.told = line::parse(one.json);
    greeted = greeted || or_empty(one.told).kind() == "hello";
    if (one.told && greeted && !take(one))
      return;
  }
  if (!greeted)
    throw failure{path + " is not a recording: `holdfast console --record FILE` creates one"};
}

} // namespace holdfast::cli::console
