// Reports a quota of keys that is nearly or fully used. Any thread.
#pragma once

#include "objects/keys/key_value.hpp"

namespace holdfast::api {

/// Raises or resolves the persistent errors key_quota_low and key_quota_full, which become the finding `keys-full`.
void report_key_quota(const msg::object_view& view);

} // namespace holdfast::api
