// The first contact as the node that follows makes it: both sides prove that they were given the same token
// (first_contact.hpp), then the active node hands out what an enrolment would: the roots, which make certificates and open
// sealed secrets. Two POSTs to system/standby/contact:
//
//   {"Node","HaID","Token","Nonce"}                                   → {"Node","Nonce","Proof","History"}
//   the same with "ActiveNonce","Proof","Record":{standby_record}     → {"Node","State":{HA state: HaID, Roots, Token}}
//
// "Token" is what may be shown of a token of ours, else empty. "History" is the text of the active's fence_record: a node
// that has the data of another pair ends the contact there, and keeps its roots. Event loop only. Requirements: CFG-11, TOK-05.
#pragma once

#include "messages/cluster.hpp"
#include "store/ha_state.hpp"
#include "store/standby_records.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>

#include <functional>
#include <string>
#include <vector>

namespace holdfast::standby {

using msg::pair_trust;
/// Writes it to the node's own state. An empty string, or what failed.
using keep_trust_call = std::function<boost::asio::awaitable<std::string>(pair_trust)>;

struct contact_wish {
  std::string url;   ///< of the active node's API
  std::string token; ///< secret
  std::string own_node;
  std::string ha_id;
  msg::standby_record record;
  msg::epoch own; ///< as in msg::sink_orders, and so is `history`
  msg::fence_record history;
};
struct contact_result {
  std::string error; ///< for people; empty: it worked
  std::string node;  ///< ConsensusID of the active one
  pair_trust trust;
  bool wrong_token = false; ///< the other node has responded, and has another token
};
boost::asio::awaitable<contact_result> make_contact(boost::asio::any_io_executor executor, contact_wish wish);

} // namespace holdfast::standby
