#include "tools/holdfast/client/transport.hpp"

#include "tools/holdfast/input/name_hint.hpp"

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
