// The API's part of the audit trail. A transaction is recorded object by object where it is proposed, whichever route made
// it. A request is recorded as a whole only if no transaction was. Any request loop.
#pragma once

#include "actors/api/http/request_context.hpp"

namespace holdfast::api {

class authenticator;

/// Records a request when it is destroyed, which includes the cancellation of its task.
struct request_audit {
  explicit request_audit(const net::http_head& request) : head(request) {}
  ~request_audit();
  request_audit(const request_audit&) = delete;
  request_audit& operator=(const request_audit&) = delete;

  const net::http_head& head;
  identity_ptr who;
  std::string object;     ///< if the path does not name it
  unsigned status = 0;    ///< 0: nothing is recorded
  bool recorded = false;  ///< by a transaction
  bool forwarded = false; ///< another member has judged the credential
};

/// store.write(), with its audit lines. `request` is null for the daemon's own writes, and otherwise outlives the call.
boost::asio::awaitable<msg::write_result> audited_write(store_client& store, msg::transaction_ptr tx,
                                                        request_audit* request);

/// For a forwarded write without a response: the active member may have died between the commit and its own line.
boost::asio::awaitable<void> audit_lost_request(authenticator& auth, const net::http_head& head,
                                                std::string_view body);

} // namespace holdfast::api
