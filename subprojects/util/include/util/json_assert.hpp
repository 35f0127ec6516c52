// Makes RapidJSON throw std::logic_error where it would abort: for an index out of range, or a value used as what it is not.
// Stored objects are on every member, so an abort over one of them could be repeated until no member is left.
// The compiler includes it before every file (meson.build), since all files must agree on it.
#pragma once

#include "json_memory.hpp" // relative, because some targets have no include path

#include <stdexcept>

#define RAPIDJSON_ASSERT(holds)                                                                              \
  ((holds) ? static_cast<void>(0) : throw std::logic_error("RapidJSON expected " #holds))
