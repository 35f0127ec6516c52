// The identity of this build. Members compare HOLDFAST_VERSION only; the commit is for people.
#pragma once

namespace holdfast::msg {

/// The version and the commit, such as "1.2.3 (0123abcd)".
const char* version_with_commit();

} // namespace holdfast::msg
