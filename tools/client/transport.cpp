#include "tools/client/transport.hpp"

#include "tools/client/documents/name_hint.hpp"
#include "util/http_status.hpp"

#include <array>

namespace holdfast::cli {

std::string reply::header(const std::string& name) const {
  for (const auto& [key, content] : headers) {
    if (key == name)
      return content;
  }
  return {};
}

std::string error_text(const reply& answer) {
  document body;
  if (body.Parse(answer.body.data(), answer.body.size()).HasParseError() || !body.IsObject() ||
      !body.HasMember("Messages") || !body["Messages"].IsArray())
    return answer.body.empty() ? "HTTP status " + std::to_string(answer.status) : answer.body;
  const auto field = [&body](const char* name) {
    const auto found = body.FindMember(name);
    return found != body.MemberEnd() && found->value.IsString() ? std::string{found->value.GetString()}
                                                                : std::string{};
  };
  const std::string model = field("Model");
  const std::string key = field("Key");
  std::string text = field("Type");
  const auto and_then = [&text](const std::string& more) { return text.empty() ? more : text + ": " + more; };
  if (!model.empty())
    text = and_then(model + (key.empty() ? "" : "/" + key));
  const auto& messages = body["Messages"];
  if (messages.Size() == 1 && messages[0].IsString())
    return and_then(with_name_hint(model, messages[0].GetString()));
  for (const auto& message : messages.GetArray())
    text += std::string{"\n  "} +
            (message.IsString() ? with_name_hint(model, message.GetString()) : to_compact(message));
  return text;
}

error_cause cause_of(const reply& answer) {
  struct spelling {
    error_cause cause;
    bool status_fits;
    std::string_view name; ///< in X-Holdfast-Cause
    std::string_view text; ///< from servers that do not send the header
  };
  const auto status = answer.status;
  const std::array<spelling, 6> known{{
      {error_cause::state_differs, status == http_status::service_unavailable, "state-differs", "Not serving: the state of "},
      {error_cause::invalid_token, status == http_status::forbidden, "invalid-token", "\"Invalid token"},
      {error_cause::standby, status == http_status::service_unavailable, "standby", "Not serving here"},
      {error_cause::file_root, http_status::is_server_error(status), "file-root", "cannot use its file root"},
      {error_cause::unconfirmed, status == http_status::unprocessable_content, "unconfirmed",
       "ha join --yes"},
      {error_cause::stale_etag, status == http_status::precondition_failed, "stale-etag",
       "not the current ETag"},
  }};
  const auto named = answer.header("x-holdfast-cause");
  for (const auto& one : known) {
    if (one.status_fits &&
        (named.empty() ? answer.body.find(one.text) != std::string::npos : named == one.name))
      return one.cause;
  }
  return error_cause::other;
}

void throw_error(const reply& answer) {
  if (cause_of(answer) == error_cause::state_differs)
    throw state_refusal{error_text(answer)};
  throw failure{error_text(answer)};
}

std::string digest_in(const reply& answer) {
  constexpr std::size_t digits = 64;
  constexpr std::string_view mark = "\"SHA256:";
  const std::string plain = answer.header("x-drp-sha256sum");
  const std::string tag = answer.header("etag");
  std::string out =
      plain.size() != digits && tag.rfind(mark, 0) == 0 ? tag.substr(mark.size(), digits) : plain;
  return out.size() == digits && out.find_first_not_of("0123456789abcdef") == std::string::npos ? out : "";
}

} // namespace holdfast::cli
