// The first contact as the active node answers it: see contact_call.hpp. Event loop only. Requirements: CFG-05, CFG-11, TOK-05.
#pragma once

#include "actors/standby/sink/first_contact.hpp"
#include "actors/standby/standby_part.hpp"

#include <boost/asio/awaitable.hpp>
#include <rapidjson/document.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace holdfast::standby {

class contact_host : public standby_part {
public:
  explicit contact_host(const standby_tools& with);

  /// Open to everybody: whoever does not have the token learns nothing from it.
  boost::asio::awaitable<msg::standby_answer> answer(msg::meet_standby call);

private:
  /// What only somebody with the token knows. Nothing: the token is not valid here.
  boost::asio::awaitable<std::optional<std::string>> secret_of(std::string shown);
  /// See presence.hpp.
  boost::asio::awaitable<msg::standby_answer> answer_probe(const msg::meet_standby& probe);
  boost::asio::awaitable<msg::standby_answer> take_in(std::string node,
                                                      std::optional<msg::standby_record> read);
  /// The roots and the token of this pair; made when there are none yet. An empty string, or what failed.
  boost::asio::awaitable<std::string> found_trust();
  /// Adds what the nodes of the pair trust to `tx`, when the log does not have it yet. An empty string, or what failed.
  boost::asio::awaitable<std::string> put_trust_into_log(msg::transaction& tx);
  /// This node's nonce for the other one's. It is computed, not kept: strangers could fill any table.
  [[nodiscard]] std::string greeting(const std::string& nonce, std::int64_t minute) const;
  /// True once for a nonce that this node gave within this minute or the last. For whoever has proven the token.
  [[nodiscard]] bool redeem(const contact_facts& facts);
  /// The text of the fence_record in the store; empty: there is none.
  boost::asio::awaitable<std::string> history();

  std::string greeting_key_;                     ///< secret
  std::map<std::string, std::int64_t> redeemed_; ///< nonce → minute
};

} // namespace holdfast::standby
