#include "objects/keys/key_cursor.hpp"

#include "objects/keys/key_value.hpp"
#include "store/cluster_records.hpp"
#include "store/standby_records.hpp"
#include "store/state_hash.hpp"

#include <fmt/format.h>

#include <charconv>

namespace holdfast::api {

namespace {

std::uint64_t key_state_number(const msg::object_view& view, std::string_view name) {
  const auto stored = view.get(msg::key_state_prefix, name);
  return stored ? msg::number_of(*stored) : 0;
}

std::uint32_t short_hash(std::uint64_t seed, std::string_view text) {
  return static_cast<std::uint32_t>(replay::chain(seed, text));
}

/// What identifies the history of a view.
struct key_history {
  explicit key_history(const msg::object_view& view) : restore(key_state_number(view, msg::timeline_key)) {
    const auto global = view.get(msg::cluster_prefix, msg::global_key);
    if (msg::global_record record; global && msg::parse_record(global->json, record))
      cluster = short_hash(0, record.cluster_id);
    if (const auto stored = view.get(msg::cluster_prefix, msg::fence_key))
      fence = msg::parse_fence(stored->json).value_or(msg::fence_record{});
  }

  /// "-RESTORE" is all that releases before 0.4.0 add to the revision.
  [[nodiscard]] std::string restore_part() const { return fmt::format("-{}", restore); }
  [[nodiscard]] std::string cluster_part() const { return fmt::format("{}-{:x}-", restore_part(), cluster); }
  [[nodiscard]] std::string suffix(const msg::epoch& epoch) const {
    return fmt::format("{}{:x}", cluster_part(), short_hash(epoch.number, epoch.node));
  }

  /// The last revision that this history shares with that of a cursor's suffix. Nothing if it does not know that history.
  [[nodiscard]] std::optional<std::uint64_t> last_shared(std::string_view other) const {
    if (other == suffix(fence.now.which) || other == restore_part())
      return UINT64_MAX;
    auto next = fence.now.index;
    for (auto earlier = fence.before.rbegin(); earlier != fence.before.rend(); next = earlier++->index) {
      if (other == suffix(earlier->which))
        return std::max<std::uint64_t>(next, 1) - 1;
    }
    return std::nullopt;
  }

  std::uint64_t restore;
  std::uint32_t cluster = 0; ///< 0: a standalone node, or the start of a log that is being replayed
  msg::fence_record fence;
};

} // namespace

std::string cursor_of(const msg::object_view& view) {
  const key_history history(view);
  return std::to_string(view.applied_index()) + history.suffix(history.fence.now.which);
}

cursor_position locate_cursor(const msg::object_view& view, std::string_view cursor) {
  if (cursor.empty())
    return {};
  std::uint64_t revision = 0;
  const auto [rest, error] = std::from_chars(cursor.begin(), cursor.end(), revision);
  if (error != std::errc() || rest == cursor.end() || *rest != '-')
    refuse_key(http_status::bad_request, "", "after must be the Cursor of an earlier response");
  const std::string_view suffix(rest, cursor.end());
  const key_history history(view);
  if (const auto shared = history.last_shared(suffix)) {
    if (revision > *shared || revision < key_state_number(view, msg::compacted_key))
      return {};
    return revision <= view.applied_index() ? cursor_position{revision} : cursor_position{std::nullopt, true};
  }
  // An epoch that this view does not know may lie in its future.
  const auto known_part = history.cluster == 0 ? history.restore_part() + '-' : history.cluster_part();
  return {std::nullopt, revision > view.applied_index() && suffix.starts_with(known_part)};
}

} // namespace holdfast::api
