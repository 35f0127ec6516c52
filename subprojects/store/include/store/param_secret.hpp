// The name of the secret that opens the values of secure params (subprojects/rebar/include/rebar/params/secure_values.hpp). It
// stands under `_secrets` like those of system_secrets.hpp.
#pragma once

#include <string_view>

namespace holdfast::msg {

inline constexpr std::string_view secure_param_secret = "secureParamSecret";

} // namespace holdfast::msg
