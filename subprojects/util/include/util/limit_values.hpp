// The values of limits.hpp, resolved by the linker. Holdfast's own sources use these, so that a changed value
// recompiles only this library. Any thread, also during static initialization.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace holdfast::msg {

struct limit_row {
  std::string_view name; ///< as `info` and the documents call it
  std::uint64_t value;
  std::string_view unit;
  std::string_view why;
};

[[nodiscard]] std::span<const limit_row> all_limits();

/// limits.hpp has the unit and the reason of each.
namespace limit_of {
extern const std::uint64_t loop_work, worker_work, waiting_work, waiting_work_in_all, filter_indexes,
    password_shortest, password_longest, strangers, strangers_an_address, strangers_idle, clients, identities,
    large_identities, checked_passwords, logins_waiting, refused_logins_told, refused_logins_quiet,
    unread_answers_user, unread_answers, unread_events, answer_rate, large_bodies_user, large_bodies,
    unread_log, registrations, registration_text, registrations_text, registrations_text_free,
    registrations_text_user, registration_pace, event_turn, events_waiting, changes_a_write, key_name,
    key_value, key_quota, key_changes, records, patch_steps, pattern_filters, merged_profiles, schema_depth,
    schema_size, pattern_length, pattern_size, pattern_size_unicode, template_source, template_output,
    template_memory, template_depth, template_steps, half_open_peers, member_call_bytes;
} // namespace limit_of

} // namespace holdfast::msg
