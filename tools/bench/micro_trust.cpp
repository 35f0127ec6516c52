// What the trust between members costs the loop: a look of the rotation actor that finds nothing due (at most 50 us), and a
// member's certificate with its TLS contexts anew (at most 2 ms).
#include "actors/rotation/rotation_plan.hpp"
#include "actors/rotation/token_plan.hpp"
#include "crypto/trust_roots.hpp"
#include "net/peer/peer_link.hpp"

#include <benchmark/benchmark.h>

#include <cstdlib>

using namespace holdfast;
using namespace std::chrono_literals;

namespace {

const auto now = std::chrono::system_clock::now();

/// Seven members and as many roots as a list may hold.
rotation::trust_picture steady_picture() {
  rotation::trust_picture out;
  for (std::uint64_t number = rotation::most_roots; number > 0; --number)
    out.roots.push_back({number, now - 24h, now + 24h * 89});
  for (const char* name : {"a", "b", "c", "d", "e", "f", "g"})
    out.members.push_back({name, {rotation::most_roots, rotation::most_roots}, true});
  return out;
}

void look_with_nothing_due(benchmark::State& state) {
  const rotation::rotation_options options;
  const auto picture = steady_picture();
  const msg::system_secrets secrets{std::string(32, 'a'), std::string(32, 'b')};
  const auto token = rotation::fresh_token(secrets, options.token_rotation, now);
  for (auto _ : state) {
    if (rotation::next_token(token, secrets, options.token_rotation, now) ||
        rotation::next_step(picture, options, now))
      std::abort();
  }
}
BENCHMARK(look_with_nothing_due)->Unit(benchmark::kMicrosecond);

/// Argument: how many roots are believed.
void certificate_and_context(benchmark::State& state) {
  const std::string node_id = "550e8400-e29b-41d4-a716-446655440000";
  const auto key = net::private_key::generate();
  std::vector<net::credential> roots;
  for (std::int64_t number = 1; number <= state.range(0); ++number)
    roots.push_back(net::make_root("cluster", now, static_cast<std::uint64_t>(number)));
  std::vector<net::certificate> believed;
  for (const auto& root : roots)
    believed.push_back(root.cert);
  for (auto _ : state) {
    const net::node_subject subject{node_id, "10.0.0.1"};
    const net::peer_credentials shown{.own = net::make_node_certificate(roots.front(), subject, key, now),
                                      .roots = believed,
                                      .trust = std::make_shared<const msg::trust_facts>()};
    benchmark::DoNotOptimize(net::make_peer_context(shown));
  }
}
BENCHMARK(certificate_and_context)->Arg(1)->Arg(3)->Arg(8)->Unit(benchmark::kMillisecond);

} // namespace

BENCHMARK_MAIN();
