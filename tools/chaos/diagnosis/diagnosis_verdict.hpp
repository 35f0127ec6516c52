// The five checks of the reports, from what the sampler and the administrators recorded. Pure.
#pragma once

#include "tools/chaos/checks/judge.hpp"

namespace holdfast::chaos {

/// Call it after the checks of lost writes and files have been added, whose failure a wipe or a remedy must answer for.
void judge_reports(const scenario& what, const diagnosis_record& record, judged& out);

} // namespace holdfast::chaos
