// Whole objects in a draft, with the rows that the store keeps beside them: unique indexes, and who refers to
// whom. Pure: any thread, no clock. Refusals are thrown as api_error.
#pragma once

#include "objects/kinds.hpp"
#include "objects/model/reference_rows.hpp"
#include "objects/transaction_draft.hpp"
#include "store/object_view.hpp"
#include "util/json_value.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::api {

struct verdict;

/// Makes the write fail when an object that the verdict depends on is gone or changed by then.
void rely(transaction_draft& draft, const verdict& judged);

/// Unique secondary indexes live in the store as `_unique` objects "<prefix>/<index>/<value>" → JSON string
/// of the key, so that uniqueness is a precondition like any other and a look-up needs no scan.
inline constexpr std::string_view unique_prefix = "_unique";
[[nodiscard]] std::string unique_key(std::string_view prefix, std::string_view index, std::string_view value);

/// The key of the object the client calls `asked`: the key itself, or `Index:value` for a unique index.
/// Nothing when there is no such object (or the index is not unique).
[[nodiscard]] std::optional<std::string> locate(const kind& desc, std::string_view asked,
                                                const msg::object_view& view);

/// Where something stands in the store.
struct name_pair {
  std::string prefix;
  std::string key;
};
/// What locate() reads for `Index:value`: the object itself when the index is its key, else the row of that
/// index. It need not exist. Nothing when `asked` names no unique index.
[[nodiscard]] std::optional<name_pair> index_row(const kind& desc, std::string_view asked);

/// Keys among which are those of all objects whose field under `index` is the text `wanted`, found without
/// reading an object. Nothing when the store keeps no rows for this index.
[[nodiscard]] std::optional<std::vector<std::string>> keys_by_index(const kind& desc, const index_desc& index,
                                                                    std::string_view wanted,
                                                                    const msg::object_view& view);

/// Judges a full object and puts it into the draft, its rows included. `bundle` and `read_only` say who owns
/// it. Throws the ValidationError of contract §2.
void put_object(transaction_draft& draft, const kind& desc, std::string_view key, json::value& object,
                json::allocator& memory, std::string_view bundle = {}, bool read_only = false);
/// The same for a caller that holds `before`, the object of that key as the draft has it, decoded already.
void put_over(transaction_draft& draft, const kind& desc, std::string_view key, json::value& object,
              json::allocator& memory, std::string_view bundle, const json::value& before);
/// Removes the object with its rows. Does nothing when there is none.
void remove_object(transaction_draft& draft, const kind& desc, std::string_view key);
/// Judges every object again that refers to something the draft changes, until nothing changes any more.
/// Those that do not fit into the write are left to dependants/revalidation.hpp.
void settle_references(transaction_draft& draft);

/// Visits the objects of all kinds that have a value for `param`, while the visitor returns true. False if it stopped.
bool each_param_holder(const msg::object_view& view, std::string_view param,
                       const std::function<bool(const kind&, std::string_view key, json::document&)>& visit);

} // namespace holdfast::api
