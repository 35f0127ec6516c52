// Linked into tests and benchmarks of the API, which have no start-up code of their own.
#include "rebar/rebar.hpp"

namespace {

[[maybe_unused]] const bool installed = (holdfast::api::install_model(holdfast::api::rebar_model()), true);

} // namespace
