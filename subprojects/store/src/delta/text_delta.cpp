#include "store/delta/text_delta.hpp"

#include "util/wire.hpp"

#include <algorithm>
#include <cstring>

namespace holdfast::msg {

namespace {

constexpr std::size_t anchor_bytes = 24;
/// Bytes that one delta may read while it searches for matches.
constexpr std::size_t search_budget = std::size_t{256} << 10U;
constexpr std::size_t compared_block = 64;

std::size_t common_prefix_size(std::string_view a, std::string_view b) {
  const auto most = std::min(a.size(), b.size());
  std::size_t size = 0;
  while (size + compared_block <= most && std::memcmp(&a[size], &b[size], compared_block) == 0)
    size += compared_block;
  while (size < most && a[size] == b[size])
    ++size;
  return size;
}

std::size_t common_suffix_size(std::string_view a, std::string_view b) {
  const auto most = std::min(a.size(), b.size());
  std::size_t size = 0;
  while (size + compared_block <= most &&
         std::memcmp(&a[a.size() - size - compared_block], &b[b.size() - size - compared_block],
                     compared_block) == 0)
    size += compared_block;
  while (size < most && a[a.size() - size - 1] == b[b.size() - size - 1])
    ++size;
  return size;
}

struct text_match {
  std::size_t in_base = 0;
  std::size_t in_text = 0;
  std::size_t size = 0;
};

/// Looks for pieces of `base`, at doubling distances from its start, near the start of `text`. A match must be long for its
/// distance, because JSON repeats short strings and a wrong match would skip the right one.
std::optional<text_match> next_match(std::string_view base, std::string_view text, std::size_t& budget) {
  const auto spend = [&budget](std::size_t bytes) { budget -= std::min(budget, bytes); };
  for (std::size_t gap = 0; budget > 0 && gap + anchor_bytes <= base.size(); gap = 2 * gap + 8) {
    const auto window = text.substr(0, std::min(8 * gap + 64, budget));
    const auto anchor = base.substr(gap, anchor_bytes);
    spend(window.size() + anchor_bytes);
    for (auto at = window.find(anchor); at != std::string_view::npos && budget > 0;
         at = window.find(anchor, at + 1)) {
      const auto before = common_suffix_size(base.substr(0, gap), text.substr(0, at));
      const auto size = before + common_prefix_size(base.substr(gap), text.substr(at));
      if (size >= 2 * anchor_bytes + std::max(gap, at) / 4)
        return text_match{gap - before, at - before, size};
      spend(size);
    }
  }
  return std::nullopt;
}

/// Calls visit(literal, offset, size) for each part. Returns the size of the result; nothing if `delta` is malformed or
/// the visitor returns false.
template <class Visit>
std::optional<std::size_t> each_delta_part(std::string_view delta, const Visit& visit) {
  constexpr std::uint64_t most = UINT32_MAX;
  wire_reader in{as_bytes(delta)};
  const auto total = in.varint_up_to(most);
  std::uint64_t sum = 0;
  while (in.ok() && !in.at_end()) {
    const auto literal = in.text(most);
    const auto offset = in.varint_up_to(most);
    const auto size = in.varint_up_to(most);
    sum += literal.size() + size;
    if (sum > total || !visit(literal, offset, size))
      return std::nullopt;
  }
  return in.ok() && sum == total ? std::optional<std::size_t>(total) : std::nullopt;
}

} // namespace

std::string make_delta(std::string_view base, std::string_view text) {
  byte_buffer bytes;
  wire_writer out{bytes};
  out.varint(text.size());
  const auto add = [&out](std::string_view literal, std::size_t offset, std::size_t size) {
    out.text(literal);
    out.varint(offset);
    out.varint(size);
  };
  // With both ends removed, a single change of any size needs no search.
  auto done = common_prefix_size(base, text);
  add({}, 0, done);
  text.remove_prefix(done);
  const auto suffix = common_suffix_size(base.substr(done), text);
  base.remove_suffix(suffix);
  text.remove_suffix(suffix);
  auto budget = search_budget;
  while (const auto match = next_match(base.substr(done), text, budget)) {
    add(text.substr(0, match->in_text), done + match->in_base, match->size);
    done += match->in_base + match->size;
    text.remove_prefix(match->in_text + match->size);
  }
  add(text, base.size(), suffix);
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

std::optional<std::size_t> delta_result_size(std::string_view delta) {
  return each_delta_part(delta, [](std::string_view, std::uint64_t, std::uint64_t) { return true; });
}

std::optional<std::string> apply_delta(std::string_view base, std::string_view delta) {
  std::string text;
  text.reserve(delta_result_size(delta).value_or(0));
  const auto append = [&](std::string_view literal, std::uint64_t offset, std::uint64_t size) {
    if (offset + size > base.size())
      return false;
    text.append(literal).append(base.substr(offset, size));
    return true;
  };
  return each_delta_part(delta, append) ? std::optional(std::move(text)) : std::nullopt;
}

} // namespace holdfast::msg
