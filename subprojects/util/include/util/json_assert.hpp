// Makes RapidJSON throw std::logic_error where it would abort: for an index out of range, or a value used as what it is not.
// Stored objects are on every member, so an abort over one of them could be repeated until no member is left.
// The compiler includes it before every file (meson.build), since all files must agree on it.
#pragma once

#include "json_memory.hpp" // relative, because some targets have no include path

#include <stdexcept>

namespace holdfast::json {

/// A function, because g++ warns of a throw expression in RapidJSON's noexcept constructors if they come from a precompiled header.
[[noreturn, gnu::cold]] inline void throw_failed_assertion(const char* text) {
  throw std::logic_error(text);
}

} // namespace holdfast::json

#define RAPIDJSON_ASSERT(holds)                                                                              \
  ((holds) ? static_cast<void>(0) : ::holdfast::json::throw_failed_assertion("RapidJSON expected " #holds))
