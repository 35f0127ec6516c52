// Digital Rebar's provisioning rules.
#pragma once

#include "objects/model/model.hpp"

namespace holdfast::api {

[[nodiscard]] const data_model& rebar_model();

} // namespace holdfast::api
