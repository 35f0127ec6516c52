// What a node says of its epoch to whoever asks: POST system/standby/fence
//
//   {"Nonce": 16 to 128 characters, "Asker": {"Id","Epoch","Node","ApiUrl","Signature"}}
//       →  {"Epoch","Node","Role","Index","Signature","Fingerprint","FingerprintSignature"}
//
// Epoch and Node are the highest epoch that the node heard of. The signature is made with the member's key over the nonce, the
// ConsensusID of the one who answers, and all fields, so that nobody in the path can answer for it or repeat an old answer.
// A node of the pair says in "Asker" what it has heard of itself, and where it is: an overtaken active may be unable to ask it.
// That claim can be repeated by others, which does no harm, since epochs only grow.
// Pure. Requirements: SYN-11.
#pragma once

#include "actors/standby/roles/role_plan.hpp"
#include "crypto/identity.hpp"
#include "messages/pair_calls.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace holdfast::standby {

using msg::epoch_claim;

/// Throws net::identity_error.
[[nodiscard]] epoch_claim sign_claim(epoch_claim own, const net::private_key& key);
/// Whether the holder of that public key (base64) made it.
[[nodiscard]] bool is_signed(const epoch_claim& claim, std::string_view public_key);

using epoch_question = msg::ask_epoch;
[[nodiscard]] bool has_valid_nonce(const epoch_question& question);

/// Throws net::identity_error.
[[nodiscard]] msg::signed_epoch sign_answer(const heard_epoch& own, std::string_view nonce,
                                            const net::private_key& key);
/// Nothing unless the node `node`, whose public key (base64) is known, gave this answer to this nonce.
[[nodiscard]] std::optional<heard_epoch> read_answer(std::string_view json, std::string_view nonce,
                                                     const std::string& node, std::string_view public_key);

} // namespace holdfast::standby
