#include "tools/chaos/client/outcome.hpp"

#include "util/http_status.hpp"

namespace holdfast::chaos {

op_outcome classify_write(const seen_answer& seen) {
  if (!seen.answered)
    return seen.sent ? op_outcome::unknown : op_outcome::refused;
  if (http_status::is_success(seen.status))
    return op_outcome::ok;
  if (seen.status == http_status::service_unavailable || http_status::is_client_error(seen.status))
    return op_outcome::refused;
  return op_outcome::unknown;
}

} // namespace holdfast::chaos
