#include "util/json_text.hpp"
#include "util/limits.hpp"
#include "util/memory_budgets.hpp"

#include <algorithm>
#include <array>

namespace holdfast::msg {

namespace {

constinit auto limits_in_force = std::to_array(limit_table);

memory_budgets& budgets_in_force() {
  static auto values = budgets_for(UINT64_MAX);
  return values;
}

} // namespace

memory_budgets budgets_for(std::uint64_t memory) {
  constexpr std::uint64_t kib = 1024;
  constexpr std::uint64_t mib = kib * kib;
  constexpr std::uint64_t ample_mib = 16 * kib;
  const auto memory_mib = std::min(memory / mib, ample_mib);
  const auto scaled = [memory_mib](std::uint64_t largest, std::uint64_t smallest) -> std::size_t {
    return std::max(largest * memory_mib / ample_mib, smallest);
  };
  // A user always has room for one log entry, and never more than half of a budget.
  const auto shared = [&scaled](std::uint64_t each, std::uint64_t all) {
    return memory_budgets::shared{scaled(each, 8 * mib), scaled(all, 16 * mib)};
  };
  return {.unread_answers = shared(limit("unread-answers-user"), limit("unread-answers")),
          .large_bodies = shared(limit("large-bodies-user"), limit("large-bodies")),
          .etcd_buffers = shared(128 * mib, 512 * mib),
          .etcd_response = std::max((std::clamp<std::uint64_t>(memory, 512 * mib, 960 * mib) - 448 * mib) / 4,
                                    std::min(memory / 32, 512 * mib)),
          .etcd_uncounted = scaled(32 * kib, 4 * kib),
          .unread_events = scaled(limit("unread-events"), 8 * mib),
          .change_backlog = scaled(16 * mib, 8 * mib),
          .filter_indexes = scaled(limit("filter-indexes"), 4 * mib),
          .download_buffers = scaled(64 * mib, 2 * mib),
          .boot_cache = scaled(128 * mib, 4 * mib)};
}

const memory_budgets& budgets() {
  return budgets_in_force();
}

void scale_budgets(std::uint64_t memory) {
  const auto& now = budgets_in_force() = budgets_for(memory);
  const auto report = [](std::string_view name, std::uint64_t value) {
    std::ranges::find(limits_in_force, name, &limit_row::name)->value = value;
  };
  report("unread-answers-user", now.unread_answers.each);
  report("unread-answers", now.unread_answers.all);
  report("large-bodies-user", now.large_bodies.each);
  report("large-bodies", now.large_bodies.all);
  report("unread-events", now.unread_events);
  report("filter-indexes", now.filter_indexes);
}

std::span<const limit_row> all_limits() {
  return limits_in_force;
}

const std::uint64_t limit_of::loop_work = limit("loop-work");
const std::uint64_t limit_of::worker_work = limit("worker-work");
const std::uint64_t limit_of::waiting_work = limit("waiting-work");
const std::uint64_t limit_of::waiting_work_in_all = limit("waiting-work-in-all");
const std::uint64_t limit_of::filter_indexes = limit("filter-indexes");
const std::uint64_t limit_of::password_shortest = limit("password-shortest");
const std::uint64_t limit_of::password_longest = limit("password-longest");
const std::uint64_t limit_of::strangers = limit("strangers");
const std::uint64_t limit_of::strangers_an_address = limit("strangers-an-address");
const std::uint64_t limit_of::strangers_idle = limit("strangers-idle");
const std::uint64_t limit_of::clients = limit("clients");
const std::uint64_t limit_of::identities = limit("identities");
const std::uint64_t limit_of::large_identities = limit("large-identities");
const std::uint64_t limit_of::checked_passwords = limit("checked-passwords");
const std::uint64_t limit_of::logins_waiting = limit("logins-waiting");
const std::uint64_t limit_of::refused_logins_told = limit("refused-logins-told");
const std::uint64_t limit_of::refused_logins_quiet = limit("refused-logins-quiet");
const std::uint64_t limit_of::unread_answers_user = limit("unread-answers-user");
const std::uint64_t limit_of::unread_answers = limit("unread-answers");
const std::uint64_t limit_of::unread_events = limit("unread-events");
const std::uint64_t limit_of::answer_rate = limit("answer-rate");
const std::uint64_t limit_of::large_bodies_user = limit("large-bodies-user");
const std::uint64_t limit_of::large_bodies = limit("large-bodies");
const std::uint64_t limit_of::unread_log = limit("unread-log");
const std::uint64_t limit_of::registrations = limit("registrations");
const std::uint64_t limit_of::registration_text = limit("registration-text");
const std::uint64_t limit_of::registrations_text = limit("registrations-text");
const std::uint64_t limit_of::registrations_text_free = limit("registrations-text-free");
const std::uint64_t limit_of::registrations_text_user = limit("registrations-text-user");
const std::uint64_t limit_of::registration_pace = limit("registration-pace");
const std::uint64_t limit_of::event_turn = limit("event-turn");
const std::uint64_t limit_of::events_waiting = limit("events-waiting");
const std::uint64_t limit_of::changes_a_write = limit("changes-a-write");
const std::uint64_t limit_of::key_name = limit("key-name");
const std::uint64_t limit_of::key_value = limit("key-value");
const std::uint64_t limit_of::key_quota = limit("key-quota");
const std::uint64_t limit_of::key_changes = limit("key-changes");
const std::uint64_t limit_of::records = limit("records");
const std::uint64_t limit_of::patch_steps = limit("patch-steps");
const std::uint64_t limit_of::pattern_filters = limit("pattern-filters");
const std::uint64_t limit_of::merged_profiles = limit("merged-profiles");
const std::uint64_t limit_of::schema_depth = limit("schema-depth");
const std::uint64_t limit_of::schema_size = limit("schema-size");
const std::uint64_t limit_of::pattern_length = limit("pattern-length");
const std::uint64_t limit_of::pattern_size = limit("pattern-size");
const std::uint64_t limit_of::pattern_size_unicode = limit("pattern-size-unicode");
const std::uint64_t limit_of::template_source = limit("template-source");
const std::uint64_t limit_of::template_output = limit("template-output");
const std::uint64_t limit_of::template_memory = limit("template-memory");
const std::uint64_t limit_of::template_depth = limit("template-depth");
const std::uint64_t limit_of::template_steps = limit("template-steps");
const std::uint64_t limit_of::half_open_peers = limit("half-open-peers");
const std::uint64_t limit_of::member_call_bytes = limit("member-call-bytes");
static_assert(call_depth == limit("member-call-depth"));

} // namespace holdfast::msg
