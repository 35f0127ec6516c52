// Finds the faults of templates that can be known when they are uploaded. Pure; any thread; metered.
#pragma once

#include "actors/api/objects/write_plans.hpp"

namespace holdfast::api {

/// The templates of a template, task, stage or bootenv that do not parse; none for other kinds. A function of Sprig
/// that Holdfast lacks is no such defect, so that a vendor's pack still loads.
[[nodiscard]] std::vector<std::string> template_syntax_defects(const kind& desc, const json::value& object);

/// Throws api_error 422 for a function that Holdfast lacks, unless the stored object `before` has used it too.
void refuse_unavailable_functions(const kind& desc, const json::value* before, const json::value& after);

/// Why rendering will fail although the object is valid: it uses such a function, or includes an unknown template.
[[nodiscard]] std::vector<std::string>
template_warnings(std::string_view kind, const json::value& object,
                  const std::function<bool(std::string_view id)>& has_template);

} // namespace holdfast::api
