// Finds the faults of templates that can be known when they are uploaded. Pure; any thread; metered.
#pragma once

#include "objects/write_plans.hpp"

namespace holdfast::api {

/// The templates of a template, task, stage or bootenv that do not parse; none for other kinds. A function of Sprig
/// that Holdfast lacks is no such defect.
[[nodiscard]] std::vector<std::string> template_syntax_defects(const kind& desc, const json::value& object);

/// For a strict write. Throws api_error 422 for each fault that the stored object `before` does not have too. A function that
/// Holdfast lacks is tolerated `in_pack`, so that a vendor's pack still loads.
void require_parsable_templates(const kind& desc, const json::value* before, const json::value& after,
                                bool in_pack = false);

/// Why rendering will fail although the object is valid: a template does not parse, or includes an unknown one.
[[nodiscard]] std::vector<std::string>
template_warnings(std::string_view kind, const json::value& object,
                  const std::function<bool(std::string_view id)>& has_template);

} // namespace holdfast::api
