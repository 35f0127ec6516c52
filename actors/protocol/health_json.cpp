#include "actors/protocol/health_json.hpp"

#include "util/json_fields.hpp"

namespace holdfast::protocol {

std::string to_json(const msg::notice_fields& fields) {
  msg::json_object out;
  for (const auto& [key, field] : fields)
    json::field_writer{out.writer()}(key, field);
  return fields.empty() ? "null" : out.take();
}

} // namespace holdfast::protocol
