// Values of params that are `Secure` (contract §3.8). A client seals such a value for the public key of the
// object that is to hold it (subprojects/crypto/include/crypto/sealed_value.hpp), and it is stored, logged, backed up and told in events as
// it came. The keys of all objects derive from one secret and the object's prefix, key and salt, so a value
// that is copied to another object cannot be opened there:
//
//   _secrets  secureParamSecret  {"Val": text of 32 bytes}    made when the first public key is asked for
//
// Pure: any thread. Requirement: API-06.
#pragma once

#include "objects/access/identity.hpp"
#include "objects/write_plans.hpp"

#include <string>
#include <string_view>

namespace holdfast::api {

/// The object's public key in base64.
[[nodiscard]] std::string public_key_of(const msg::object_view& view, std::string_view secret,
                                        std::string_view prefix, std::string_view key);

/// Judges a change of the params of an object; either map may be null. Whoever sets or removes a secure value
/// needs `updateSecure`. A new one must be null or sealed for this object (422). It is held against its schema
/// only for an asker with `getSecure`: others could learn an old value by sending it against schemas of theirs.
void check_secure_values(const transaction_draft& draft, const write_request& request, std::string_view key,
                         const json::value* before, const json::value* after);

/// Opens the sealed values of one object. The caller checks the right `getSecure`.
class value_opener {
public:
  /// `view` outlives this.
  explicit value_opener(const msg::object_view& view) : view_(view), secret_(read_param_secret(view)) {}

  /// Replaces a sealed value by what it holds, and leaves any other as it is. Throws api_error 409 when the
  /// value of a secure param was sealed for another key.
  void open(std::string_view prefix, std::string_view key, std::string_view param, json::value& v,
            json::allocator& memory) const;
  /// The same for all params of a whole object.
  void open_all(const kind& desc, json::value& object, json::allocator& memory) const;

private:
  const msg::object_view& view_;
  std::string secret_;
};

/// True for a value of the form {Key, Nonce, Payload}.
[[nodiscard]] bool is_sealed(const json::value& v);

/// kind_rules::written of params: when a param becomes secure, seals the values that writable objects have for it.
/// The client needs `updateSecure` on each of these objects.
void seal_existing_values(transaction_draft& draft, const write_request& request, const json::value* before,
                          json::value& after, json::allocator& memory);

/// The secure params whose values this object holds in the clear.
[[nodiscard]] std::vector<std::string> unsealed_params(const msg::object_view& view,
                                                       const json::value& object);

} // namespace holdfast::api
