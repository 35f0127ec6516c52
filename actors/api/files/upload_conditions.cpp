#include "actors/api/files/upload_conditions.hpp"

#include "actors/api/files/receive_body.hpp"
#include "actors/api/files/send_file.hpp"
#include "crypto/random.hpp"
#include "objects/etag.hpp"
#include "util/base64.hpp"
#include "util/hex.hpp"

namespace holdfast::api {

namespace {

constexpr std::size_t plain_id_length = 24;
constexpr std::size_t id_random_length = 18;

/// The digest, if `tags` is exactly one entity tag of a file.
std::optional<msg::blob_id> single_file_tag(std::string_view tags) {
  const auto id = msg::parse_blob_id(tags.substr(tags.find(':') + 1, 2 * sizeof(msg::blob_id)));
  return id && file_etag(*id) == tags ? id : std::nullopt;
}

/// Empty if an id cannot express the conditions.
std::string encode_conditions(const preconditions& conditions) {
  if (conditions.unmodified_since_s)
    return {};
  if (!conditions.if_none_match.empty())
    return conditions.if_none_match == "*" && conditions.if_match.empty() ? "a" : "";
  if (const auto id = single_file_tag(conditions.if_match))
    return 'm' + net::to_base64url(std::string(id->sha256.begin(), id->sha256.end()));
  return conditions.if_match.empty() ? "n" : conditions.if_match == "*" ? "e" : "";
}

} // namespace

boost::asio::awaitable<preconditions>
resolve_upload_conditions(request_context& ctx, const std::string& prefix, const std::string& path) {
  const auto& head = ctx.head();
  auto conditions = read_preconditions(head);
  const bool resumable = !head.header("upload-complete").empty();
  const bool must_pin =
      resumable ? encode_conditions(conditions).empty() : conditions.unmodified_since_s.has_value();
  // The repeat of a successful upload gets its first response, although its condition no longer holds.
  if (conditions.empty() || (!must_pin && !ctx.idempotency_key().empty()))
    co_return conditions;
  std::optional<resource_version> current;
  try {
    const auto file = co_await ask_for_name(ctx, prefix, path);
    current = {file_etag(file.content.id), file.time.ms / 1000};
  } catch (const api_error& error) {
    if (error.body().code != http_status::not_found) {
      if (must_pin)
        throw;
      co_return conditions; // the commit decides, which needs no permission to read the file
    }
  }
  if (const auto violation = conditions.violation(current); !violation.empty())
    throw api_error(
        file_error({http_status::precondition_failed, violation}, prefix, path, head.method_name));
  if (must_pin)
    conditions = current ? preconditions{.if_match = current->etag} : preconditions{.if_none_match = "*"};
  co_return conditions;
}

std::string make_upload_id(const upload_options& options) {
  if (options.conditions.empty() && !options.explode)
    return net::random_text(plain_id_length);
  return net::random_text(id_random_length) + (options.explode ? "-x" : "-p") +
         encode_conditions(options.conditions);
}

upload_options options_of_upload(std::string_view id) {
  upload_options out;
  if (id.size() == plain_id_length || id.size() < id_random_length + 3)
    return out;
  out.explode = id[id_random_length + 1] == 'x';
  const auto code = id.substr(id_random_length + 2);
  if (code == "a")
    out.conditions.if_none_match = "*";
  else if (code == "e")
    out.conditions.if_match = "*";
  else if (const auto digest =
               msg::parse_blob_id(msg::to_hex(net::from_base64url(code.substr(1)).value_or(""))))
    out.conditions.if_match = file_etag(*digest);
  return out;
}

} // namespace holdfast::api
