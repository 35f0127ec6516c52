#include "tools/chaos/workload/key_registers.hpp"

#include "util/base64.hpp"
#include "util/json_fields.hpp"

#include <fmt/format.h>

namespace holdfast::chaos {

api_call key_registers::write(const std::string& name, operation& op, bool conditional) const {
  const auto value = std::to_string(op.value);
  const auto revision = revisions_.find(op.expected);
  op.kind = conditional && revision != revisions_.end() ? op_kind::conditional_put : op_kind::put;
  if (op.kind == op_kind::put)
    return {"PUT", "/api/v3/kv/" + name, value, "", {}};
  const auto body = fmt::format(
      R"({{"Conditions":[{{"Key":"{0}","Revision":{1}}}],"Changes":[{{"Key":"{0}","Value":"{2}"}}]}})", name,
      revision->second, net::to_base64(value));
  return {"POST", "/api/v3/kv", body, "", {}};
}

void key_registers::remember(std::uint64_t value, const std::string& etag) {
  if (value != 0)
    revisions_[value] = std::stoull(etag.substr(1));
}

std::map<std::string, std::string> listed_key_values(const std::string& body) {
  const auto page = json::parse(body);
  if (!page)
    throw std::runtime_error("the list of keys is not JSON");
  std::map<std::string, std::string> out;
  for (const auto& one : json::array_at(*page, "Keys"))
    out.emplace(json::text_at(one, "Key"), net::from_base64(json::text_at(one, "Value")).value());
  return out;
}

} // namespace holdfast::chaos
