// The types of the fields of stored objects.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace holdfast::api {

enum class field_kind : std::uint8_t {
  text,
  boolean,
  integer,
  text_list,
  text_map,    ///< string → string
  any_map,     ///< string → any JSON
  any_list,    ///< array of any JSON
  any,         ///< any JSON, null when unset
  time,        ///< RFC 3339
  uuid,        ///< "" or a uuid; anything else is refused
  address,     ///< IPv4, IPv6 or ""
  bytes,       ///< base64
  record,      ///< nested fields
  record_list, ///< array of nested fields
  record_map,  ///< string → nested fields
};

struct field {
  std::string_view name;
  field_kind kind = field_kind::text;
  bool omit_empty = false;
  std::span<const field> nested = {};
};

} // namespace holdfast::api
