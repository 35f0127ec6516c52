// Digital Rebar's provisioning rules. This is the only header of the folder that is included from outside.
#pragma once

#include "actors/api/model/model.hpp"

namespace holdfast::api {

[[nodiscard]] const data_model& rebar_model();

} // namespace holdfast::api
