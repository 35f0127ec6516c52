// The fuzz targets that are linked into a replay program. Each adds itself through seeds.hpp.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace holdfast::fuzz {

struct target {
  int (*run)(const std::uint8_t* data, std::size_t size);
  std::vector<std::vector<std::uint8_t>> (*seeds)();
};

/// By name: `snapshot` for fuzz_snapshot.cpp.
inline std::map<std::string, target, std::less<>>& targets() {
  static std::map<std::string, target, std::less<>> all;
  return all;
}

inline bool add_target(const std::string& source_path, target functions) {
  const auto begin = source_path.rfind("fuzz_") + std::string("fuzz_").size();
  return targets().emplace(source_path.substr(begin, source_path.rfind('.') - begin), functions).second;
}

} // namespace holdfast::fuzz
