// Connects the template library to the limits of a request. Pure; any thread.
#pragma once

#include "util/limit_values.hpp"
#include "util/work_meter.hpp"

#include <gotemplate/context.hpp>

namespace holdfast::api::rendering {

namespace gt = holdfast::gotemplate;

[[nodiscard]] inline gt::options metered_options() {
  gt::options out;
  out.bounds.source_bytes = msg::limit_of::template_source;
  out.bounds.output_bytes = msg::limit_of::template_output;
  out.bounds.value_bytes = msg::limit_of::template_memory;
  out.bounds.depth = msg::limit_of::template_depth;
  out.bounds.steps = msg::limit_of::template_steps;
  out.bounds.on_work = [](std::uint64_t steps) {
    msg::work_meter::spend(steps);
    return true;
  };
  return out;
}

/// Text without actions is passed on as it is, and no limit on templates applies to it.
[[nodiscard]] inline bool has_actions(std::string_view text) {
  return text.find("{{") != std::string_view::npos;
}

} // namespace holdfast::api::rendering
