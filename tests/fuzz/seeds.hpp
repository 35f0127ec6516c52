// What every fuzz target defines besides LLVMFuzzerTestOneInput: good inputs to start mutating from. And how
// it says that a promise is broken.
#pragma once

#include "tests/fuzz/targets.hpp"

#include <cstdint>
#include <cstdlib>
#include <vector>

#ifdef HOLDFAST_FUZZ_REPLAY // one program links many targets, so their two functions get internal linkage
extern "C" {
static int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);
}
namespace holdfast::fuzz {
static std::vector<std::vector<std::uint8_t>> seeds();
static const bool is_added = add_target(__BASE_FILE__, {LLVMFuzzerTestOneInput, seeds});
} // namespace holdfast::fuzz
#endif

namespace holdfast::fuzz {

/// Valid inputs of the decoder, small ones first. libFuzzer brings its own corpus and does not ask.
[[nodiscard]] std::vector<std::vector<std::uint8_t>> seeds();

/// Ends the target like a crash when `fact` does not hold, whatever the build's assertions.
inline void require(bool fact) {
  if (!fact)
    std::abort();
}

} // namespace holdfast::fuzz
