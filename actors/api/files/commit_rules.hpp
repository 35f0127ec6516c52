// Gives content its name, on the active: the one transaction by which a file exists. The member that took the body asks
// for it, in the client's name and under the key upload-<id>, so that it is done once whoever dies meanwhile:
//
//   POST /api/v3/uploads/commit
//   {"Prefix":"files","Names":[{"Path":"a/b.img","Sha256":"<64 hex>","Size":n},…],"Holders":["<raft id>",…],
//    "Body":"<base64>","IfMatch":"…","IfNoneMatch":"…","From":"x/y","Move":true}
//
// `Body`: the content itself, at most msg::small_body bytes; there are no holders then. `From`: the content of that name;
// with `Move` that name goes in the same transaction. `Holders` are believed from a proven member alone
// (http_head::peer_node) and from this node itself. Pure; any thread; decoding is fuzzed.
// Requirements: PRE-06, STA-09.
#pragma once

#include "actors/api/http/deleted_files.hpp"
#include "messages/routing_view.hpp"
#include "objects/write_plans.hpp"
#include "store/file_records.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::api {

struct named_content {
  std::string path; ///< key in the store; ends in a slash: a directory
  msg::blob content;
  bool operator==(const named_content&) const = default;
};

struct file_commit {
  std::string prefix; ///< msg::public_name
  std::vector<named_content> names;
  std::vector<std::string> holders; ///< raft ids
  std::optional<std::string> body;  ///< decoded
  std::string if_match;             ///< both apply to the first name
  std::string if_none_match;
  std::string from;
  bool move = false;
  bool operator==(const file_commit&) const = default;
};

/// Most names of one commit; an archive with more takes several.
inline constexpr std::size_t most_committed_names = 20'000;

[[nodiscard]] std::string encode_commit(const file_commit& commit);
/// Throws api_error 400 and 422 (msg::path_defect).
[[nodiscard]] file_commit decode_commit(std::string_view json);

/// Throws api_error 503 (not done) when the holders are no majority of the voters in `members`, or these are changing.
/// The route asks before it plans: what a plan refuses is remembered under the key of the commit.
void require_majority(const file_commit& commit, const msg::routing_view& members);

/// The transaction and the client's answer: 201 {"Path","Size"} with an ETag; for a provider {"path","size"}. Names that
/// have that content already stay untouched. Throws api_error: 409 when a file is where a directory must be or the other
/// way round, 412 when If-Match or If-None-Match does not hold, 404 without `from`, 503 (not done) when the holders are no
/// majority of the voters in `members`, or these are changing.
[[nodiscard]] write_plan plan_commit(const msg::view_ptr& view, const file_commit& commit,
                                     const msg::routing_view& members, msg::log_time now,
                                     const deleted_file_times* deleted = nullptr);

/// Throws api_error 422 for a name that only the server may write or delete. `prefix` is msg::public_name.
void require_writable_name(std::string_view prefix, std::string_view path, std::string_view method);

/// DELETE of a name or an empty directory. Throws 404 "Unable to delete".
[[nodiscard]] write_plan plan_file_delete(const msg::view_ptr& view, std::string_view prefix,
                                          std::string_view path);

/// As plan_file_delete(), with everything below a directory in the same transaction. `require` throws for a name that the
/// caller may not delete. Throws 413 if they are too many for one transaction.
[[nodiscard]] write_plan plan_recursive_delete(const msg::view_ptr& view, std::string_view prefix,
                                               std::string_view path,
                                               const std::function<void(std::string_view)>& require);

} // namespace holdfast::api
