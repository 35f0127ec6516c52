// What makes an object valid and available (contract §2, §3.2, §3.3). Pure: any thread.
#pragma once

#include "objects/kinds.hpp"
#include "objects/transaction_draft.hpp"
#include "util/json_value.hpp"

#include <string>
#include <vector>

namespace holdfast::api {

/// Another object that a verdict depends on.
struct reliance {
  std::string_view prefix;
  std::string key;
  bool content = false; ///< depends on what the object holds, not only on its existence
};

struct verdict {
  std::vector<std::string> refused; ///< the write must not happen (422 ValidationError)
  std::vector<std::string> errors;  ///< the object is saved, but not Available
  std::vector<reliance> relied;     ///< the verdict stands as long as these do
  /// Those of `refused` and `errors` that are not about references. An earlier release may have lacked their rule.
  std::vector<std::string> rule_violations;
  bool refusals_inherited = false; ///< the stored object already lists all of `refused` in its Errors
};

[[nodiscard]] bool is_available(std::string_view stored);
/// True if the stored `target` has the flag that forbids this reference.
[[nodiscard]] bool is_barred(const reference& ref, std::string_view target);

/// Judges a full object against its prefix and against what the draft will hold. For machines a missing
/// reference refuses the write; for all others it makes the object unavailable.
[[nodiscard]] verdict validate(const kind& desc, std::string_view key, const json::value& object,
                               const transaction_draft& draft);

/// As validate(), but a defect that the stored object already has neither refuses the write nor changes its availability.
[[nodiscard]] verdict validate_change(const kind& desc, std::string_view key, const json::value& object,
                                      const transaction_draft& draft);

/// As validate_change() for an object that stays as it is, without `refusals_inherited`.
[[nodiscard]] verdict validate_stored(const kind& desc, std::string_view key, const json::value& object,
                                      const transaction_draft& draft);

/// The rules that a stored object breaks without listing them in its Errors.
[[nodiscard]] std::vector<std::string> tolerated_defects(const kind& desc, std::string_view key,
                                                         const json::value& stored,
                                                         const transaction_draft& draft);

/// Removes one occurrence from `texts` for each element of `known`.
void subtract_texts(std::vector<std::string>& texts, const std::vector<std::string>& known);

/// Names of the target's objects that `object` refers to by `ref`.
[[nodiscard]] std::vector<std::string> referred(const reference& ref, const json::value& object);

} // namespace holdfast::api
