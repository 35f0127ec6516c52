// Lists of trust roots as the store, another member or a file gives them: refused, or read to something that can be shown,
// ranked and written again. The one that signs and the newest one are always believed.
#include "crypto/trust_roots.hpp"
#include "store/cluster_records.hpp"
#include "store/trust_status.hpp"

#include "tests/fuzz/seeds.hpp"

#include <algorithm>
#include <string>

using namespace holdfast;
using holdfast::fuzz::require;

namespace {

const std::chrono::system_clock::time_point when{std::chrono::seconds{1'800'000'000}};

void judge(const std::vector<net::certificate>& roots) {
  const auto rank = net::rank_of(roots);
  require(msg::parse_rank(to_string(rank)) == rank);
  const auto rows = net::describe(roots);
  require(rows.size() == roots.size() && !msg::to_json(rows).empty());
  const auto believed = net::believed_roots(roots, when);
  const auto believes = [&believed](std::uint64_t number) {
    return std::ranges::any_of(believed,
                               [number](const auto& one) { return one.info().root_number == number; });
  };
  require(roots.empty() || (believes(rank.newest) && believes(rank.signs)));
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto rank = msg::parse_rank(text))
    require(msg::parse_rank(to_string(*rank)) == rank);
  std::vector<msg::trust_root> roots;
  if (!msg::parse_record(text, roots))
    return 0;
  std::vector<msg::trust_root> again;
  require(msg::parse_record(to_json(roots), again) && again == roots);
  try {
    judge(net::to_certificates(roots));
    for (const auto& root : roots)
      static_cast<void>(net::to_credential(root));
  } catch (const net::identity_error&) {
    return 0;
  }
  return 0;
}

std::vector<std::vector<std::uint8_t>> holdfast::fuzz::seeds() {
  std::vector<msg::trust_root> list;
  std::vector<std::vector<std::uint8_t>> all;
  const auto add = [&all](const std::string& text) { all.emplace_back(text.begin(), text.end()); };
  add("8.7");
  add("[]");
  for (const std::uint64_t number : {2U, 1U, 3U}) {
    const auto made = when - std::chrono::hours(24 * 40) * static_cast<int>(number);
    list.push_back(net::to_root(net::make_root("cluster", made, number)));
    add(to_json(list));
  }
  return all;
}
