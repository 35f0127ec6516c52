// The CLI reads what members answer as the table of findings does: a field that is missing counts as zero, false or empty.
#pragma once

#include "findings/health_fields.hpp"
#include "tools/holdfast/client/document.hpp"

namespace holdfast::cli {

using findings::flag;
using findings::for_each_in;
using findings::number;
using findings::object_in;
using findings::text;
using findings::whole;

} // namespace holdfast::cli
