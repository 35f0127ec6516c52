// What a kind of object brings beyond its row in kinds.hpp: functions that every write calls at fixed
// points. Null: nothing special.  Pure: any thread, no clock.
#pragma once

#include "store/transaction.hpp"
#include "util/json_value.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::msg {
class object_view;
}

namespace holdfast::api {

class transaction_draft;
struct fresh_values;
struct kind;
struct reliance;
struct write_plan;
struct write_request;

struct needed_file {
  std::string_view prefix; ///< msg::files_prefix or msg::isos_prefix
  std::string path;
  /// Why the file, which exists, cannot be used; empty if it can. Adds the other objects that it reads to `relied`.
  std::function<std::string(const transaction_draft& draft, std::vector<reliance>& relied)> defect{};
  bool may_be_absent = false;
  bool reported = true; ///< false: its absence is left out of the object's Errors
};

struct kind_rules {
  // A new object, in this order.
  /// Gives the decoded object what its client left out.
  void (*fill)(json::value& object, json::allocator& memory, const fresh_values& fresh,
               const msg::object_view& view) = nullptr;
  /// Plans the creation instead of the generic way.
  write_plan (*create)(transaction_draft draft, const write_request& request,
                       json::document& object) = nullptr;

  // An object that a client creates or changes by itself, not in a content pack.
  /// Makes what follows from the write, in the object and in others; throws api_error to refuse it. `before`
  /// is null for a new object.
  void (*written)(transaction_draft& draft, const write_request& request, const json::value* before,
                  json::value& after, json::allocator& memory) = nullptr;

  // Whatever is stored, new or changed.
  /// Adds what all stored objects of the kind have.
  void (*complete)(std::string_view kind, json::value& object, json::allocator& memory) = nullptr;
  /// Finds mistakes in the object that its description cannot express. Any text refuses the write.
  std::vector<std::string> (*defects)(std::string_view key, const json::value& object,
                                      const transaction_draft& draft) = nullptr;
  /// Parts of the object that are stored but have no effect, or not the expected one.
  std::vector<std::string> (*warnings)(const json::value& object, const transaction_draft& draft) = nullptr;
  /// What `written` would refuse in a stored object if it were new.
  std::vector<std::string> (*audit)(std::string_view key, const json::value& object,
                                    const transaction_draft& draft) = nullptr;
  /// The files that the object needs. It is Available when all files of one of the sets are there, or when
  /// there is no set.
  std::vector<std::vector<needed_file>> (*files)(const json::value& object) = nullptr;
  /// Whether the object can do without the one that it refers to, which exists but is not Available.
  bool (*tolerates)(const json::value& object, std::string_view kind, std::string_view name,
                    const transaction_draft& draft) = nullptr;

  // An object that is deleted, in this order.
  /// Throws api_error when the object must stay.
  void (*check_delete)(const transaction_draft& draft, const kind& desc, std::string_view key,
                       const json::value& object) = nullptr;
  /// Changes other objects before the object is removed. Returns a plan when one write cannot remove all that
  /// goes with the object: that plan is the first step, and the object stays.
  std::optional<write_plan> (*deleting)(transaction_draft& draft, const write_request& request,
                                        std::string_view key, const json::value& object) = nullptr;
  /// Restores the object that the removed one had covered.
  void (*deleted)(transaction_draft& draft, const kind& desc, std::string_view key) = nullptr;

  /// What roles and tokens may allow for this kind, beyond what all kinds have (objects/scopes.hpp).
  std::vector<std::string_view> actions = {};

  /// For the warning that a field is stored with another value than was sent: what the client can do, or an empty
  /// text. Nothing if both values mean the same.
  std::optional<std::string> (*override_advice)(std::string_view field, const json::value& sent,
                                                const json::value& stored_object) = nullptr;
};

} // namespace holdfast::api
