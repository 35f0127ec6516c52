#include "tools/holdfast/keys/diverged_keys.hpp"

#include "objects/keys/key_value.hpp"
#include "util/base64.hpp"
#include "util/http_status.hpp"
#include "util/json_value.hpp"

#include <cstdlib>

namespace holdfast::cli {

std::string diverged_keys::reapply(const std::string& key, const std::string& record, bool existed) {
  const bool deleted = record == "null";
  request write;
  write.method = deleted ? "DELETE" : "PUT";
  write.path = "kv/" + key;
  if (!deleted) {
    const auto stored = api::parse_key_value(record);
    if (stored.sealed && secret_.empty())
      secret_ = json::text(server_.get("system/param-secret"));
    write.body = stored.sealed ? net::box_keys(secret_, msg::sealing_name(key)).open(*stored.sealed)
                               : net::from_base64(stored.base64);
    if (!write.body)
      return "lost: its value was sealed with a secret that the active node does not have; put it again";
    write.content_type = "application/octet-stream";
    if (stored.sealed)
      write.parameters = {{"sealed", "true"}};
  }

  request read;
  read.path = write.path;
  const auto there = server_.call_any(std::move(read));
  if (there.status == http_status::not_found) {
    if (deleted)
      return "deleted there too";
    if (existed)
      return "left out: deleted on the active since the fork";
    write.headers.emplace_back("If-None-Match", "*");
  } else {
    if (http_status::is_error(there.status))
      throw failure{error_text(there)};
    if (write.body == there.body)
      return "the same there";
    const auto etag = there.header("etag");
    if (etag.empty() || std::strtoull(etag.substr(1).c_str(), nullptr, 10) >= fork_)
      return "kept as it is: changed on the active since the fork";
    write.headers.emplace_back("If-Match", etag);
  }
  server_.call(std::move(write));
  return deleted ? "deleted again" : "written again";
}

} // namespace holdfast::cli
