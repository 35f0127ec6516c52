// Content packs (contract §5.2) as layers over the store. A pack is kept whole under `_contents/<name>`; its
// objects are ordinary records, marked ReadOnly with Bundle = the pack's name, so that reads cost nothing
// extra. An object of an overwritable pack (BasicStore, LocalStore, DefaultStore) can be covered and comes
// back when what covers it goes. `BackingStore` is no pack: it is all writable objects. Every change is one
// transaction. Pure: any thread, no clock. Refusals are thrown as api_error.
#pragma once

#include "objects/kinds.hpp"
#include "objects/transaction_draft.hpp"
#include "objects/write_plans.hpp"
#include "util/json_value.hpp"

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace holdfast::api {

class identity;

inline constexpr std::string_view contents_prefix = "_contents";
inline constexpr std::string_view backing_store = "BackingStore";

struct content_request {
  std::string name; ///< from the path; empty for POST
  std::string method;
  std::string body;
  bool replace_writable = false;
  std::span<const std::string_view> features; ///< RequiredFeatures beyond these give a warning
  bool by_server = false;                     ///< built-in packs may be written by the server alone
  /// Called before the pack creates, updates or deletes a user, a role or a tenant; throws to refuse. It gets
  /// "*" three times when the pack needs every right. Empty: nothing is checked.
  std::function<void(std::string_view prefix, std::string_view action, std::string_view key)> check;
  bool strict = false; ///< templates must parse
  const identity* asker = nullptr; ///< outlives the request; null: the server
  msg::log_time now{};
};

/// POST (name empty) or PUT of a pack; the answer is its summary.
[[nodiscard]] write_plan plan_content_put(const msg::view_ptr& view, const content_request& request);
/// DELETE of the pack that is named.
[[nodiscard]] write_plan plan_content_delete(const msg::view_ptr& view, const content_request& request);

/// JSON array of summaries, that of BackingStore (backing_store.hpp) first, then by name.
[[nodiscard]] std::string content_summaries(const msg::object_view& view, std::string_view backing,
                                            std::span<const std::string_view> features = {});
/// The text of a pack as `who` may see it: of users and machines in it the `Secret` with `getSecure` alone.
[[nodiscard]] std::string shown_pack(const identity& who, const std::string& text);
/// The whole content of a pack, or nothing.
[[nodiscard]] std::optional<std::string> content_text(const msg::object_view& view, std::string_view name);

/// Puts the object of an overwritable pack back, after the object that covered it was removed. Does nothing
/// when no such pack has an object of that key.
void restore_lower_layer(transaction_draft& draft, const kind& desc, std::string_view key);

} // namespace holdfast::api
