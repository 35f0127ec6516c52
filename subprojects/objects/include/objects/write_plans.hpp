// What one write of an object becomes: create, replace, patch and delete as a transaction over a view
// (architecture §5, contract §2, §3.4, §3.5). All refusals are thrown as api_error. Pure: any thread, no
// clock.
#pragma once

#include "objects/error_body.hpp"
#include "objects/kinds.hpp"
#include "objects/text/json_patch.hpp"
#include "objects/transaction_draft.hpp"
#include "store/object_view.hpp"
#include "util/http_status.hpp"
#include "util/json_value.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::api {

class identity;

/// Values that must not differ between two attempts of one request; drawn once per request.
struct fresh_values {
  std::string uuid;
  std::string secret;
};
[[nodiscard]] fresh_values draw_fresh_values();

/// One request to write an object.
struct write_request {
  const kind* desc = nullptr;
  std::string key;    ///< as asked in the path; for create empty
  std::string method; ///< for error texts
  std::string body;   ///< as sent
  bool force = false;
  fresh_values fresh;
  msg::log_time now; ///< when the request came; for times that the server sets
  /// Called with the action and the key before anything is proposed ("update:/Description"); throws to
  /// refuse.
  std::function<void(std::string_view action, std::string_view key)> check;
  /// Who gets the answer, which shows only what he may see. Outlives the request. Null: nobody.
  const identity* asker = nullptr;
  bool strict = false; ///< `?strict=true`: the kind's rules may refuse what they otherwise warn about
  std::string_view client_ip{}; ///< from which the request came; outlives it
  /// `?declarative=true`: the body comes from a file that is applied again and again, so the kind's rules repeat no
  /// irreversible step for it.
  bool declarative = false;
};

struct write_plan {
  msg::transaction tx; ///< no mutations: nothing to do, the answer is final
  unsigned status = http_status::ok;
  std::string body; ///< the answer, once applied
  std::vector<std::string> warnings{};
};

[[nodiscard]] write_plan plan_create(const msg::view_ptr& view, const write_request& request);
[[nodiscard]] write_plan plan_replace(const msg::view_ptr& view, const write_request& request);
[[nodiscard]] write_plan plan_patch(const msg::view_ptr& view, const write_request& request);
[[nodiscard]] write_plan plan_delete(const msg::view_ptr& view, const write_request& request);

/// Judges what a client changes in the object and makes what follows from it (kind_rules::written), before the
/// object is put into the draft. `before` is null for a new object. Throws the refusal.
void follow_write(transaction_draft& draft, const write_request& request, std::string_view key,
                  const json::value* before, json::value& after, json::allocator& memory);

/// The last step of every plan that writes a client's objects, content packs included. Throws the refusal.
void settle_write(transaction_draft& draft, const write_request& request);

/// Throws a ValidationError (422) with these texts, unless there are none.
void refuse_invalid(const kind& desc, std::string_view key, std::vector<std::string> reasons);

/// Requires the right `get` when a step reads the object (test, copy, move), so that no patch serves to read.
void check_patch_reads(const write_request& request, std::string_view key,
                       const std::vector<patch_step>& steps);

/// Decodes and shapes a body; throws 400 errors. `memory`: as for json::parse().
[[nodiscard]] json::document decode_object(const kind& desc, std::string_view method, std::string_view body,
                                           json::allocator* memory = nullptr);

} // namespace holdfast::api
